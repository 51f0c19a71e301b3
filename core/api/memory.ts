/**
 * The JSON in which a node describes the memory of its store.
 *
 * @module
 */

import type { TypeOf } from "./shape.ts";

/** How much memory a store uses, and its memory quota. */
export interface MemoryJson extends TypeOf<"Memory"> {
  /** The memory that the store uses for keys, history, cached replies, leases, roles and tokens. */
  readonly usedBytes: number;
  /** The part of `usedBytes` that is history, which compaction can free. */
  readonly historyBytes: number;
  /** The part of `usedBytes` that leases use. */
  readonly leaseBytes: number;
  /** The quota in effect: the smallest of any member, ignoring learners that need a larger one. */
  readonly quotaBytes: number;
  /** `high` once usage without history reaches 80% of the quota; `full` if growth is refused. */
  readonly level: "ok" | "high" | "full";
}

/** Formats a store's memory use for an operator, with advice if the store is full or nearly full. */
export function describeMemory(
  { usedBytes, quotaBytes, level }: Pick<MemoryJson, "usedBytes" | "quotaBytes" | "level">,
): string {
  const [used, quota] = [usedBytes, quotaBytes].map((bytes) =>
    Number((bytes / 2 ** 20).toFixed(1))
  );
  const size = `${used} MiB of its memory quota of ${quota} MiB`;
  if (level === "ok") return `store uses ${size}`;
  const state = level === "full" ? "full" : "nearly full";
  return `store is ${state}, at ${size}: delete keys, revoke leases or raise --quota-bytes`;
}
