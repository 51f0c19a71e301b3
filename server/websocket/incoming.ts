// The frames that a client has sent. Their messages are started in order. A small frame starts at once;
// a large one, or one whose messages take long, goes on in slices of the scheduler.

import { ApiError } from "@raftkv/core/api";
import { IncrementalJsonParser } from "../json/json_input.ts";
import { type ByteBudget, SMALL_REQUEST_BYTES } from "../flow/mod.ts";
import type { Host } from "../host/host.ts";

/** A frame that was parsed. */
export interface ParsedClientFrame {
  readonly input: IncrementalJsonParser;
  /** The average length of this frame's messages in characters. Each counts as that many bytes. */
  readonly messageBytes: number;
  readonly isLarge: boolean;
}

/** The limits and callbacks of `IncomingFrames`. */
export interface IncomingFramesOptions {
  readonly host: Host;
  readonly budget: ByteBudget;
  readonly frameMessagesMax: number;
  readonly onMessage: (message: unknown, frame: ParsedClientFrame) => void;
  /** Receives the error of a frame that is not JSON or has too many messages. */
  readonly onUnreadable: (thrown: unknown) => void;
  /** Called if the node has found no memory for a frame in time. */
  readonly onOverloaded: () => void;
  /** Called when no frame waits any more. */
  readonly onDrained: () => void;
}

/** The overhead that each waiting frame counts for, in addition to its length in characters. */
const FRAME_OVERHEAD_CHARACTERS = 128;
/** The messages of a small frame that start in one step. */
const MESSAGES_STARTED_PER_STEP = 32;
/**
 * A client's frames may be processed immediately, outside the scheduler, for this long in each
 * `IMMEDIATE_WORK_PERIOD_MS`.
 */
const IMMEDIATE_WORK_MS_PER_PERIOD = 2;
const IMMEDIATE_WORK_PERIOD_MS = 4;

/** Queues and parses the WebSocket frames of one client, and starts their messages in order. */
export class IncomingFrames {
  readonly #options: IncomingFramesOptions;
  #waiting: string[] = [];
  #waitingUnits = 0;
  #budgetBytes = 0;
  /** The generator that is processing the waiting frames; null if there are none. */
  #steps: Iterator<void> | null = null;
  /**
   * Resolves when the newest frame has got its memory from the budget; null if no frame waits for
   * memory.
   */
  #admission: Promise<void> | null = null;
  #isEnded = false;
  #periodStartMs = -Infinity;
  #spentMs = 0;

  constructor(options: IncomingFramesOptions) {
    this.#options = options;
  }

  /** The size of the unprocessed frames: their characters, plus `FRAME_OVERHEAD_CHARACTERS` for each. */
  get waitingUnits(): number {
    return this.#waitingUnits;
  }

  /** Adds a frame. While the node has no memory for it, it waits, and so do all later ones. */
  push(text: string): void {
    const { budget, onOverloaded } = this.#options;
    const budgetBytes = bytesChargedToBudget(text.length);
    this.#waitingUnits += text.length + FRAME_OVERHEAD_CHARACTERS;
    if (this.#admission === null && budget.maybeTake(budgetBytes)) {
      this.#budgetBytes += budgetBytes;
      return this.#enqueue(text);
    }
    const earlier = [this.#admission, this.#acquire(budgetBytes)];
    const admission: Promise<void> = Promise.all(earlier).then(() => {
      if (this.#admission === admission) this.#admission = null;
      if (!this.#isEnded) this.#enqueue(text);
    }, onOverloaded);
    this.#admission = admission;
  }

  /** Removes all waiting frames. */
  end(): void {
    this.#isEnded = true;
    this.#options.budget.release(this.#budgetBytes);
    this.#waiting = [];
    this.#waitingUnits = this.#budgetBytes = 0;
    this.#steps = null;
  }

  async #acquire(budgetBytes: number): Promise<void> {
    await this.#options.budget.acquire(budgetBytes);
    if (this.#isEnded) this.#options.budget.release(budgetBytes);
    else this.#budgetBytes += budgetBytes;
  }

  #enqueue(text: string): void {
    this.#waiting.push(text);
    if (this.#steps !== null) return;
    this.#steps = this.#readAll();
    if (bytesChargedToBudget(text.length) === 0) this.#workAtOnce();
    if (this.#steps !== null) this.#options.host.scheduler.defer(this.#slice);
  }

  #workAtOnce(): void {
    const { clock } = this.#options.host;
    let nowMs = clock.nowMs();
    if (nowMs - this.#periodStartMs > IMMEDIATE_WORK_PERIOD_MS) {
      this.#periodStartMs = nowMs;
      this.#spentMs = 0;
    }
    while (this.#steps !== null && this.#spentMs < IMMEDIATE_WORK_MS_PER_PERIOD) {
      const startMs = nowMs;
      this.#step();
      nowMs = clock.nowMs();
      this.#spentMs += nowMs - startMs;
    }
  }

  readonly #slice = (): void => {
    const { scheduler } = this.#options.host;
    do this.#step(); while (this.#steps !== null && !scheduler.isSpent);
    if (this.#steps !== null) scheduler.defer(this.#slice);
  };

  #step(): void {
    if (this.#steps?.next().done !== true) return;
    this.#steps = null;
    this.#options.onDrained();
  }

  *#readAll(): Generator<void> {
    for (let text; (text = this.#waiting.shift()) !== undefined;) {
      try {
        yield* this.#read(text);
      } catch (thrown) {
        this.#options.onUnreadable(thrown);
      }
      // A message of this frame has ended the connection.
      if (this.#steps === null) return;
      this.#waitingUnits -= text.length + FRAME_OVERHEAD_CHARACTERS;
      this.#budgetBytes -= bytesChargedToBudget(text.length);
      this.#options.budget.release(bytesChargedToBudget(text.length));
      if (this.#waiting.length > 0) yield;
    }
  }

  *#read(text: string): Generator<void> {
    const { frameMessagesMax, onMessage } = this.#options;
    const input = new IncrementalJsonParser(text);
    while (!input.readSlice()) yield;
    const messages: unknown[] = Array.isArray(input.result) ? input.result : [input.result];
    // Each message gets a response: those to a frame of many empty messages would be hundreds of times
    // as large as the frame.
    if (messages.length > frameMessagesMax) {
      throw new ApiError("invalid_body", `A frame may hold at most ${frameMessagesMax} messages.`);
    }
    const messageBytes = Math.ceil(text.length / messages.length);
    const frame = { input, messageBytes, isLarge: text.length > SMALL_REQUEST_BYTES };
    for (let at = 0; at < messages.length; at++) {
      if (frame.isLarge || (at + 1) % MESSAGES_STARTED_PER_STEP === 0) yield;
      onMessage(messages[at], frame);
    }
  }
}

/** Returns the bytes that a frame or message of this size takes from the budget. */
export function bytesChargedToBudget(sizeBytes: number): number {
  return sizeBytes > SMALL_REQUEST_BYTES ? sizeBytes : 0;
}
