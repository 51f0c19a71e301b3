// The names of Deno KV databases, which client and node both check.

/** Whether a name has 1 to 64 letters, digits, `_`, `.` and `-`, and begins with neither of the last two. */
export function isDatabaseName(name: string): boolean {
  return /^\w[\w.-]{0,63}$/.test(name);
}
