/**
 * The parts of the store that only other RaftKV packages use. These names are outside the promise of
 * compatibility: any release may change them.
 *
 * @module
 */

export { sleepMsAfterWork } from "./snapshot/snapshot_throttle.ts";
export { denoVfs, isOutOfSpace } from "./vfs/deno_vfs.ts";
export { ETCD_DIGEST_BYTES, withEtcdTrailer } from "./tools/etcd_trailer.ts";
export { SAVING_SNAPSHOT_NAME, snapshotName } from "./snapshot/snapshot_header.ts";
export { BYTES_BETWEEN_SYNCS } from "./snapshot/snapshot_writer.ts";
