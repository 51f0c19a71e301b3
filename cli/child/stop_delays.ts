// Delays SIGTERM for some of the processes that a stopped program leaves behind. `ChildProcessTree`
// applies these delays only while the lock is held.

import { type ProcessStat, TICKS_PER_SECOND } from "../process_table.ts";
import { processIdentityOf } from "./descendants.ts";

/**
 * Grace period for a process started during the program's clean-up, so that it can call `setsid`
 * and become a daemon.
 */
const SETSID_GRACE_TICKS = TICKS_PER_SECOND;
/**
 * Grace period for descendants with a SIGTERM handler, to which the program may have forwarded the
 * signal itself.
 */
const SIGTERM_HANDLER_GRACE_TICKS = 2 * TICKS_PER_SECOND;
/** Orphans that keep replacing themselves within their first second are stopped after this time. */
const RESPAWN_TICKS_MAX = 3 * TICKS_PER_SECOND;

interface NowAndStopTicks {
  readonly nowTicks: number;
  /** The time of the request to stop. */
  readonly stopTicks: number;
}

/** Decides when each descendant that a stopped program leaves behind should get SIGTERM. */
export class SigtermDelayPolicy {
  /** The identities of the processes that any scan has seen with a handler for SIGTERM. */
  readonly #withSigtermHandler = new Set<string>();
  #processes: readonly ProcessStat[] = [];
  #programEndTicks: number | undefined;
  /**
   * The last time at which the job had a process that was not within its `SETSID_GRACE_TICKS` grace
   * period.
   */
  #olderSeenTicks: number | undefined;

  /**
   * Records which processes have a SIGTERM handler. This is remembered, because a handler installed
   * with `process.once` disappears at the signal, and later scans would miss it.
   */
  onScan(processes: readonly ProcessStat[]): void {
    this.#processes = processes;
    for (const each of processes) {
      if (each.catchesSigterm) this.#withSigtermHandler.add(processIdentityOf(each));
    }
  }

  /**
   * Returns the processes that should get SIGTERM now. The first call starts the `SIGTERM_HANDLER_GRACE_TICKS`
   * grace period.
   *
   * @param steps The processes of the last scan that still need SIGTERM, parents first.
   */
  due(steps: readonly ProcessStat[], { nowTicks, stopTicks }: NowAndStopTicks): ProcessStat[] {
    const isNew = ({ startTicks }: ProcessStat) =>
      startTicks >= stopTicks && nowTicks < startTicks + SETSID_GRACE_TICKS;
    this.#programEndTicks ??= nowTicks;
    if (this.#olderSeenTicks === undefined || !this.#processes.every(isNew)) {
      this.#olderSeenTicks = nowTicks;
    }
    const delaysCatchers = nowTicks < this.#programEndTicks + SIGTERM_HANDLER_GRACE_TICKS;
    const delaysNew = nowTicks < this.#olderSeenTicks + RESPAWN_TICKS_MAX;
    const delayed = new Set<number>();
    for (const step of steps) {
      const mayShutDown = delaysCatchers && this.#withSigtermHandler.has(processIdentityOf(step));
      const mayDetach = delaysNew && isNew(step);
      // If a step died before its script got the signal, the script would start its next step.
      if (mayShutDown || mayDetach || delayed.has(step.parent)) delayed.add(step.pid);
    }
    return steps.filter(({ pid }) => !delayed.has(pid));
  }
}
