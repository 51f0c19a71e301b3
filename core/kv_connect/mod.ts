/**
 * The messages of KV Connect, the protocol of `Deno.openKv(url)`.
 *
 * @module
 */

export { ENCODING, MUTATION_TYPE, RELATIONS, REQUEST_MAX, STATUS } from "./constants.ts";
export {
  ATOMIC_WRITE,
  ATOMIC_WRITE_OUTPUT,
  type AtomicWrite,
  type AtomicWriteOutput,
  type Check,
  type KvEntry,
  type KvValue,
  type Mutation,
  type ReadRange,
  type ReadRangeOutput,
  SNAPSHOT_READ,
  SNAPSHOT_READ_OUTPUT,
  type SnapshotRead,
  type SnapshotReadOutput,
  WATCH,
  type Watch,
  WATCH_OUTPUT,
  type WatchKey,
  type WatchKeyOutput,
  type WatchOutput,
} from "./messages.ts";
export type { MessageCodec } from "./protobuf.ts";
export { isRepeatable, lateFailureOf } from "./retries.ts";
export {
  contentOf,
  decodePart,
  decodeTuple,
  delimitedPart,
  DOUBLE_PART_BYTES,
  encodePart,
  type KeyPart,
  PART_TAG,
  splitTuple,
} from "./tuple.ts";
