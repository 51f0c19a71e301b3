// Admission control for the thread: a port has one queue for reads and requests, and one for handshakes.
//
// After each poll, the runtime serves many ready sockets before it polls again or runs a timer, and
// each socket may bring many requests. Without a bound, the time between two polls grows with the
// load. Heartbeats are then late, and so are writes, which need several polls on several nodes. So
// the node admits only so much work per poll, and leaves the rest to the scheduler. The cost of
// work is estimated and not timed, because the work of many connections is interleaved.

import type { Clock, Timer } from "../host/host.ts";
import type { Scheduler } from "../scheduler.ts";
import { fairnessKeyOf, FairQueue, type FairQueueItem, type Sender } from "./fair_queue.ts";
import {
  ADMITTED_COST_PER_SLICE_MAX,
  BACKLOG_SURCHARGE_FRACTION,
  UNQUEUED_ADMISSION_COST_MIN,
  UNQUEUED_COST_PER_POLL_MAX,
} from "./limits.ts";

/** The parts of a host that admission control uses. */
interface AdmissionHost {
  readonly clock: Pick<Clock, "setTimer">;
  readonly scheduler: Pick<Scheduler, "defer">;
}

/**
 * Asks for permission to begin work of the given cost for one connection. Returns null if the work
 * may begin at once, otherwise a promise that resolves when it may.
 */
export type Admit = (cost: number) => Promise<void> | null;

interface WaitingWork extends FairQueueItem {
  readonly sender: Sender;
  /** The cost without the surcharge for the connection's backlog (`BACKLOG_SURCHARGE_FRACTION`). */
  readonly ownCost: number;
  readonly begin: () => void;
}

/**
 * Limits how much work begins between two polls of the sockets. Work within the limit begins at
 * once; the rest waits in a fair queue.
 */
export class Admission {
  readonly #host: AdmissionHost;
  readonly #waiting = new FairQueue<WaitingWork>();
  /** The cost that each connection has waiting, without surcharges. */
  readonly #backlogs = new WeakMap<Sender, number>();
  #pollCost = 0;
  /** Resets `#pollCost`. */
  #timer: Timer | null = null;

  constructor(host: AdmissionHost) {
    this.#host = host;
  }

  /** Returns null if work of a connection may begin at once, and else a promise of its admission. */
  admit(sender: Sender, cost: number): Promise<void> | null {
    const { clock, scheduler } = this.#host;
    // The largest reads may hold thousands of tiny frames, and only the scheduler sleeps after those.
    if (
      this.#waiting.isEmpty && this.#pollCost < UNQUEUED_COST_PER_POLL_MAX &&
      cost <= ADMITTED_COST_PER_SLICE_MAX
    ) {
      this.#pollCost += Math.max(cost, UNQUEUED_ADMISSION_COST_MIN);
      // Start the timer that resets the count early, so that a light load never reaches the limit.
      if (this.#pollCost >= UNQUEUED_COST_PER_POLL_MAX / 4) {
        this.#timer ??= clock.setTimer(POLL_COST_RESET_DELAY_MS, this.#onPoll);
      }
      return null;
    }
    if (this.#waiting.isEmpty) scheduler.defer(this.#slice, "prompt");
    const backlog = this.#backlogs.get(sender) ?? 0;
    this.#backlogs.set(sender, backlog + cost);
    const surcharge = BACKLOG_SURCHARGE_FRACTION * Math.min(backlog, ADMITTED_COST_PER_SLICE_MAX);
    const owner = fairnessKeyOf(sender);
    return new Promise((begin) =>
      this.#waiting.add({ owner, cost: cost + surcharge, ownCost: cost, sender, begin })
    );
  }

  /** Ends the timer. Work that waits is still admitted. */
  close(): void {
    this.#timer?.cancel();
    this.#onPoll();
  }

  readonly #onPoll = (): void => {
    this.#timer = null;
    this.#pollCost = 0;
  };

  readonly #slice = (): void => {
    for (let cost = 0, item; cost < ADMITTED_COST_PER_SLICE_MAX && (item = this.#waiting.take());) {
      cost += item.cost;
      this.#backlogs.set(item.sender, this.#backlogs.get(item.sender)! - item.ownCost);
      item.begin();
    }
    if (!this.#waiting.isEmpty) this.#host.scheduler.defer(this.#slice, "prompt");
  };
}

/**
 * The delay of the timer that resets the cost admitted per poll. Timers fire between two polls, so
 * the shortest delay is enough. It delays no work.
 */
const POLL_COST_RESET_DELAY_MS = 1;
