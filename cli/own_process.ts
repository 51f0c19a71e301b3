// Facts about this process that only Linux tells, and only to a program with all permissions.

const PERMISSIONS = ["read", "write", "net", "env", "run", "sys", "ffi"] as const;

/** Returns Deno's arguments before the script; none if they cannot be read. */
export function denoArguments(): readonly string[] {
  const [_deno, ...words] = processFile("cmdline").split("\0").slice(0, -1);
  return words.slice(0, -Deno.args.length - 1);
}

/** Whether the process has inherited an ignored SIGHUP; null if that cannot be read. */
export function ignoresHangup(): boolean | null {
  const [, ignored] = /^SigIgn:\s*([\da-f]+)$/m.exec(processFile("status")) ?? [];
  return ignored === undefined ? null : (BigInt(`0x${ignored}`) & 1n) === 1n;
}

/** Whether the process is known to have no controlling terminal. */
export function isDetached(): boolean {
  const stat = processFile("stat");
  // The name of the program, in parentheses, may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const [_state, _parent, _group, _session, terminal] = fields;
  return terminal === "0";
}

/** Returns a file of `/proc/self`; empty if it does not exist or may not be read. */
function processFile(name: string): string {
  const hasAll = PERMISSIONS.every((name) =>
    Deno.permissions.querySync({ name }).state === "granted"
  );
  try {
    return hasAll ? Deno.readTextFileSync(`/proc/self/${name}`) : "";
  } catch {
    return "";
  }
}
