// The limits of requests, and the errors for requests that the client rejects without sending them.
// Programs match the messages of `Deno.Kv`, so those keep their exact wording.

import { REQUEST_MAX } from "@raftkv/core/kv-connect";
import { LIMITS } from "@raftkv/core/limits";

/** The greatest sizes and counts in a request. */
export const KV_LIMITS = {
  ...REQUEST_MAX,
  writeKeyBytes: 2_048,
  valueBytes: LIMITS.valueBytesMax,
  // A failed message and its copies must fit into one write.
  messageBytes: 131_072,
  undeliveredKeys: 10,
  backoffs: 100,
} as const;

const INVALID_REQUEST_MESSAGES = {
  writeKeyBytes: `Key too large for write (max ${KV_LIMITS.writeKeyBytes} bytes)`,
  readKeyBytes: `Key too large for read (max ${KV_LIMITS.readKeyBytes} bytes)`,
  valueBytes: `Value too large (max ${KV_LIMITS.valueBytes} bytes)`,
  ranges: `Too many ranges (max ${KV_LIMITS.ranges})`,
  entries: `Too many entries (max ${KV_LIMITS.entries})`,
  checks: `Too many checks (max ${KV_LIMITS.checks})`,
  mutations: `Too many mutations (max ${KV_LIMITS.mutations})`,
  watchedKeys: `Too many keys (max ${KV_LIMITS.watchedKeys})`,
  keyType: "Key must be an array",
  emptyKey: "key cannot be empty",
  partType: "expected string, number, bigint, ArrayBufferView, boolean",
  integerSize: "Key part too large (max 255 bytes for a bigint)",
  check: "Invalid check",
  mutationType: "Invalid mutation type",
  expireIn: "expireIn must be a non-negative integer",
  expireInSize: "Invalid mutation: expireIn is too large",
  cursor: "invalid cursor",
  cursorRange: "cursor out of bounds",
  selectorExcess: "Selector can not specify both 'start' and 'end' key when specifying 'prefix'",
  selectorLack: "Selector must specify either 'prefix' or both 'start' and 'end' key",
  startOutside: "Start key is not in the keyspace defined by prefix",
  endOutside: "End key is not in the keyspace defined by prefix",
  startAfterEnd: "Start key is greater than end key",
  notCommitted: "'Deno.AtomicOperation' is not a promise: did you forget to call 'commit()'",
  messageBytes: `Enqueue payload too large (max ${KV_LIMITS.messageBytes} bytes)`,
  undeliveredKeys: `Too many keysIfUndelivered (max ${KV_LIMITS.undeliveredKeys})`,
  backoffs: `Invalid backoffSchedule, max ${KV_LIMITS.backoffs} intervals allowed`,
  backoffsType: "Invalid backoffSchedule, expected an array of milliseconds",
  delayType: "Delay cannot be NaN",
  delayNegative: "Delay must be >= 0",
  delaySize: "Delay cannot be greater than 30 days",
  name: 'A name must have 1 to 64 letters, digits, "_", "." or "-", and not begin with "." or "-"',
  messageId: "A messageId must be a string of 1 to 256 characters",
  repeatMs: "repeatMs needs a messageId, and must be an integer from 1 ms to 30 days",
  retryAfter: "The delay of a retry must be a number from 0 ms to 30 days",
  timeoutMs: "timeoutMs must be a positive number",
  delayedSelection: "Expected { key } with the key of a delayed message, or { all: true }",
  after: "after must be an event of a watch, or have a versionstamp",
  handler: "The handler of a queue must be a function",
  cronHandler: "The handler of a schedule must be a function, and come before its options",
  onError: "onError must be a function",
  concurrency: "concurrency must be a positive integer",
  leaseMs: "leaseMs must be a finite number of at least 100",
} as const;

/** Creates the `TypeError` for a request that breaks a rule or limit. */
export function invalidRequestError(
  rule: keyof typeof INVALID_REQUEST_MESSAGES,
  detail?: string,
): TypeError {
  return new TypeError(
    detail === undefined
      ? INVALID_REQUEST_MESSAGES[rule]
      : `${INVALID_REQUEST_MESSAGES[rule]}: ${detail}`,
  );
}

/**
 * Checks the length of a key, a value or a list against a limit in `KV_LIMITS`, and returns it unchanged.
 *
 * @throws {TypeError} if it is longer
 */
export function checkLimit<T extends { readonly length: number }>(
  given: T,
  limit: keyof typeof KV_LIMITS,
): T {
  if (given.length > KV_LIMITS[limit]) throw invalidRequestError(limit);
  return given;
}
