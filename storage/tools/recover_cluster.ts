/**
 * Recovers a cluster that lost its majority: turns the directory of one member into the first
 * member of a new cluster. The old files are kept under other names.
 *
 * Old and new files belong to different clusters, and a directory that holds both is refused. So a
 * crash leaves the old member, the new one, or a directory that no node opens.
 *
 * @module
 */

import type { Storage } from "@raftkv/core";
import type { SnapshotMeta } from "@raftkv/core/raft";
import type { StateRestorer } from "@raftkv/core/replica";
import { denoVfs } from "../vfs/deno_vfs.ts";
import { DirectoryUnusableError, IdentityMismatchError } from "../errors.ts";
import { checkIdentity, type NodeIdentity } from "../identity.ts";
import { openStoreInLockedDirectory, readIdentity } from "../open_store.ts";
import { type InitialData, writeInitialData } from "./create_directory.ts";
import { segmentFilesIn } from "../wal/segment_files.ts";
import { parseSnapshotFileIndex } from "../snapshot/snapshot_header.ts";
import { type Directory, lockDirectory, openExistingDirectory, type Vfs } from "../vfs/vfs.ts";

export type { InitialData } from "./create_directory.ts";

/** Options of {@linkcode recoverAsNewCluster}. */
interface RecoverOptions {
  /** Id of the member that the directory must belong to. */
  readonly nodeId: NodeIdentity["nodeId"];
  /** The file system to use; the real one by default. */
  readonly vfs?: Vfs;
  /**
   * Creates a restorer that checks snapshots, so that the old member is opened with one that loads.
   */
  readonly verifier?: () => StateRestorer;
  /**
   * Given the old member's open store and identity, returns the data that the new member starts
   * with.
   */
  readonly rebuild: (
    store: Storage,
    identity: NodeIdentity,
  ) => Promise<Omit<InitialData, "sequence">>;
}

/** The result of {@linkcode recoverAsNewCluster}. */
interface RecoveredCluster {
  /** The cluster id and node id that the directory had before the recovery. */
  readonly before: NodeIdentity;
  /** The cluster id and node id that the directory has now. */
  readonly after: NodeIdentity;
  /** The snapshot that the new member starts with. */
  readonly snapshot: SnapshotMeta;
  /** The names to which the old segments and snapshots were renamed. */
  readonly kept: readonly string[];
}

/**
 * Opens the directory as its old member, repairs it, and starts a new cluster in it.
 *
 * @throws {DirectoryUnusableError} if nothing is in it, or it cannot be written
 * @throws {DirectoryInUseError} if another process has it open
 * @throws {IdentityMismatchError} if it belongs to another node, or an earlier recovery was interrupted
 * @throws {CorruptLogError} if it is corrupt
 * @throws {StorageFullError} if the disk is full; the directory is still the old member's then
 */
export async function recoverAsNewCluster(
  path: string,
  options: RecoverOptions,
): Promise<RecoveredCluster> {
  const { nodeId, vfs = denoVfs, rebuild, verifier } = options;
  const directory = await openExistingDirectory(vfs, path);
  const lock = await lockDirectory(directory);
  try {
    const before = await readIdentity(path, { vfs });
    if (before === null) throw new DirectoryUnusableError(path, "No node has ever used it");
    if (before.nodeId !== nodeId) {
      const expected = { ...before, nodeId };
      throw new IdentityMismatchError({ file: path, expected, found: before });
    }
    // The store must not release the lock. It is held until the new files are complete, so that no
    // other process opens the directory in between.
    const borrowed = { release: () => {} };
    const store = await openStoreInLockedDirectory(directory, borrowed, {
      ...before,
      ...verifier && { restorer: verifier },
    });
    try {
      return await writeNewFilesAndRenameOld(directory, {
        before,
        initial: await rebuild(store, before),
      });
    } finally {
      await store.close();
    }
  } finally {
    lock.release();
  }
}

async function writeNewFilesAndRenameOld(
  directory: Directory,
  { before, initial }: {
    readonly before: NodeIdentity;
    readonly initial: Omit<InitialData, "sequence">;
  },
): Promise<RecoveredCluster> {
  const after = initial.identity;
  checkIdentity(after);
  const names = await directory.list();
  const old = names.filter((name) => segmentFilesIn([name]).length > 0 || isSnapshotFileName(name))
    .sort();
  const { sequence } = segmentFilesIn(names).at(-1)!;
  const snapshot = await writeInitialData(directory, { ...initial, sequence: sequence + 1 });
  const kept: string[] = [];
  for (const name of old) {
    kept.push(`${name}.before-${after.clusterId}`);
    await directory.rename(name, kept.at(-1)!);
  }
  await directory.sync();
  return { before, after, snapshot, kept };
}

function isSnapshotFileName(name: string): boolean {
  return parseSnapshotFileIndex(name) !== null;
}
