// Locks and elections, from the keys that their clients write.

import type { KeyJson } from "@raftkv/core/api";

/** The prefixes below which each lock and each election has a folder. */
export const LOCK_AND_ELECTION_PREFIXES: readonly string[] = ["raftkv/locks/", "raftkv/elections/"];

/** A lock or an election, with its current holder and the number of clients that wait for it. */
export interface LockOrElection {
  readonly kind: "lock" | "election";
  readonly name: string;
  /** The key of the holder, which is the oldest key. Its `createRevision` is the fencing token. */
  readonly holder: KeyJson;
  /** The number of clients that wait behind the holder, each with one key. */
  readonly waiting: number;
}

/**
 * Groups the keys under `LOCK_AND_ELECTION_PREFIXES` by lock or election. Keys that are not in a subfolder are
 * ignored.
 */
export function locksAndElectionsOf(keys: readonly KeyJson[]): LockOrElection[] {
  const folders = Map.groupBy(keys, ({ key }) => /^raftkv\/(\w+\/[^/]*)\//.exec(key)?.[1]);
  return [...folders].flatMap(([folder, queue]) => {
    if (folder === undefined) return [];
    const [kinds, name] = folder.split("/");
    return {
      kind: kinds === "locks" ? "lock" : "election",
      name: uriDecodeOrKeep(name!),
      holder: queue.reduce((first, each) =>
        each.createRevision < first.createRevision ? each : first
      ),
      waiting: queue.length - 1,
    };
  });
}

function uriDecodeOrKeep(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}
