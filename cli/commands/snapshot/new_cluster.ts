// Writes a backup as the data directory of one member of a new cluster.

import { createHash } from "node:crypto";
import { leapOfRestore } from "@raftkv/core/kv";
import type { Member, NodeId, SnapshotMeta } from "@raftkv/core/raft";
import { beginNewStore } from "@raftkv/server/backup-files";
import type { Vfs } from "@raftkv/storage";
import { createDataDirectory } from "@raftkv/storage/create";
import type { LoadedState } from "./backup_file.ts";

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
  /** The date, in milliseconds since 1970. */
  readonly dateMs: number;
  /** The file system to write to; the real one if not given. */
  readonly vfs?: Vfs;
}

/** Raises the revision of a backup's state, and writes that as the data directory of one member. */
export async function restoreBackup(
  { machine, last, fingerprint }: LoadedState,
  { directory, id, members, token = "", dateMs, leap = leapOfRestore(machine.revision), ...disk }:
    RestoreOptions,
): Promise<{ readonly clusterId: string; readonly meta: SnapshotMeta }> {
  const clusterId = deriveRestoredClusterId({ fingerprint, members, token, leap });
  const initial = beginNewStore(machine, {
    identity: { clusterId, nodeId: id },
    members,
    last,
    // The members of one cluster must start with the same state, whenever each is restored.
    dateMs: members.length === 1 ? dateMs : 0,
    leap,
  });
  return { clusterId, meta: await createDataDirectory(directory, { ...disk, ...initial }) };
}

/**
 * Returns the new cluster's id. It is the same on all members that restore the same state with the
 * same member list, `--cluster-name` and `--bump-revision`, and different for all other clusters.
 * So members that were restored from a target while it grew do not form a cluster of different states.
 *
 * @param parts The fingerprint of the state, the members, `--cluster-name` and `--bump-revision`.
 * @returns 32 lower-case hex digits
 */
function deriveRestoredClusterId(
  { fingerprint, members, token, leap }: {
    readonly fingerprint: string;
    readonly members: readonly Member[];
    readonly token: string;
    readonly leap: number;
  },
): string {
  const lines = members.map(({ id, url }) => `${id}=${url}`).sort();
  // The first word changes with the state that a restore writes, so that no cluster mixes two of them.
  const text = JSON.stringify(["restored with new ids", leap, fingerprint, token, ...lines]);
  return createHash("sha256").update(text).digest("hex").slice(0, 32);
}
