// Proves which processes a program has started, also after their parents have died.

import { liveProcesses, processFile, type ProcessStat, processStat } from "../process_table.ts";

/** Returns the name of a variable that marks one run. A nested run adds its own, and hides none. */
export function newMark(): string {
  return `RAFTKV_RUN_${crypto.randomUUID().replaceAll("-", "").toUpperCase()}`;
}

/** Returns a name that no later process with the same id has. */
export function identityOf({ pid, startTicks }: ProcessStat): string {
  return `${pid}@${startTicks}`;
}

/**
 * Returns a function that lists a program and its descendants, oldest first. It leaves out daemons,
 * which have a session of their own.
 *
 * @param pid A program that was started in this turn of the event loop, so that its id is still its own.
 * @param mark A variable that only this program has got.
 */
export function trackDescendants(pid: number, mark: string): () => ProcessStat[] {
  const program = processStat(pid);
  if (program === null) return () => [];
  const sessions = [processStat("self")?.session, pid];
  let known = new Set([identityOf(program)]);
  const isProven = (each: ProcessStat) =>
    known.has(identityOf(each)) || `\0${processFile(each.pid, "environ")}`.includes(`\0${mark}=`);
  return () => {
    const candidates = liveProcesses()
      .filter((each) => sessions.includes(each.session) && each.startTicks >= program.startTicks)
      .sort((a, b) => a.startTicks - b.startTicks || a.pid - b.pid);
    const found = new Set(candidates.filter(isProven));
    // `env -i` drops the mark, and `sudo` hides it. The loop also visits what it adds.
    const children = Map.groupBy(candidates, ({ parent }) => parent);
    for (const parent of found) children.get(parent.pid)?.forEach((child) => found.add(child));
    known = new Set([...found].map(identityOf));
    return candidates.filter((each) => found.has(each));
  };
}

/** Sends a signal to a process, unless its id has passed to another. */
export function sendIfSame({ pid, startTicks }: ProcessStat, signal: Deno.Signal): void {
  try {
    if (processStat(pid)?.startTicks === startTicks) Deno.kill(pid, signal);
  } catch {
    // It has just ended, or belongs to another user.
  }
}
