// Reads `/proc`, which only Linux has, and which Deno opens only for a program with all permissions.

const REQUIRED_DENO_PERMISSIONS = ["read", "write", "net", "env", "run", "sys", "ffi"] as const;
const SIGTERM_BIT = 1 << 14;

/** The unit of the times in `/proc/PID/stat`. */
export const TICKS_PER_SECOND = 100;

/** The fields of `/proc/PID/stat`. Times are in clock ticks. */
export interface ProcessStat {
  readonly pid: number;
  readonly name: string;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  readonly hasTerminal: boolean;
  readonly isSuspended: boolean;
  readonly catchesSigterm: boolean;
  readonly hasEnded: boolean;
  readonly cpuTicks: number;
  readonly endedChildrenCpuTicks: number;
  readonly startTicks: number;
}

/** Returns a file of `/proc/PID`; empty if it does not exist or may not be read. */
export function readProcFile(pid: number | "self", name: string): string {
  return tryReadIfAllPermissionsGranted(() => Deno.readTextFileSync(`/proc/${pid}/${name}`)) ?? "";
}

/** Reads `/proc/PID/stat`. Returns null if the process does not exist or cannot be seen. */
export function processStat(pid: number | "self"): ProcessStat | null {
  const text = readProcFile(pid, "stat");
  if (text === "") return null;
  // The name may contain spaces and parentheses.
  const nameEnd = text.lastIndexOf(")");
  const [state, ...numbers] = text.slice(nameEnd + 2).split(" ");
  // The positions are those of proc(5).
  const field = (position: number) => Number(numbers[position - 4]);
  return {
    pid: parseInt(text),
    name: text.slice(text.indexOf("(") + 1, nameEnd),
    parent: field(4),
    group: field(5),
    session: field(6),
    hasTerminal: field(7) !== 0,
    isSuspended: state === "T",
    catchesSigterm: (field(34) & SIGTERM_BIT) !== 0,
    // A process also shows as a zombie if its main thread has exited while other threads still run.
    hasEnded: state === "Z" && field(20) <= 1,
    cpuTicks: field(14) + field(15),
    endedChildrenCpuTicks: field(16) + field(17),
    startTicks: field(22),
  };
}

/** Returns this process; null if `/proc` cannot be read, or is that of another PID namespace. */
export function ownProcessStat(): ProcessStat | null {
  const own = processStat("self");
  return own?.pid === Deno.pid ? own : null;
}

/** Returns the visible processes, including zombies. */
export function allProcesses(): ProcessStat[] {
  // The `/proc` of another PID namespace has ids that mean other processes here.
  if (ownProcessStat() === null) return [];
  const entries = tryReadIfAllPermissionsGranted(() => [...Deno.readDirSync("/proc")]) ?? [];
  const pids = entries.map(({ name }) => Number(name)).filter(Number.isInteger);
  return pids.flatMap((pid) => processStat(pid) ?? []);
}

/** Returns the visible processes that have not ended. */
export function liveProcesses(): ProcessStat[] {
  return allProcesses().filter(({ hasEnded }) => !hasEnded);
}

/**
 * Returns the uptime in clock ticks; 0 if it cannot be read. In a container, `startTicks` may use
 * another clock.
 */
export function nowTicks(): number {
  const uptime = tryReadIfAllPermissionsGranted(() => Deno.readTextFileSync("/proc/uptime")) ?? "0";
  return parseFloat(uptime) * TICKS_PER_SECOND;
}

function tryReadIfAllPermissionsGranted<T>(read: () => T): T | null {
  const hasAll = REQUIRED_DENO_PERMISSIONS.every((name) =>
    Deno.permissions.querySync({ name }).state === "granted"
  );
  try {
    return hasAll ? read() : null;
  } catch {
    return null;
  }
}
