// Locks and elections, from the keys that their clients write.

import type { KeyJson } from "@raftkv/core/api";

/** The prefixes below which each lock and each election has a folder. */
export const QUEUE_PREFIXES: readonly string[] = ["raftkv/locks/", "raftkv/elections/"];

/** A lock or an election. */
export interface Queue {
  readonly kind: "lock" | "election";
  readonly name: string;
  /** The oldest key. Its `createRevision` is the fencing token. */
  readonly holder: KeyJson;
  /** The number of other keys. */
  readonly waiting: number;
}

/** Groups keys below the prefixes into queues. Keys of another form are left out. */
export function queuesOf(keys: readonly KeyJson[]): Queue[] {
  const folders = Map.groupBy(keys, ({ key }) => /^raftkv\/(\w+\/[^/]*)\//.exec(key)?.[1]);
  return [...folders].flatMap(([folder, queue]) => {
    if (folder === undefined) return [];
    const [kinds, name] = folder.split("/");
    return {
      kind: kinds === "locks" ? "lock" : "election",
      name: decoded(name!),
      holder: queue.reduce((first, each) =>
        each.createRevision < first.createRevision ? each : first
      ),
      waiting: queue.length - 1,
    };
  });
}

function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}
