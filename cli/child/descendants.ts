// Finds the descendants of a program, even after their parents have died.

import { liveProcesses, type ProcessStat, processStat, readProcFile } from "../process_table.ts";

/**
 * Returns a unique name for an environment variable that marks the descendants of one program.
 * Because the name is unique, a nested `raftkv lock` adds its own mark without overwriting this
 * one.
 */
export function newMarkerVariable(): string {
  return `RAFTKV_RUN_${crypto.randomUUID().replaceAll("-", "").toUpperCase()}`;
}

/**
 * Returns a string that identifies a process by pid and start time, so that reuse of the pid does
 * not confuse it with another.
 */
export function processIdentityOf({ pid, startTicks }: ProcessStat): string {
  return `${pid}@${startTicks}`;
}

/**
 * Returns a function that lists a program and its descendants, oldest first. It leaves out daemons,
 * which have a session of their own.
 *
 * @param pid The pid of the program. It must have been started in this turn of the event loop, so
 * that the pid cannot have been reused.
 * @param mark The name of an environment variable that was given only to this program.
 */
export function createDescendantLister(pid: number, mark: string): () => ProcessStat[] {
  const program = processStat(pid);
  if (program === null) return () => [];
  const sessions = [processStat("self")?.session, pid];
  let known = new Set([processIdentityOf(program)]);
  const isKnownDescendant = (each: ProcessStat) =>
    known.has(processIdentityOf(each)) ||
    `\0${readProcFile(each.pid, "environ")}`.includes(`\0${mark}=`);
  return () => {
    const candidates = liveProcesses()
      .filter((each) => sessions.includes(each.session) && each.startTicks >= program.startTicks)
      .sort((a, b) => a.startTicks - b.startTicks || a.pid - b.pid);
    const found = new Set(candidates.filter(isKnownDescendant));
    // `env -i` drops the mark and `sudo` hides it, so children of known processes count too. The
    // loop also visits the processes that it adds to the set.
    const children = Map.groupBy(candidates, ({ parent }) => parent);
    for (const parent of found) children.get(parent.pid)?.forEach((child) => found.add(child));
    known = new Set([...found].map(processIdentityOf));
    return candidates.filter((each) => found.has(each));
  };
}

/** Sends a signal to a process, unless its pid has passed to another. */
export function signalIfSameProcess({ pid, startTicks }: ProcessStat, signal: Deno.Signal): void {
  try {
    if (processStat(pid)?.startTicks === startTicks) Deno.kill(pid, signal);
  } catch {
    // It has just ended, or belongs to another user.
  }
}
