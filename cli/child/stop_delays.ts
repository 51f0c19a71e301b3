// Delays SIGTERM for some of the processes that a stopped program leaves behind. `Job` applies these
// delays only while the lock is held.

import { type ProcessStat, TICKS_PER_SECOND } from "../process_table.ts";
import { identityOf } from "./descendants.ts";

/** The time in which a service that the clean-up has started can call `setsid`. */
const SETSID_TICKS = TICKS_PER_SECOND;
/** The time in which workers can act on a SIGTERM that the program may have passed on. */
const SHUTDOWN_TICKS = 2 * TICKS_PER_SECOND;
/** Orphans that keep replacing themselves within their first second are stopped after this time. */
const RESPAWN_TICKS_MAX = 3 * TICKS_PER_SECOND;

interface Times {
  readonly nowTicks: number;
  /** The time of the request to stop. */
  readonly stopTicks: number;
}

/** The delays of one job. */
export class StopDelays {
  /** The identities of the processes that any scan has seen with a handler for SIGTERM. */
  readonly #catchers = new Set<string>();
  #processes: readonly ProcessStat[] = [];
  #programEndTicks: number | undefined;
  /** The last time at which the job had a process that was past its time to call `setsid`. */
  #olderSeenTicks: number | undefined;

  /** Records a scan. `process.once` removes its handler at the signal, so later scans miss it. */
  onScan(processes: readonly ProcessStat[]): void {
    this.#processes = processes;
    for (const each of processes) if (each.catchesSigterm) this.#catchers.add(identityOf(each));
  }

  /**
   * Returns the steps whose delay is over. The first call starts the shared delay.
   *
   * @param steps The processes of the last scan that still need SIGTERM, parents first.
   */
  due(steps: readonly ProcessStat[], { nowTicks, stopTicks }: Times): ProcessStat[] {
    const isNew = ({ startTicks }: ProcessStat) =>
      startTicks >= stopTicks && nowTicks < startTicks + SETSID_TICKS;
    this.#programEndTicks ??= nowTicks;
    if (this.#olderSeenTicks === undefined || !this.#processes.every(isNew)) {
      this.#olderSeenTicks = nowTicks;
    }
    const delaysCatchers = nowTicks < this.#programEndTicks + SHUTDOWN_TICKS;
    const delaysNew = nowTicks < this.#olderSeenTicks + RESPAWN_TICKS_MAX;
    const delayed = new Set<number>();
    for (const step of steps) {
      const mayShutDown = delaysCatchers && this.#catchers.has(identityOf(step));
      const mayDetach = delaysNew && isNew(step);
      // If a step died before its script got the signal, the script would start its next step.
      if (mayShutDown || mayDetach || delayed.has(step.parent)) delayed.add(step.pid);
    }
    return steps.filter(({ pid }) => !delayed.has(pid));
  }
}
