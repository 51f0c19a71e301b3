// Builds the mutations that put messages into a queue.

import { ENCODING, type KvValue, type Mutation, MUTATION_TYPE } from "@raftkv/core/kv-connect";
import type { KvEnqueueOptions } from "../deno_kv.ts";
import { invalidRequestError, KV_LIMITS } from "../refusal.ts";
import { encodeQueueKey, type Message, setMutation, WAKE_CONSUMERS_KEY } from "./layout.ts";
import { formatTimeKeyPart, type QueueKeyCategory } from "./names.ts";

/** The mutation that wakes the consumers. Every write that adds a waiting message includes it. */
export const WAKE_CONSUMERS_MUTATION: Mutation = setMutation(WAKE_CONSUMERS_KEY, {
  data: new Uint8Array(),
  encoding: ENCODING.bytes,
});

const DAY_MS = 86_400_000;
const DELAY_MS_MAX = 30 * DAY_MS;
const BACKOFF_MS_MAX = 3_600_000;
/** How long a message that has failed for good is kept before it expires. */
const FAILED_MESSAGE_RETENTION_MS = 7 * DAY_MS;

/**
 * Builds the mutations that add queue messages, under unique keys that sort by time. One writer's
 * messages with the same time keep their order. Each database handle has its own writer.
 */
export class QueueWriter {
  readonly #dateMs: () => number;
  #serial = 0;

  constructor(dateMs: () => number) {
    this.#dateMs = dateMs;
  }

  /**
   * Returns the mutation that enqueues an encoded message: as `delayed` if it has a delay, else as
   * `ready`.
   */
  waiting(value: KvValue, delayMs: number): Mutation {
    return this.#append(delayMs > 0 ? "delayed" : "ready", { value, delayMs });
  }

  /** Returns the mutation that stores an encoded message as `failed`, with an expiry. */
  failed(value: KvValue): Mutation {
    const expireAtMs = Math.ceil(this.#dateMs() + FAILED_MESSAGE_RETENTION_MS);
    return { ...this.#append("failed", { value, delayMs: 0 }), expireAtMs };
  }

  #append(
    folder: QueueKeyCategory,
    { value, delayMs }: { value: KvValue; delayMs: number },
  ): Mutation {
    const serial = (this.#serial++).toString(36).padStart(8, "0");
    const key = encodeQueueKey(folder, formatTimeKeyPart(this.#dateMs() + delayMs), serial);
    return { mutationType: MUTATION_TYPE.setVersionstampedKey, key, value };
  }
}

/**
 * Validates the arguments of `enqueue`, and returns the message to store.
 *
 * @throws {TypeError} if an option is out of range
 */
export function parseEnqueueArguments(value: unknown, options: KvEnqueueOptions): Message {
  const { delay = 0, backoffSchedule, keysIfUndelivered = [] } = options;
  if (typeof delay !== "number" || Number.isNaN(delay)) throw invalidRequestError("delayType");
  if (delay < 0) throw invalidRequestError("delayNegative", `received ${delay}`);
  if (delay > DELAY_MS_MAX) throw invalidRequestError("delaySize", `received ${delay}`);
  if (keysIfUndelivered.length > KV_LIMITS.undeliveredKeys) {
    throw invalidRequestError("undeliveredKeys");
  }
  if (backoffSchedule !== undefined) checkBackoffs(backoffSchedule);
  return {
    value,
    ...backoffSchedule === undefined ? {} : { backoffSchedule },
    ...keysIfUndelivered.length === 0 ? {} : { keysIfUndelivered },
  };
}

function checkBackoffs(schedule: readonly number[]): void {
  if (!Array.isArray(schedule) || schedule.length > KV_LIMITS.backoffs) {
    throw invalidRequestError("backoffs");
  }
  const at = schedule.findIndex((ms) =>
    !(typeof ms === "number" && ms >= 0 && ms <= BACKOFF_MS_MAX)
  );
  if (at >= 0) throw new TypeError(`Invalid backoffSchedule, interval at index ${at} is invalid`);
}
