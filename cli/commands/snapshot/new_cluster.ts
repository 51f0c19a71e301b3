// Gives a restored or recovered cluster its own id, and log indexes and revisions far above those
// of the old cluster.

import { createHash } from "node:crypto";
import {
  configurationOf,
  type LogIndex,
  type Member,
  type NodeId,
  RESTORED_INDEX_MIN,
  type SnapshotMeta,
  type SnapshotPoint,
} from "@raftkv/core/raft";
import { leapOfRestore } from "@raftkv/core/kv";
import { verifiedSlices } from "@raftkv/core/replica";
import type { Vfs } from "@raftkv/storage";
import { createDataDirectory } from "@raftkv/storage/create";
import type { LoadedBackup } from "./backup_file.ts";

/**
 * The number of indexes that the new log skips after the last index of the state. The old cluster
 * may have continued after the state was saved. Session ids are log indexes: without the gap, the
 * new cluster would give the same ids to other clients, and respond to the late retry of an old
 * client with the result of a new one.
 */
const INDEX_LEAP = RESTORED_INDEX_MIN;

/** The options for restoring a backup as the data directory of one member. */
interface RestoreOptions {
  readonly directory: string;
  readonly id: NodeId;
  /** All members of the new cluster. */
  readonly members: readonly Member[];
  /** The value of `--cluster-name`; empty if not given. */
  readonly token?: string;
  /** The value of `--bump-revision`. */
  readonly leap?: number | undefined;
  /** The file system to write to; the real one if not given. */
  readonly vfs?: Vfs;
}

/** Raises the revision of a backup's state, and writes that as the data directory of one member. */
export async function restoreBackup(
  { summary: { digest, header }, machine }: LoadedBackup,
  { directory, id, members, token = "", leap = leapOfRestore(machine.revision), ...disk }:
    RestoreOptions,
): Promise<{ readonly clusterId: string; readonly meta: SnapshotMeta }> {
  const clusterId = deriveRestoredClusterId({ digest, members, token, leap });
  machine.bumpRevision(leap);
  const meta = await createDataDirectory(directory, {
    ...disk,
    identity: { clusterId, nodeId: id },
    point: newClusterSnapshotPoint(header.point, members),
    stateVersion: machine.version,
    slices: verifiedSlices(machine.snapshot(), machine),
  });
  return { clusterId, meta };
}

/** Returns the position before the new cluster's first log entry, with `members` as its voters. */
export function newClusterSnapshotPoint(
  { last }: SnapshotPoint,
  members: readonly Member[],
): SnapshotPoint {
  const index = last.index + INDEX_LEAP as LogIndex;
  return { last: { index, term: last.term }, configuration: configurationOf(members) };
}

/**
 * Returns the new cluster's id. It is the same on all members that restore the same file with the
 * same member list, `--cluster-name` and `--bump-revision`, and different for all other clusters.
 *
 * @param parts The digest of the backup, the members, `--cluster-name` and `--bump-revision`.
 * @returns 32 lower-case hex digits
 */
function deriveRestoredClusterId(
  { digest, members, token, leap }: {
    readonly digest: string;
    readonly members: readonly Member[];
    readonly token: string;
    readonly leap: number;
  },
): string {
  const lines = members.map(({ id, url }) => `${id}=${url}`).sort();
  // Members of one cluster must start with the same state, whichever release restored them.
  const text = JSON.stringify(["restored", leap, digest, token, ...lines]);
  return createHash("sha256").update(text).digest("hex").slice(0, 32);
}
