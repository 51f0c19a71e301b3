// Removes the log of a node that was started with a wrong member list, so that the operator can
// correct the list.

import type { Storage } from "@raftkv/core";
import { decodeConfiguration, DecodeError } from "@raftkv/core/codec";
import { clusterVersionSetBy } from "@raftkv/core/machine";
import { decodeCommand, isLeaderCommand } from "@raftkv/core/kv";
import { type Entry, isCorrupt, type StoredEntry } from "@raftkv/core/raft";
import { denoVfs } from "../vfs/deno_vfs.ts";
import type { NodeIdentity } from "../identity.ts";
import { INCARNATION_FILE_NAME } from "../directory/incarnation.ts";
import { openStoreInLockedDirectory } from "../open_store.ts";
import { segmentFilesIn } from "../wal/segment_files.ts";
import { lockDirectory, openExistingDirectory, type Vfs } from "../vfs/vfs.ts";

/**
 * Removes the log if it shows no trace of another node or of a client's write. Returns whether it
 * did; the next start then begins a new node.
 *
 * @param identity The cluster and node that own the directory.
 * @throws {DirectoryInUseError} if another process has it open
 * @throws as `openStore` does
 */
export async function clearUnusedLog(
  path: string,
  { vfs = denoVfs, ...identity }: NodeIdentity & { readonly vfs?: Vfs },
): Promise<boolean> {
  const directory = await openExistingDirectory(vfs, path);
  const lock = await lockDirectory(directory);
  try {
    const store = await openStoreInLockedDirectory(directory, { release: () => {} }, identity);
    const isUnused = holdsOnlyBootstrapEntries(store, identity);
    await store.close();
    const names = await directory.list();
    if (!isUnused) return false;
    // Remove the incarnation first, in case of a crash in between: a directory with an incarnation
    // but no log is refused, while one with a log but no incarnation opens.
    if (names.includes(INCARNATION_FILE_NAME)) {
      await directory.remove(INCARNATION_FILE_NAME);
      await directory.sync();
    }
    for (const { name } of segmentFilesIn(names)) await directory.remove(name);
    await directory.sync();
    return true;
  } finally {
    lock.release();
  }
}

/**
 * Whether the log holds only entries that a lone node writes by itself after it has elected itself:
 * no client writes, no other members, and no vote for another node.
 */
function holdsOnlyBootstrapEntries(
  { recovered: { hardState, snapshot, base, older, entries }, stateVersion = 1 }: Storage,
  { nodeId }: NodeIdentity,
): boolean {
  const { votedFor } = hardState;
  // Leaders write such commands only to segments that are marked with a state version. In any other,
  // the same bytes could be a client's command.
  const isLeaderMaintenance = (entry: Entry) =>
    stateVersion > 1 && (holdsLeaderMaintenanceCommand(entry) || clusterVersionSetBy(entry) > 0);
  const isOwn = (entry: StoredEntry) =>
    !isCorrupt(entry) && (entry.kind === "noop" || isLeaderMaintenance(entry) ||
      (entry.kind === "configuration" &&
        decodeConfiguration(entry.payload).members.every(({ id }) => id === nodeId)));
  return snapshot === null && base.index === 0 && (votedFor === null || votedFor === nodeId) &&
    older === undefined && entries.every(isOwn);
}

/**
 * Whether the entry holds a command that leaders propose on their own, such as for the cluster
 * version or the quota.
 */
function holdsLeaderMaintenanceCommand({ kind, payload }: Entry): boolean {
  try {
    return kind === "command" && isLeaderCommand(decodeCommand(payload));
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}
