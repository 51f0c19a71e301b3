// The switch that takes a rule out. The build gives each function of the core that a known bug
// changes a second version, which runs while the switch names the bug (`tools/page/bugs.ts`).

/** The name of the active bug; null for the production code. */
export const bugSwitch: { name: string | null } = { name: null };
