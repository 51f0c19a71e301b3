// Admission control for the thread: a port has one queue for reads and requests, and one for handshakes.
//
// The runtime serves many ready sockets before it polls again or runs a timer, and each may bring many
// requests. Without a bound, that round grows with the load until heartbeats miss their time, and a write
// needs several rounds on several nodes. So a round admits only so much work, and leaves the rest to the
// scheduler. Its cost is estimated and not timed, because the work of many connections is interleaved.

import type { Clock, Timer } from "../host/host.ts";
import type { Scheduler } from "../scheduler.ts";
import { FairQueue, ownerOf, type Sender, type Turn } from "./fair_queue.ts";
import { BACKLOG_SHARE, ROUND_COST, SLICE_COST, TURN_COST_MIN } from "./limits.ts";

/** The parts of a host that admission control uses. */
export interface AdmissionHost {
  readonly clock: Pick<Clock, "setTimer">;
  readonly scheduler: Pick<Scheduler, "defer">;
}

/** Asks for a turn of one connection. Returns null if its work may begin at once, and else a promise. */
export type Admit = (cost: number) => Promise<void> | null;

interface Waiting extends Turn {
  readonly sender: Sender;
  /** The cost without the surcharge. */
  readonly ownCost: number;
  readonly begin: () => void;
}

/** Admits work at once while the round has room, and otherwise by fair queueing. */
export class Admission {
  readonly #host: AdmissionHost;
  readonly #waiting = new FairQueue<Waiting>();
  /** The cost that each connection has waiting, without surcharges. */
  readonly #backlogs = new WeakMap<Sender, number>();
  #roundCost = 0;
  /** Ends the round. */
  #timer: Timer | null = null;

  constructor(host: AdmissionHost) {
    this.#host = host;
  }

  /** Returns null if work of a connection may begin at once, and else a promise for its turn. */
  admit(sender: Sender, cost: number): Promise<void> | null {
    const { clock, scheduler } = this.#host;
    // The largest reads may hold thousands of tiny frames, and only the scheduler rests after those.
    if (this.#waiting.isEmpty && this.#roundCost < ROUND_COST && cost <= SLICE_COST) {
      this.#roundCost += Math.max(cost, TURN_COST_MIN);
      // The count begins anew long before a light load reaches the limit.
      if (this.#roundCost >= ROUND_COST / 4) {
        this.#timer ??= clock.setTimer(ROUND_MS_MIN, this.#onRound);
      }
      return null;
    }
    if (this.#waiting.isEmpty) scheduler.defer(this.#slice, "prompt");
    const backlog = this.#backlogs.get(sender) ?? 0;
    this.#backlogs.set(sender, backlog + cost);
    const surcharge = BACKLOG_SHARE * Math.min(backlog, SLICE_COST);
    const owner = ownerOf(sender);
    return new Promise((begin) =>
      this.#waiting.add({ owner, cost: cost + surcharge, ownCost: cost, sender, begin })
    );
  }

  /** Ends the timer. Work that waits still gets its turn. */
  close(): void {
    this.#timer?.cancel();
    this.#onRound();
  }

  readonly #onRound = (): void => {
    this.#timer = null;
    this.#roundCost = 0;
  };

  readonly #slice = (): void => {
    for (let cost = 0, turn; cost < SLICE_COST && (turn = this.#waiting.take());) {
      cost += turn.cost;
      this.#backlogs.set(turn.sender, this.#backlogs.get(turn.sender)! - turn.ownCost);
      turn.begin();
    }
    if (!this.#waiting.isEmpty) this.#host.scheduler.defer(this.#slice, "prompt");
  };
}

/** A timer rings between two rounds. It only resets the count, and is no pause for any work. */
const ROUND_MS_MIN = 1;
