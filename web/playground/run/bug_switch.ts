// The switch behind "Take a rule out". For each known bug, the build (`tools/page/bugs.ts`) adds a
// faulty copy of the affected core function, which runs while this switch holds the name of that bug.

/** The name of the active bug; null for the production code. */
export const bugSwitch: { name: string | null } = { name: null };
