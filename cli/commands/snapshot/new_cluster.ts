/**
 * Gives a cluster that starts with the state of another one its own id, log indexes and revisions.
 *
 * @module
 */

import {
  configurationOf,
  type LogIndex,
  type Member,
  RESTORED_INDEX_MIN,
  type SnapshotPoint,
} from "@raftkv/core/raft";

/**
 * The distance between the last index of the state and the first index of the new log. The old
 * cluster may have continued after the state was saved. Session ids are log indexes: without the
 * distance, the new cluster would give the same ids to other clients, and answer the late retry of
 * an old client with the result of a new one.
 */
const INDEX_LEAP = RESTORED_INDEX_MIN;

/**
 * The same distance for revisions. Without it, a watch that had reached a later revision of the old
 * cluster would skip new writes, and a condition on a revision could hold for a different write.
 */
export const REVISION_LEAP = 1_000_000_000;

/** Returns the position before the new cluster's first log entry, with `members` as its voters. */
export function newPoint({ last }: SnapshotPoint, members: readonly Member[]): SnapshotPoint {
  const index = last.index + INDEX_LEAP as LogIndex;
  return { last: { index, term: last.term }, configuration: configurationOf(members) };
}

/**
 * Returns the new cluster's id. It is the same on all members that restore the same file with the
 * same member list and token, and different for all other clusters.
 *
 * @param parts The digest of the backup, the members, `--cluster-name` and `--bump-revision`.
 * @returns 32 lower-case hex digits
 */
export async function newClusterId(
  { digest, members, token, leap = REVISION_LEAP }: {
    readonly digest: string;
    readonly members: readonly Member[];
    readonly token: string;
    readonly leap?: number;
  },
): Promise<string> {
  const lines = members.map(({ id, url }) => `${id}=${url}`).sort();
  // Members of one cluster must start with the same state, whichever release restored them.
  const text = JSON.stringify(["restored", leap, digest, token, ...lines]);
  const hash = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text));
  return new Uint8Array(hash, 0, 16).toHex();
}
