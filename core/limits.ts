// The shared limits of the store, and the relations between them.

import { invariant } from "./assert.ts";

/** The limits of the store. */
export const LIMITS: {
  /** Longest key in bytes. */
  readonly keyBytesMax: number;
  /** Largest value in bytes. */
  readonly valueBytesMax: number;
  /** Largest request body in bytes. */
  readonly requestBytesMax: number;
  /** Most operations in one transaction, including nested ones and both branches. */
  readonly commitOperationsMax: number;
  /** Most comparisons in one transaction, including nested ones. */
  readonly commitComparesMax: number;
  /** Deepest nesting of transactions; 1 allows none. */
  readonly commitDepthMax: number;
  /** Most keys that a transaction may delete by ranges, and most that it may compare by ranges. */
  readonly commitRangeKeysMax: number;
  /** Most bytes of the keys that one transaction may delete by ranges. */
  readonly commitRangeKeyBytesMax: number;
  /**
   * Most bytes that one transaction may compare. A comparison of values counts the size of its
   * operand once for each key that it covers.
   */
  readonly commitCompareBytesMax: number;
  /** Most bytes of keys and values in the response to one transaction. */
  readonly commitAnswerBytesMax: number;
  /** Most records in the response to one transaction. */
  readonly commitAnswerRecordsMax: number;
  /**
   * Largest encoded command in bytes. Range ends that a request only implies, and does not spell
   * out, are not counted. Commands of etcd's API and of custom state machines can be larger.
   */
  readonly commandBytesMax: number;
  /** Largest command or result of any state machine that fits in a message, in bytes. */
  readonly payloadBytesMax: number;
  /** Most bytes of entries in one append message, unless a single entry is larger. */
  readonly appendBytesMax: number;
  /** Largest message between nodes in bytes. */
  readonly messageBytesMax: number;
  /** Size of one snapshot chunk in bytes. */
  readonly snapshotChunkBytes: number;
  /** Disk space that a node reserves for commands that free space, in bytes. */
  readonly reserveBytes: number;
  /** Size in bytes at which a new log segment starts. */
  readonly segmentBytesMax: number;
  /** Memory for the newest log entries in bytes. A node reads older ones from its disk. */
  readonly logMemoryBytes: number;
  /** Default length of a page of a list. */
  readonly listItemsDefault: number;
  /** Most items in a page of a list. */
  readonly listItemsMax: number;
  /** A page ends early once its keys and values pass this many bytes. */
  readonly listBytesMax: number;
  /** Most client sessions. They are limited because they are part of the replicated state. */
  readonly sessionsMax: number;
  /**
   * Most responses that one session caches for retries. It is also the most requests that a session
   * may have in flight.
   */
  readonly sessionAnswersMax: number;
  /**
   * Most bytes of memory for all sessions and their cached responses; a small memory quota lowers
   * it. Older sessions are evicted to stay within it, but never the session in use. Before cluster
   * version 3, only the keys and values in the responses count.
   */
  readonly sessionsBytesMax: number;
  /** Longest idempotency key in bytes. */
  readonly idempotencyKeyBytesMax: number;
  /** Most stored idempotency keys. They are limited because they are part of the replicated state. */
  readonly idempotencyKeysMax: number;
  /**
   * Most bytes of memory for idempotency keys and their stored responses; a small memory quota
   * lowers it. Before cluster version 3, only the keys and values in a response count as its size.
   */
  readonly idempotencyBytesMax: number;
  /**
   * Longest time for which an idempotency key is stored, in milliseconds. Time is measured by the
   * timestamps of log entries.
   */
  readonly idempotencyAgeMsMax: number;
  /** Longest time to live of a lease in milliseconds. */
  readonly leaseTtlMsMax: number;
  /**
   * Most keys attached to one lease, since they are all deleted at once when it ends. etcd's API
   * has a higher limit.
   */
  readonly leaseKeysMax: number;
  /** Most bytes of the keys of one lease. etcd's API has a higher limit. */
  readonly leaseKeyBytesMax: number;
  /**
   * Time without a request after which a session ends, in milliseconds. Time is measured by the
   * timestamps of log entries.
   */
  readonly sessionIdleMsMax: number;
} = {
  keyBytesMax: 2_048,
  valueBytesMax: 1_048_576,
  requestBytesMax: 1_572_864,
  commitOperationsMax: 128,
  commitComparesMax: 128,
  commitDepthMax: 8,
  commitRangeKeysMax: 4_096,
  commitRangeKeyBytesMax: 524_288,
  commitCompareBytesMax: 4_194_304,
  commitAnswerBytesMax: 2_097_152,
  commitAnswerRecordsMax: 2_048,
  commandBytesMax: 1_703_936,
  payloadBytesMax: 4_193_280,
  appendBytesMax: 1_048_576,
  messageBytesMax: 4_194_304,
  snapshotChunkBytes: 1_048_576,
  reserveBytes: 4_194_304,
  segmentBytesMax: 16_777_216,
  logMemoryBytes: 8_388_608,
  listItemsDefault: 100,
  listItemsMax: 1_000,
  listBytesMax: 1_048_576,
  sessionsMax: 4_096,
  sessionAnswersMax: 64,
  sessionsBytesMax: 67_108_864,
  idempotencyKeyBytesMax: 255,
  idempotencyKeysMax: 65_536,
  idempotencyBytesMax: 67_108_864,
  idempotencyAgeMsMax: 86_400_000,
  leaseTtlMsMax: 1_000_000_000_000,
  leaseKeysMax: 4_096,
  leaseKeyBytesMax: 524_288,
  sessionIdleMsMax: 3_600_000,
};

/** Most levels of arrays and objects in a JSON value. */
export const VALUE_DEPTH_MAX = 100;

invariant(
  LIMITS.keyBytesMax + LIMITS.valueBytesMax < LIMITS.requestBytesMax,
  "any legal key and value fit in one request",
);
invariant(LIMITS.requestBytesMax < LIMITS.commandBytesMax, "any legal request fits in one command");
invariant(
  LIMITS.commandBytesMax < LIMITS.commitCompareBytesMax,
  "comparisons of single keys cannot exceed the limit on compared bytes",
);
invariant(
  LIMITS.appendBytesMax + LIMITS.commandBytesMax < LIMITS.messageBytesMax,
  "a full append and one more entry fit in one message",
);
invariant(
  LIMITS.commitAnswerBytesMax + LIMITS.valueBytesMax < LIMITS.messageBytesMax,
  "any response fits in one message",
);
invariant(
  LIMITS.idempotencyKeyBytesMax + LIMITS.commitAnswerBytesMax + LIMITS.valueBytesMax <
    LIMITS.idempotencyBytesMax,
  "the latest response is always remembered",
);
invariant(
  LIMITS.commandBytesMax < LIMITS.reserveBytes,
  "any command fits in the reserved disk space",
);
invariant(
  LIMITS.commandBytesMax +
      (LIMITS.commitComparesMax + LIMITS.commitOperationsMax) * (LIMITS.keyBytesMax + 1) <
    LIMITS.payloadBytesMax,
  "any command fits in one message with the ends of all its ranges",
);
invariant(
  LIMITS.payloadBytesMax + 1_024 <= LIMITS.messageBytesMax,
  "a payload leaves room for headers",
);
invariant(LIMITS.snapshotChunkBytes < LIMITS.messageBytesMax, "a chunk fits in one message");
invariant(LIMITS.messageBytesMax < LIMITS.segmentBytesMax, "any batch part fits in one segment");
