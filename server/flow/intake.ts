// Bounds the work that clients begin between two polls of the sockets.
//
// The runtime serves many ready sockets before it polls again or runs a timer, and each may bring many
// requests. Without a bound, that round grows with the load until heartbeats miss their time, and a write
// needs several rounds on several nodes. So a round begins only a number of steps, and leaves the others
// to the scheduler. They are counted and not timed, because the work of many steps is interleaved.

import { ApiError } from "@raftkv/core/api";
import type { Clock, Timer } from "../host/host.ts";
import type { Scheduler } from "../scheduler.ts";
import { REQUESTS_IN_A_TURN, type Turn, Turns } from "./turns.ts";

/** The requests of one kind that begin at once in a round. Each takes some 50 µs. */
export const REQUESTS_IN_A_ROUND = 128;

/** The parts of a host that an intake uses. */
export interface IntakeHost {
  readonly clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly scheduler: Pick<Scheduler, "defer">;
}

/** The waiting steps of one connection. */
interface Line {
  readonly owner: string;
  readonly connection: object;
  readonly steps: { readonly sinceMs: number; readonly admit: (waitedMs: number) => void }[];
}

/** Admits a number of steps in each round. Further ones wait: owners take turns, and so do their connections. */
export class Intake {
  readonly #host: IntakeHost;
  readonly #stepsMax: number;
  readonly #stepsInASlice: number;
  readonly #turns = new Turns<Turn & { readonly line: Line }>();
  readonly #lines = new Map<object, Line>();
  #steps = 0;
  /** Ends the round. */
  #timer: Timer | null = null;

  /** @param stepsInASlice The waiting steps that one slice of the scheduler admits. */
  constructor(host: IntakeHost, stepsMax: number, stepsInASlice: number = stepsMax / 4) {
    this.#host = host;
    this.#stepsMax = stepsMax;
    this.#stepsInASlice = stepsInASlice;
  }

  /** Counts steps if the round has room and none wait. Returns whether they may begin. */
  maybeTake(steps = 1): boolean {
    if (this.#steps >= this.#stepsMax || this.#lines.size > 0) return false;
    this.#steps += steps;
    // The count begins anew long before a light load reaches the limit.
    if (this.#steps >= this.#stepsMax / 4) {
      this.#timer ??= this.#host.clock.setTimer(ROUND_MS_MIN, this.#onRound);
    }
    return true;
  }

  /** Resolves when one step may begin, to the time that it has waited. A connection's steps keep their order. */
  acquire(owner: string, connection: object = {}): Promise<number> {
    if (this.maybeTake()) return Promise.resolve(0);
    const { clock, scheduler } = this.#host;
    if (this.#lines.size === 0) scheduler.defer(this.#slice, "prompt");
    const line = this.#lines.getOrInsertComputed(
      connection,
      () => ({ owner, connection, steps: [] }),
    );
    return new Promise((admit) => {
      if (line.steps.push({ sinceMs: clock.nowMs(), admit }) === 1) this.#schedule(line);
    });
  }

  /** Ends the timer. Steps that wait still get their turn. */
  close(): void {
    this.#timer?.cancel();
    this.#onRound();
  }

  readonly #onRound = (): void => {
    this.#timer = null;
    this.#steps = 0;
  };

  /** Admits the next lines, until they have had the steps of a slice. */
  readonly #slice = (): void => {
    const nowMs = this.#host.clock.nowMs();
    for (let count = 0, turn; count < this.#stepsInASlice && (turn = this.#turns.take());) {
      const { line } = turn;
      const steps = line.steps.splice(0, REQUESTS_IN_A_TURN);
      count += steps.length;
      for (const { sinceMs, admit } of steps) admit(nowMs - sinceMs);
      if (line.steps.length > 0) this.#schedule(line);
      else this.#lines.delete(line.connection);
    }
    if (this.#lines.size > 0) this.#host.scheduler.defer(this.#slice, "prompt");
  };

  #schedule(line: Line): void {
    const cost = Math.min(line.steps.length, REQUESTS_IN_A_TURN);
    this.#turns.add({ owner: line.owner, cost, line });
  }
}

/**
 * Returns the time that a request has left after its wait for a turn.
 *
 * @throws {ApiError} `overloaded` if its response would probably come too late
 */
export function timeLeftMs(timeoutMs: number, waitedMs: number): number {
  if (waitedMs > timeoutMs * WAITED_SHARE_MAX) throw OVERLOADED;
  return timeoutMs - waitedMs;
}

/** A timer rings between two rounds. It only resets the count, and is no pause for any work. */
const ROUND_MS_MIN = 1;
const WAITED_SHARE_MAX = 3 / 4;
const OVERLOADED = new ApiError("overloaded");
