// Validates the arguments of the methods for queues.

import type { OptionNames } from "@raftkv/client/direct";
import { isDatabaseName } from "@raftkv/core/api";
import { damerauLevenshteinDistance } from "@raftkv/core/closest-string";
import type {
  KvEnqueueOptions,
  KvListenOptions,
  KvListOptions,
  KvQueueOptions,
} from "../deno_kv.ts";
import { invalidRequestError, KV_LIMITS } from "../refusal.ts";
import type { Message } from "./layout.ts";

// A call that ignored a misspelled `queue` would use the default queue, and take its messages.
// `enqueue` has no such list, since libraries for Deno KV pass it options of their own.
export const STATS_OPTIONS: OptionNames<KvQueueOptions> = { queue: true };
export const LISTEN_OPTIONS: OptionNames<KvListenOptions> = {
  queue: true,
  concurrency: true,
  leaseMs: true,
  signal: true,
  onError: true,
};
export const FAILED_OPTIONS: OptionNames<KvListOptions & KvQueueOptions> = {
  queue: true,
  limit: true,
  cursor: true,
  reverse: true,
  batchSize: true,
  consistency: true,
};

/** The longest delay of a message, and the longest pause before a retry. */
const DELAY_MS_MAX = 30 * 86_400_000;

/**
 * Returns the name of a queue or schedule.
 *
 * @throws {TypeError} if it is not valid
 */
export function checkName(
  name: string,
  isValid: (name: string) => boolean = isDatabaseName,
): string {
  if (typeof name === "string" && isValid(name)) return name;
  throw invalidRequestError("name", `received ${JSON.stringify(String(name))}`);
}

/**
 * Validates the arguments of `enqueue`, and returns the message to store.
 *
 * @throws {TypeError} if an option is out of range, or its name resembles `queue`
 */
export function parseEnqueueArguments(value: unknown, options: KvEnqueueOptions): Message {
  const { delay = 0, backoffSchedule, keysIfUndelivered = [] } = options;
  const mistaken = Object.keys(options).find((name) => name !== "queue" && resemblesQueue(name));
  if (mistaken !== undefined) {
    throw new TypeError(`Unknown option ${JSON.stringify(mistaken)}; did you mean queue?`);
  }
  if (options.queue !== undefined) checkName(options.queue);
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

/** Whether a word of a name is about `queue`, as in `queueName`, `target_queue` or `qeue`. */
function resemblesQueue(name: string): boolean {
  return name.split(/[-_]|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase())
    .some((word) => word.startsWith("queue") || damerauLevenshteinDistance(word, "queue") <= 1);
}

function checkBackoffs(schedule: readonly number[]): void {
  if (!Array.isArray(schedule)) throw invalidRequestError("backoffsType");
  if (schedule.length > KV_LIMITS.backoffs) throw invalidRequestError("backoffs");
  const at = schedule.findIndex((ms) => !(typeof ms === "number" && ms >= 0 && ms <= DELAY_MS_MAX));
  if (at >= 0) throw new TypeError(`Invalid backoffSchedule, interval at index ${at} is invalid`);
}
