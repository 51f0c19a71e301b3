// Finds the descendants of a program, even after their parents have died.

import { allProcesses, type ProcessStat, processStat, readProcFile } from "../process_table.ts";

/** The programs that may run a command in a new session without making it a daemon. */
export const USER_SWITCHERS: readonly string[] = ["su", "runuser", "sudo"];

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
 * Lists a program and its descendants. It leaves out daemons, which have a session of their own.
 * The script of `StepGuard` follows the same rules.
 */
export class DescendantFinder {
  readonly #program: ProcessStat | null;
  readonly #mark: string;
  readonly #ownSessions: readonly (number | undefined)[];
  /** The processes of the last list, by `processIdentityOf`. */
  #known: ReadonlySet<string>;
  /** The `USER_SWITCHERS` that ran when the stop began, by `processIdentityOf`. */
  readonly #switchers = new Set<string>();
  /** The sessions that they have opened. All their processes count as descendants. */
  #openedSessions = new Set<number>();

  /**
   * @param pid The pid of the program. It must have been started in this turn of the event loop, so
   * that the pid cannot have been reused.
   * @param mark The name of an environment variable that was given only to this program.
   */
  constructor(pid: number, mark: string) {
    this.#program = processStat(pid);
    this.#mark = mark;
    this.#ownSessions = [processStat("self")?.session, pid];
    this.#known = new Set(this.#program === null ? [] : [processIdentityOf(this.#program)]);
  }

  /**
   * Returns the processes, oldest first.
   *
   * @param beginsStop Whether to include, from now on, the sessions of the `USER_SWITCHERS` that
   * are running. One that ended earlier or starts later may have been used to start a service.
   */
  list({ beginsStop }: { readonly beginsStop: boolean }): ProcessStat[] {
    const program = this.#program;
    if (program === null) return [];
    const all = allProcesses().filter(({ startTicks }) => startTicks >= program.startTicks)
      .sort((a, b) => a.startTicks - b.startTicks || a.pid - b.pid);
    const live = all.filter(({ hasEnded }) => !hasEnded);
    const children = Map.groupBy(all, ({ parent }) => parent);
    const members = Map.groupBy(live, ({ session }) => session);
    const found = new Set(live.filter((each) => this.#isKnownDescendant(each)));
    // `env -i` drops the mark and `sudo` hides it, so children of known processes count too. The
    // loop also visits the processes that it adds to the set.
    for (const parent of found) {
      const identity = processIdentityOf(parent);
      if (beginsStop && USER_SWITCHERS.includes(parent.name)) this.#switchers.add(identity);
      for (const child of children.get(parent.pid) ?? []) {
        // The leader may be a zombie, if `su` has got the signal too and passed it on.
        if (this.#switchers.has(identity) && child.session === child.pid) {
          this.#openedSessions.add(child.session);
          members.get(child.session)?.forEach((member) => found.add(member));
        } else if (!child.hasEnded && this.#ownSessions.includes(child.session)) found.add(child);
      }
    }
    // The id of an empty session can be reused.
    this.#openedSessions = this.#openedSessions.intersection(members);
    this.#known = new Set([...found].map(processIdentityOf));
    return live.filter((each) => found.has(each));
  }

  #isKnownDescendant(each: ProcessStat): boolean {
    if (this.#openedSessions.has(each.session)) return true;
    return this.#ownSessions.includes(each.session) &&
      (this.#known.has(processIdentityOf(each)) ||
        `\0${readProcFile(each.pid, "environ")}`.includes(`\0${this.#mark}=`));
  }
}

/** Sends a signal to a process, unless its pid has passed to another. */
export function signalIfSameProcess({ pid, startTicks }: ProcessStat, signal: Deno.Signal): void {
  try {
    if (processStat(pid)?.startTicks === startTicks) Deno.kill(pid, signal);
  } catch {
    // It has just ended, or belongs to another user.
  }
}
