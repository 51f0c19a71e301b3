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
  READ_RANGE_OUTPUT_CODEC,
  type ReadRange,
  type ReadRangeOutput,
  SNAPSHOT_READ,
  SNAPSHOT_READ_OUTPUT,
  type SnapshotRead,
  type SnapshotReadOutput,
  WATCH,
  type Watch,
  WATCH_OUTPUT,
  type WatchOutput,
} from "./messages.ts";
export type { MessageCodec } from "./protobuf.ts";
export { lateFailureOf } from "./retries.ts";
export { decodeTuple, encodePart, type KeyPart } from "./tuple.ts";
