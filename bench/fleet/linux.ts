// What Linux tells about processes and the machine.

import { processStat } from "../../cli/process_table.ts";

/** The unit of the times in `/proc/PID/stat`. */
const TICK_MS = 10;

/** A client of Go connects to each node, and one of TypeScript opens more when answers are late. */
const FILES_PER_CLIENT = 8;
const FILES_BESIDE_CLIENTS = 1_000;

/** Returns the milliseconds for which all threads of a process have run; null if it has ended. */
export function runningMsOf(pid: number): number | null {
  const stat = processStat(pid);
  return stat === null ? null : TICK_MS * stat.cpuTicks;
}

/** Returns the milliseconds for which a main thread ran or waited for a core; null if it has ended. */
export function busyMsOf(pid: number): number | null {
  const text = maybeRead(`/proc/${pid}/schedstat`);
  if (text === null) return null;
  const [runningNs, queuedNs] = text.split(" ");
  return (Number(runningNs) + Number(queuedNs)) / 1e6;
}

/** The time of all cores since the machine started. */
export interface MachineTicks {
  readonly idle: number;
  readonly total: number;
}

/** Returns the time of all cores. Waiting for a disk counts as idle. */
export function machineTicks(): MachineTicks {
  const [line = ""] = Deno.readTextFileSync("/proc/stat").split("\n", 1);
  // The later fields repeat parts of these.
  const ticks = line.split(/ +/).slice(1, 9).map(Number);
  const [, , , idle = 0, waitingForDisk = 0] = ticks;
  return { idle: idle + waitingForDisk, total: ticks.reduce((sum, each) => sum + each) };
}

/**
 * Ends the process unless a fleet can open its connections. Deno raises the soft limit to the hard
 * one, and its children inherit that.
 */
export function requireOpenFiles(clients: number): void {
  const [, limit] = /^Max open files +(\d+)/m.exec(maybeRead("/proc/self/limits") ?? "") ?? [];
  const needed = FILES_PER_CLIENT * clients + FILES_BESIDE_CLIENTS;
  if (Number(limit) >= needed) return;
  const reason = limit === undefined
    ? "It needs Linux"
    : `It needs ${needed} open files, but the limit is ${limit} (ulimit -n ${needed})`;
  console.error(`Cannot run the bench: ${reason}`);
  Deno.exit(1);
}

function maybeRead(path: string): string | null {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return null;
  }
}
