// The event loop of one simulated run. It owns the virtual time, the trace of events, and the first
// violation of an invariant, which ends the run. Every other part of the simulator uses it.
//
// The world runs one event, lets all microtasks that the event caused drain, and only then runs the
// next event. Promises and streams therefore run in a fixed order, and a seed always gives the same
// trace.

import { crc32 } from "node:zlib";
import { InvariantViolation } from "@raftkv/core";
import { EventQueue, Marks, SIMULATION_START_DATE_MS, Trace, type Violation } from "@raftkv/sim";
import { yieldToEventLoop } from "@raftkv/storage/memory";
import { INVARIANT_NAMES, type InvariantKey, type Mark } from "../rules.ts";
import { Prng } from "./prng.ts";

/**
 * The event loop of one simulated run, with its virtual time, its trace and its first violation.
 */
export class World {
  readonly queue = new EventQueue();
  readonly trace = new Trace(this.queue);
  readonly marks = new Marks();
  /** The true date at the start of the run, in milliseconds since 1970. */
  readonly startDateMs: number;
  /** Called after each event that ran code, once its microtasks have drained. */
  onStep: () => void = () => {};
  readonly #seed: number;
  #violation: Violation | null = null;
  #checksum = 0;

  constructor(seed: number, startDateMs: number = SIMULATION_START_DATE_MS) {
    this.startDateMs = startDateMs;
    this.#seed = seed;
  }

  /**
   * The virtual time since the start of the run. Unlike the clock of a machine, it is never wrong.
   */
  get nowMs(): number {
    return this.queue.nowMs;
  }

  /** The first violation of an invariant, or null. */
  get violation(): Violation | null {
    return this.#violation;
  }

  /** A digest of the trace and of every byte that the network has carried. */
  get digest(): string {
    return `${this.trace.digest}-${this.#checksum.toString(16).padStart(8, "0")}`;
  }

  /**
   * Returns a new random generator for a part of the run. The same name gives the same sequence.
   */
  prngFor(part: string): Prng {
    return new Prng(this.#seed, part);
  }

  /** Adds a line to the trace. */
  note(what: string): void {
    if (this.#violation === null) this.trace.note(what);
  }

  /** Adds bytes to the digest. */
  record(bytes: Uint8Array): void {
    this.#checksum = crc32(bytes, this.#checksum);
  }

  /** Counts one occurrence of a rare situation that a batch of runs must reach. */
  hit(mark: Mark): void {
    this.marks.hit(mark);
  }

  /**
   * Records a violation, which ends the run after the current event. It does not throw, and only
   * the first violation is kept.
   */
  fail(rule: InvariantKey, evidence: string): void {
    this.#violation ??= { invariant: INVARIANT_NAMES[rule], evidence };
  }

  /** Runs checks that throw. An exception ends the run, and never reaches the code under test. */
  check(invariants: () => void): void {
    try {
      invariants();
    } catch (error) {
      if (!(error instanceof InvariantViolation)) return this.onUncaught(error);
      const [invariant = ""] = error.message.split(": {");
      this.#violation ??= { invariant, evidence: JSON.stringify(error.detail ?? null) };
    }
  }

  /** Ends the run with an exception that no code has caught. */
  readonly onUncaught = (error: unknown): void => {
    this.fail("exception", stackOf(error));
  };

  /** Fails the run, because an unhandled rejection would end the process of a real node. */
  readonly #onUnhandled = (event: PromiseRejectionEvent): void => {
    event.preventDefault();
    this.onUncaught(event.reason);
  };

  /** Resolves after `delayMs` of virtual time. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) =>
      this.queue.after(delayMs, () => {
        this.queue.owesTurn = true;
        resolve();
      })
    );
  }

  /** Polls a condition until it holds or `limitMs` has passed. Returns whether it holds. */
  async until(holds: () => boolean, limitMs = Infinity): Promise<boolean> {
    const endMs = this.nowMs + limitMs;
    while (!holds()) {
      if (this.nowMs >= endMs) return false;
      await this.sleep(CONDITION_POLL_MS);
    }
    return true;
  }

  /** Starts a task in the background. The run fails if the task throws. */
  spawn(task: () => Promise<unknown>): void {
    task().catch(this.onUncaught);
  }

  /** Runs the simulation until `script` has ended or an invariant is violated. */
  async run(script: () => Promise<void>): Promise<void> {
    const { queue } = this;
    let isOver = false;
    using listeners = new DisposableStack();
    addEventListener("unhandledrejection", this.#onUnhandled);
    listeners.defer(() => removeEventListener("unhandledrejection", this.#onUnhandled));
    this.spawn(() => script().then(() => isOver = true));
    await yieldToEventLoop();
    while (!isOver && this.#violation === null) {
      try {
        if (!queue.step()) this.fail("exception", "The run waits, and no event is left");
        if (!queue.owesTurn) continue;
        queue.owesTurn = false;
        await yieldToEventLoop();
        this.onStep();
      } catch (error) {
        this.onUncaught(error);
      }
    }
  }
}

const CONDITION_POLL_MS = 50;

/** Returns the stack trace of an exception, or else its text, as the evidence of a violation. */
export function stackOf(error: unknown): string {
  return error instanceof Error ? error.stack ?? error.message : String(error);
}
