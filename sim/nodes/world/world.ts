// The virtual time of a run, its trace, and its first broken promise.
//
// Promises and streams run in a fixed order. The world runs one event, lets all microtasks that it
// caused drain, and only then runs the next one. One seed therefore gives one trace.

import { crc32 } from "node:zlib";
import { InvariantViolation } from "@raftkv/core";
import { EventQueue, Marks, Trace, type Violation } from "@raftkv/sim";
import { yieldToEventLoop } from "@raftkv/storage/memory";
import { type Mark, type Rule, RULES } from "../rules.ts";
import { Dice } from "./dice.ts";

/** Everything that the parts of a run share. */
export class World {
  readonly queue = new EventQueue();
  readonly trace = new Trace(this.queue);
  readonly marks = new Marks();
  /** Called after each event that ran code, once its microtasks have drained. */
  onStep: () => void = () => {};
  readonly #seed: number;
  #violation: Violation | null = null;
  #checksum = 0;

  constructor(seed: number) {
    this.#seed = seed;
  }

  /** The true time since the start of the run. */
  get nowMs(): number {
    return this.queue.nowMs;
  }

  /** The first broken promise, or null. */
  get violation(): Violation | null {
    return this.#violation;
  }

  /** A digest of the trace and of every byte that the network has carried. */
  get digest(): string {
    return `${this.trace.digest}-${this.#checksum.toString(16).padStart(8, "0")}`;
  }

  /** Returns the generator of a part of the run. Equal names give equal numbers. */
  diceFor(part: string): Dice {
    return new Dice(this.#seed, part);
  }

  /** Adds a line to the trace. */
  note(what: string): void {
    if (this.#violation === null) this.trace.note(what);
  }

  /** Adds bytes to the digest. */
  record(bytes: Uint8Array): void {
    this.#checksum = crc32(bytes, this.#checksum);
  }

  /** Counts a situation that a batch of runs must reach. */
  hit(mark: Mark): void {
    this.marks.hit(mark);
  }

  /** Ends the run with a broken promise, unless an earlier one has. */
  fail(rule: Rule, evidence: string): void {
    this.#violation ??= { invariant: RULES[rule], evidence };
  }

  /** Runs a check of invariants. A violation ends the run, and never reaches the observed code. */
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

  /** A rejection that nobody handles would end the process of a real node. */
  readonly #onUnhandled = (event: PromiseRejectionEvent): void => {
    event.preventDefault();
    this.onUncaught(event.reason);
  };

  /** Resolves after so much true time. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) =>
      this.queue.after(delayMs, () => {
        this.queue.owesTurn = true;
        resolve();
      })
    );
  }

  /** Waits until a condition holds, at most for `limitMs`. Returns whether it holds. */
  async until(holds: () => boolean, limitMs = Infinity): Promise<boolean> {
    const endMs = this.nowMs + limitMs;
    while (!holds()) {
      if (this.nowMs >= endMs) return false;
      await this.sleep(POLL_MS);
    }
    return true;
  }

  /** Lets a task run beside the others. The run fails if the task throws. */
  spawn(task: () => Promise<unknown>): void {
    task().catch(this.onUncaught);
  }

  /** Runs events until the script has ended or a promise is broken. */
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

const POLL_MS = 50;

/** Returns all that is known of an exception, as the evidence of a broken promise. */
export function stackOf(error: unknown): string {
  return error instanceof Error ? error.stack ?? error.message : String(error);
}
