// The messages of KV Connect, versions 1 to 3. Keys and versionstamps are binary strings. Field
// numbers from 100 on are extensions of RaftKV, which other clients never send and skip when they
// read.

import { createMessageCodec, type MessageCodec } from "./protobuf.ts";
import { REQUEST_MAX } from "./constants.ts";

/** The value or operand of a mutation, with its encoding. */
export interface KvValue {
  /** The bytes of the value. */
  readonly data?: Uint8Array;
  /** One of {@linkcode ENCODING}. */
  readonly encoding?: number;
}

const KV_VALUE_CODEC = createMessageCodec<KvValue>({
  data: [1, "bytes"],
  encoding: [2, "integer"],
});

/** A key with its value. */
export interface KvEntry {
  /** The key. */
  readonly key?: string;
  /** The bytes of the value. */
  readonly value?: Uint8Array;
  /** One of {@linkcode ENCODING}. */
  readonly encoding?: number;
  /** The ten-byte versionstamp of the key's last write. */
  readonly versionstamp?: string;
  /** RaftKV extension: the time at which the key expires, if it does. Watches do not send it. */
  readonly expireAtMs?: number;
}

const KV_ENTRY_CODEC = createMessageCodec<KvEntry>({
  key: [1, "binary"],
  value: [2, "bytes"],
  encoding: [3, "integer"],
  versionstamp: [4, "binary"],
  expireAtMs: [100, "integer"],
});

/** A range to read. */
export interface ReadRange {
  /** The first key. */
  readonly start?: string;
  /** The first key after the range. */
  readonly end?: string;
  /** Most entries to return; at least 1. */
  readonly limit?: number;
  /** Whether to read from the end. */
  readonly reverse?: boolean;
  /** RaftKV extension: whether to leave out the values. */
  readonly keysOnly?: boolean;
  /** RaftKV extension: whether to return the number of keys in place of entries. */
  readonly countOnly?: boolean;
}

const READ_RANGE_CODEC = createMessageCodec<ReadRange>({
  start: [1, "binary"],
  end: [2, "binary"],
  limit: [3, "integer"],
  reverse: [4, "bool"],
  keysOnly: [100, "bool"],
  countOnly: [101, "bool"],
});

/** A request to read ranges at one revision. */
export interface SnapshotRead {
  /** The ranges. */
  readonly ranges?: readonly ReadRange[];
  /** RaftKV extension: the versionstamp as of which to read the entries; the present if not given. */
  readonly asOf?: string;
  /** RaftKV extension: whether the response is to have `asOf` and `dateMs`, as it does without ranges. */
  readonly withTime?: boolean;
  /** RaftKV extension: whether values may have the encodings `json` and `text`. */
  readonly takesJson?: boolean;
}

/** The protobuf codec of {@linkcode SnapshotRead}. */
export const SNAPSHOT_READ: MessageCodec<SnapshotRead> = createMessageCodec<SnapshotRead>({
  ranges: [1, READ_RANGE_CODEC, REQUEST_MAX.ranges],
  asOf: [100, "binary"],
  withTime: [101, "bool"],
  takesJson: [102, "bool"],
});

/** The result of reading one range. */
export interface ReadRangeOutput {
  /** The entries. */
  readonly values?: readonly KvEntry[];
  /** RaftKV extension: the number of keys in the range, if the request had `countOnly`. */
  readonly count?: number;
}

/** The protobuf codec of {@linkcode ReadRangeOutput}. */
export const READ_RANGE_OUTPUT_CODEC: MessageCodec<ReadRangeOutput> = createMessageCodec<
  ReadRangeOutput
>({
  values: [1, KV_ENTRY_CODEC, Infinity],
  count: [100, "integer"],
});

/** The response to a read. */
export interface SnapshotReadOutput {
  /** One result for each range of the request. */
  readonly ranges?: readonly ReadRangeOutput[];
  /** Whether the read is linearizable. */
  readonly readIsStronglyConsistent?: boolean;
  /** The status of the read, as a {@linkcode STATUS} code. */
  readonly status?: number;
  /** RaftKV extension: the versionstamp of the revision that was read. */
  readonly asOf?: string;
  /**
   * RaftKV extension: the date that the clocks of a majority have reached, in milliseconds since 1970.
   * It is missing while the node has not heard from that many.
   */
  readonly dateMs?: number;
}

/** The protobuf codec of {@linkcode SnapshotReadOutput}. */
export const SNAPSHOT_READ_OUTPUT: MessageCodec<SnapshotReadOutput> = createMessageCodec<
  SnapshotReadOutput
>({
  ranges: [1, READ_RANGE_OUTPUT_CODEC, Infinity],
  readIsStronglyConsistent: [4, "bool"],
  status: [8, "integer"],
  asOf: [100, "binary"],
  dateMs: [101, "integer"],
});

/** A condition of a write. */
export interface Check {
  /** The key. */
  readonly key?: string;
  /**
   * The versionstamp to compare with. A missing key has the empty versionstamp, which is smaller
   * than all others.
   */
  readonly versionstamp?: string;
  /**
   * RaftKV extension: how the key's versionstamp must compare to `versionstamp`, as an index into
   * {@linkcode RELATIONS}.
   */
  readonly relation?: number;
}

const CHECK_CODEC = createMessageCodec<Check>({
  key: [1, "binary"],
  versionstamp: [2, "binary"],
  relation: [100, "integer"],
});

/** A change of a key. */
export interface Mutation {
  /** The key. */
  readonly key?: string;
  /** The new value, or the operand. */
  readonly value?: KvValue;
  /** One of {@linkcode MUTATION_TYPE}. */
  readonly mutationType?: number;
  /** The time at which the key expires, in milliseconds since 1970; 0 and -1 for never. */
  readonly expireAtMs?: number;
  /** The lower bound for the result of a sum, in V8's format. */
  readonly sumMin?: Uint8Array;
  /** The upper bound for the result of a sum, in V8's format. */
  readonly sumMax?: Uint8Array;
  /**
   * Whether a sum outside its bounds is clamped to them. Otherwise the write fails. The bounds do
   * not apply if the key is missing or the operand is a `KvU64`.
   */
  readonly sumClamp?: boolean;
}

const MUTATION_CODEC = createMessageCodec<Mutation>({
  key: [1, "binary"],
  value: [2, KV_VALUE_CODEC],
  mutationType: [3, "integer"],
  expireAtMs: [4, "integer"],
  sumMin: [5, "bytes"],
  sumMax: [6, "bytes"],
  sumClamp: [7, "bool"],
});

/** A request to change keys if all checks hold. */
export interface AtomicWrite {
  /** The conditions that must all hold for the mutations to be applied. */
  readonly checks?: readonly Check[];
  /** The changes. Each sees those before it. */
  readonly mutations?: readonly Mutation[];
  /**
   * The write's last `enqueue` item (a message for Deno KV's queue), still encoded. Absent if the
   * write enqueues nothing.
   */
  readonly enqueue?: Uint8Array;
}

/** The protobuf codec of {@linkcode AtomicWrite}. */
export const ATOMIC_WRITE: MessageCodec<AtomicWrite> = createMessageCodec<AtomicWrite>({
  checks: [1, CHECK_CODEC, REQUEST_MAX.checks],
  mutations: [2, MUTATION_CODEC, REQUEST_MAX.mutations],
  enqueue: [3, "bytes"],
});

/** The response to a write. */
export interface AtomicWriteOutput {
  /** The status of the write, as a {@linkcode STATUS} code. */
  readonly status?: number;
  /** The ten-byte versionstamp of the write. */
  readonly versionstamp?: string;
  /** The indexes of the checks that do not hold. */
  readonly failedChecks?: readonly number[];
  /** RaftKV extension: the date of a majority, as in {@linkcode SnapshotReadOutput}. */
  readonly dateMs?: number;
}

/** The protobuf codec of {@linkcode AtomicWriteOutput}. */
export const ATOMIC_WRITE_OUTPUT: MessageCodec<AtomicWriteOutput> = createMessageCodec<
  AtomicWriteOutput
>({
  status: [1, "integer"],
  versionstamp: [2, "binary"],
  failedChecks: [4, "packed"],
  dateMs: [101, "integer"],
});

/** A key to watch. */
interface WatchKey {
  /** The key. */
  readonly key?: string;
}

const WATCH_KEY_CODEC = createMessageCodec<WatchKey>({ key: [1, "binary"] });

/** A request to watch keys. */
export interface Watch {
  /** The keys. */
  readonly keys?: readonly WatchKey[];
  /** RaftKV extension: with `after`, the key below which to watch all keys, in place of `keys`. */
  readonly prefix?: string;
  /** RaftKV extension: the versionstamp after which the watch of a prefix begins. */
  readonly after?: string;
  /** RaftKV extension: whether values may have the encodings `json` and `text`. */
  readonly takesJson?: boolean;
}

/** The protobuf codec of {@linkcode Watch}. */
export const WATCH: MessageCodec<Watch> = createMessageCodec<Watch>({
  keys: [1, WATCH_KEY_CODEC, REQUEST_MAX.watchedKeys],
  prefix: [100, "binary"],
  after: [101, "binary"],
  takesJson: [102, "bool"],
});

/** The state of a watched key. */
interface WatchKeyOutput {
  /**
   * Whether this message carries the key's state. If so, a missing `entryIfChanged` means that the
   * key does not exist.
   */
  readonly changed?: boolean;
  /** The key's entry, if `changed` is set and the key exists. */
  readonly entryIfChanged?: KvEntry;
}

const WATCH_KEY_OUTPUT_CODEC = createMessageCodec<WatchKeyOutput>({
  changed: [1, "bool"],
  entryIfChanged: [2, KV_ENTRY_CODEC],
});

/**
 * One message in the response stream of a watch. It is preceded by its length as a little-endian
 * u32; a length of 0 is a ping.
 */
export interface WatchOutput {
  /** The status of the watch, as a {@linkcode STATUS} code. */
  readonly status?: number;
  /** The state of each key of the request, all at one revision. */
  readonly keys?: readonly WatchKeyOutput[];
  /** RaftKV extension: the next changes below a prefix, in order. A deletion has no `encoding`. */
  readonly changes?: readonly KvEntry[];
  /** RaftKV extension: the versionstamp up to which the watch of a prefix has now had all changes. */
  readonly through?: string;
  /** RaftKV extension: whether the store's history lacks the next changes, which ends the watch. */
  readonly isCompacted?: boolean;
}

/** The protobuf codec of {@linkcode WatchOutput}. */
export const WATCH_OUTPUT: MessageCodec<WatchOutput> = createMessageCodec<WatchOutput>({
  status: [1, "integer"],
  keys: [2, WATCH_KEY_OUTPUT_CODEC, Infinity],
  changes: [100, KV_ENTRY_CODEC, Infinity],
  through: [101, "binary"],
  isCompacted: [102, "bool"],
});
