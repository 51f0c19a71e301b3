// Stops a program that runs under a lock, together with its steps: the processes that it has started.

import { pause } from "../pause.ts";
import { type ProcessStat, processStat } from "../process_table.ts";
import { onAbort } from "../stop_signal.ts";
import { DescendantFinder, processIdentityOf, signalIfSameProcess } from "./descendants.ts";
import type { ProcessTickClock } from "./start_clock.ts";
import { SigtermDelayPolicy } from "./stop_delays.ts";

const POLL_MS_MIN = 10;
const POLL_MS_MAX = 250;
const SLOW_STOP_NOTICE_MS = 3_000;
/**
 * How long before this process notices a signal the program's trap handler may already have started
 * a clean-up process, in clock ticks.
 */
const SIGNAL_NOTICE_LAG_TICKS = 5;
/**
 * The longest such lag, as on a busy machine. It is assumed for a process without a SIGTERM
 * handler.
 */
const SIGNAL_NOTICE_LAG_TICKS_MAX = 100;

interface StopOptions {
  /** Sends SIGTERM to the program alone. */
  readonly terminate: () => void;
  readonly lost: AbortSignal;
  /** Whether the program has failed or been killed without a request to stop. */
  readonly hasFailed: boolean;
  readonly onLongWait: ((processes: readonly string[]) => void) | undefined;
}

/**
 * A program that runs under a lock, and its descendant processes (its steps), which are stopped
 * together. Where `/proc` cannot be read, only the program itself is stopped.
 */
export class ChildProcessTree {
  readonly #finder: DescendantFinder;
  readonly #clock: ProcessTickClock;
  readonly #delays = new SigtermDelayPolicy();
  readonly #pid: number;
  readonly #ended = new AbortController();
  /** The descendants that have already received SIGTERM, by `processIdentityOf`. */
  readonly #signalled = new Set<string>();
  #groupCheck = Promise.resolve();
  /** The earliest time at which the first request to stop may have been sent. */
  #stopTicks = Infinity;

  constructor(
    child: Deno.ChildProcess,
    { mark, clock }: { mark: string; clock: ProcessTickClock },
  ) {
    this.#pid = child.pid;
    this.#clock = clock;
    this.#finder = new DescendantFinder(child.pid, mark);
    child.status.then(() => this.#ended.abort());
  }

  /**
   * Lists the program and its descendants, parents first. Later scans still find them after their
   * parents have died.
   */
  scan({ beginsStop = false } = {}): ProcessStat[] {
    const processes = this.#finder.list({ beginsStop });
    this.#delays.onScan(processes);
    return processes;
  }

  /**
   * Records that this process has received a SIGTERM, and sends no signal itself. If `isForGroup`
   * resolves to true, the descendants in the same process group got it too, except perhaps those
   * that had only just started. The others are not sent a second one unless the lock is lost.
   */
  onSigterm(isForGroup: Promise<boolean>): void {
    const noticedTicks = this.#clock();
    const ownGroup = processStat("self")?.group;
    const beginsStop = this.#stopTicks === Infinity;
    const members = this.scan({ beginsStop }).filter(({ group }) => group === ownGroup);
    this.#stopTicks = Math.min(this.#stopTicks, noticedTicks - SIGNAL_NOTICE_LAG_TICKS);
    this.#groupCheck = isForGroup.then((isForAll) => {
      if (!isForAll) return;
      for (const each of members) {
        // A process that has no handler and is still alive probably did not get the signal.
        const delayTicks = each.catchesSigterm
          ? SIGNAL_NOTICE_LAG_TICKS
          : SIGNAL_NOTICE_LAG_TICKS_MAX;
        if (each.startTicks < noticedTicks - delayTicks) {
          this.#signalled.add(processIdentityOf(each));
        } else this.#stopTicks = Math.min(this.#stopTicks, each.startTicks);
      }
    });
  }

  /** Stops the program, and then the descendants that it leaves behind. Resolves when none is left. */
  async stop({ terminate, lost, hasFailed, onLongWait }: StopOptions): Promise<void> {
    const beginsStop = this.#stopTicks === Infinity;
    this.#stopTicks = Math.min(this.#stopTicks, this.#clock() - SIGNAL_NOTICE_LAG_TICKS);
    let processes = this.scan({ beginsStop });
    // If the lock is lost and the scan shows the program, it gets SIGTERM below, with its
    // descendants.
    if (!lost.aborted || !processes.some(({ pid }) => pid === this.#pid)) terminate();
    using _ = onAbort(lost, () => this.scan().forEach((each) => this.#terminate(each)));
    const timer = setTimeout(() => {
      if (processes.length > 0) onLongWait?.(processes.map(({ name, pid }) => `${name} (${pid})`));
    }, SLOW_STOP_NOTICE_MS);
    const ended = this.#ended.signal;
    let pollMs = POLL_MS_MIN;
    // One scan can miss a step that is in `exec`, or whose parent forks it and ends meanwhile.
    for (let emptyScans = 0; emptyScans < 2;) {
      await pause(pollMs, ended.aborted ? new AbortController().signal : ended);
      await this.#groupCheck;
      processes = this.scan();
      if (ended.aborted || lost.aborted) this.#terminateLeftBehind(processes, { lost, hasFailed });
      // A suspended process would never act on its signal.
      for (const each of processes) if (each.isSuspended) signalIfSameProcess(each, "SIGCONT");
      emptyScans = ended.aborted && processes.length === 0 ? emptyScans + 1 : 0;
      pollMs = emptyScans > 0 ? POLL_MS_MIN : Math.min(2 * pollMs, POLL_MS_MAX);
    }
    clearTimeout(timer);
  }

  #terminateLeftBehind(
    processes: readonly ProcessStat[],
    { lost, hasFailed }: Pick<StopOptions, "lost" | "hasFailed">,
  ): void {
    const pids = new Set(processes.map(({ pid }) => pid));
    const steps = processes.filter((each) => {
      const mayBeCleanUp = each.startTicks >= this.#stopTicks && pids.has(each.parent);
      return !mayBeCleanUp && !this.#signalled.has(processIdentityOf(each));
    });
    // No signal marks the start of a failed program's clean-up, so any young process may be a
    // service that is about to call `setsid`.
    const times = { nowTicks: this.#clock(), stopTicks: hasFailed ? -Infinity : this.#stopTicks };
    const due = lost.aborted ? steps : this.#delays.due(steps, times);
    for (const each of due) this.#terminate(each);
  }

  #terminate(step: ProcessStat): void {
    this.#signalled.add(processIdentityOf(step));
    signalIfSameProcess(step, "SIGTERM");
  }
}
