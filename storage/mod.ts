/**
 * Durable storage of a node: a write-ahead log in segments, and snapshots. FORMAT.md describes the
 * files.
 *
 * @module
 */

export {
  type CorruptLocation,
  CorruptLogError,
  DirectoryInUseError,
  DirectoryUnusableError,
  IdentityMismatchError,
  LostLogError,
  StoreFailedError,
  UnsupportedFormatError,
} from "./errors.ts";
export { readFence, writeFence } from "./directory/fence_marker.ts";
export { openIncarnation } from "./directory/incarnation.ts";
export { readJoining, writeJoining } from "./directory/join_marker.ts";
export type { NodeIdentity } from "./identity.ts";
export { openStore, readIdentity, type StoreOptions } from "./open_store.ts";
export type { ReadProgress } from "./read_progress.ts";
export { type Pause, pauseFor } from "./snapshot/snapshot_throttle.ts";
export { clearUnusedLog } from "./recovery/discard_unused_log.ts";
export { type Directory, type File, type Lock, NoSpaceError, type Vfs } from "./vfs/vfs.ts";
export { isOutOfFiles, makeDurably, syncDirectory } from "./vfs/deno_vfs.ts";

// Deprecated aliases, kept so that programs that use them keep working.
export {
  /** @deprecated Renamed to {@linkcode CorruptLocation}. */
  type CorruptLocation as DamagedPlace,
} from "./errors.ts";
