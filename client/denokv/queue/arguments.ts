// Validates the arguments of the methods for queues.

import type { OptionNames } from "@raftkv/client/direct";
import { isDatabaseName } from "@raftkv/core/api";
import { damerauLevenshteinDistance } from "@raftkv/core/closest-string";
import type {
  KvEnqueueOptions,
  KvKey,
  KvListenOptions,
  KvListOptions,
  KvQueueOptions,
} from "../deno_kv.ts";
import { decodeKey, encodeKey } from "../key_codec.ts";
import { invalidRequestError, KV_LIMITS } from "../refusal.ts";
import type { Message } from "./layout.ts";

// A call that ignored a misspelled `queue` would use the default queue, and take its messages.
// `enqueue` has no such list, since libraries for Deno KV pass it options of their own.
// A call that removes messages or steers a queue does not take an undefined name for the default.
export const QUEUE_OPTIONS: OptionNames<KvQueueOptions> = { queue: "selector" };
export const STATS_OPTIONS: OptionNames<KvQueueOptions> = { queue: true };
export const LISTEN_OPTIONS: OptionNames<KvListenOptions> = {
  queue: true,
  concurrency: true,
  leaseMs: true,
  timeoutMs: true,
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
export const DELAY_MS_MAX = 30 * 86_400_000;
/** The stored keys of a longer id could be too long for the native API, which operators use. */
const MESSAGE_ID_LENGTH_MAX = 256;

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
 * Returns the id of a message.
 *
 * @throws {TypeError} if it is not valid
 */
export function checkMessageId(id: string): string {
  const isValid = typeof id === "string" && id !== "" && id.length <= MESSAGE_ID_LENGTH_MAX &&
    id.isWellFormed();
  if (isValid) return id;
  throw invalidRequestError("messageId");
}

/**
 * Validates the arguments of `enqueue`, and returns the message to store.
 *
 * @throws {TypeError} if an option is out of range, or its name resembles that of an extension
 */
export function parseEnqueueArguments(value: unknown, options: KvEnqueueOptions): Message {
  const { delay = 0, backoffSchedule, keysIfUndelivered = [], messageId, repeatMs } = options;
  for (const name of Object.keys(options)) {
    const meant = resembledExtensionOf(name) ?? name;
    if (meant === name) continue;
    throw new TypeError(`Unknown option ${JSON.stringify(name)}; did you mean ${meant}?`);
  }
  if (messageId !== undefined) checkMessageId(messageId);
  const isInterval = Number.isInteger(repeatMs) && repeatMs! > 0 && repeatMs! <= DELAY_MS_MAX;
  if (repeatMs !== undefined && (!isInterval || messageId === undefined)) {
    throw invalidRequestError("repeatMs", `received ${repeatMs}`);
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
    ...keysIfUndelivered.length === 0 ? {} : { keysIfUndelivered: keysIfUndelivered.map(copyKey) },
    ...repeatMs === undefined ? {} : { repeatMs },
  };
}

/** Returns a key that shares no object with the message, as the node needs to check its permission. */
function copyKey(key: KvKey): KvKey {
  return decodeKey(encodeKey(key));
}

/** Returns the option that a name such as `target_queue`, `qeue`, `message_id` or `repeat` may mean. */
function resembledExtensionOf(name: string): keyof KvEnqueueOptions | undefined {
  if (["delay", "backoffSchedule", "keysIfUndelivered"].includes(name)) return undefined;
  const words = name.split(/[-_]|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase());
  const isNear = (given: string, word: string) =>
    given.startsWith(word) || damerauLevenshteinDistance(given, word) <= 1;
  if (words.some((word) => isNear(word, "queue"))) return "queue";
  if (isNear(words.join(""), "repeat")) return "repeatMs";
  return ["jobid", "messageid"].some((id) => isNear(words.join(""), id)) ? "messageId" : undefined;
}

function checkBackoffs(schedule: readonly number[]): void {
  if (!Array.isArray(schedule)) throw invalidRequestError("backoffsType");
  if (schedule.length > KV_LIMITS.backoffs) throw invalidRequestError("backoffs");
  const at = schedule.findIndex((ms) => !(typeof ms === "number" && ms >= 0 && ms <= DELAY_MS_MAX));
  if (at >= 0) throw new TypeError(`Invalid backoffSchedule, interval at index ${at} is invalid`);
}
