// Validates the name of a Deno KV database. The client and the node apply the same rule.

/** Whether a name is 1 to 64 letters, digits, `_`, `.` or `-`, and does not start with `.` or `-`. */
export function isDatabaseName(name: string): boolean {
  return typeof name === "string" && /^\w[\w.-]{0,63}$/.test(name);
}
