/**
 * Durable storage of a node: a write-ahead log in segments, and snapshots. FORMAT.md describes the
 * files.
 *
 * @module
 */

export {
  CorruptLogError,
  DirectoryInUseError,
  DirectoryUnusableError,
  IdentityMismatchError,
  LostLogError,
  NoSpaceError,
  RetryableReadError,
  StoreFailedError,
  UnsupportedFormatError,
} from "./errors.ts";
export { hasRunWithoutDerivedCa, writeHasDerivedCa } from "./directory/derived_ca_marker.ts";
export { readFence, writeFence } from "./directory/fence_marker.ts";
export { openIncarnation } from "./directory/incarnation.ts";
export { readJoining, writeJoining } from "./directory/join_marker.ts";
export type { NodeIdentity } from "./identity.ts";
export { Mutex } from "./mutex.ts";
export { lockDataDirectory, openStore, readIdentity } from "./open_store.ts";
export { readRecoveredLog, type UnchangedStore } from "./read_log.ts";
export type { ReadProgress } from "./read_progress.ts";
export { clearUnusedLog } from "./recovery/discard_unused_log.ts";
export { type Directory, type File, type Lock, type Vfs } from "./vfs/vfs.ts";
export {
  denoVfs,
  isOutOfFiles,
  isOutOfSpace,
  isUnrelatedToDisk,
  makeDurably,
  syncDirectory,
  systemRandomBytes,
} from "./vfs/deno_vfs.ts";
export { sleepMsAfterWork } from "./snapshot/snapshot_throttle.ts";
export { ETCD_DIGEST_BYTES, withEtcdTrailer } from "./tools/etcd_trailer.ts";
export { SAVING_SNAPSHOT_NAME, snapshotName } from "./snapshot/snapshot_header.ts";
export { BYTES_BETWEEN_SYNCS } from "./snapshot/snapshot_writer.ts";
export { readHadPeers, writeHadPeers } from "./directory/peer_marker.ts";
