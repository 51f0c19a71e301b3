// Tells the time on the clock by which Linux records the start of processes.
//
// That is normally `/proc/uptime`. In an LXC container, this file counts from the start of the
// container, while start times still count from that of the host.

import { nowTicks, processStat, TICKS_PER_SECOND } from "../process_table.ts";

/** Returns the current time in clock ticks, on the same clock as a process's `startTicks`. */
export type ProcessTickClock = () => number;

/**
 * Starts a program, and returns it with a `ProcessTickClock` that is calibrated against the program's
 * start time.
 */
export function spawnAndCalibrateTickClock(
  spawn: () => Deno.ChildProcess,
): { readonly child: Deno.ChildProcess; readonly clock: ProcessTickClock } {
  const beforeTicks = nowTicks();
  const child = spawn();
  const spawnedMs = performance.now();
  const startTicks = processStat(child.pid)?.startTicks ?? beforeTicks;
  // A measured offset is wrong by the duration of `spawn`, so an uptime that agrees is more exact.
  const uptimeAgrees = beforeTicks - 1 <= startTicks && startTicks <= nowTicks() + 1;
  // Our own clock also advances where the uptime is coarse or cannot be read.
  const measured = () => startTicks + (performance.now() - spawnedMs) / 1_000 * TICKS_PER_SECOND;
  return { child, clock: uptimeAgrees ? nowTicks : measured };
}
