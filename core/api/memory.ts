/**
 * The JSON in which a node describes the memory of its store.
 *
 * @module
 */

import type { TypeOf } from "./shape.ts";

/** The memory of a store, and its limit. */
export interface MemoryJson extends TypeOf<"Memory"> {
  /** The memory of everything that the store keeps. */
  readonly usedBytes: number;
  /** The part of it that compaction can free. */
  readonly historyBytes: number;
  /** The part of it that leases take; nodes of earlier releases leave it out. */
  readonly leaseBytes?: number;
  /** The smallest quota of the members, without learners that wait for a larger one. */
  readonly quotaBytes: number;
  /** `high` from 80% of the quota without the history; `full` while the store refuses to grow. */
  readonly level: "ok" | "high" | "full";
}

/** Describes the memory of a store for an operator, with advice if it is high. */
export function describeMemory(
  { usedBytes, quotaBytes, level }: Omit<MemoryJson, "historyBytes">,
): string {
  const [used, quota] = [usedBytes, quotaBytes].map((bytes) =>
    Number((bytes / 2 ** 20).toFixed(1))
  );
  const size = `${used} MiB of its memory quota of ${quota} MiB`;
  if (level === "ok") return `store uses ${size}`;
  const state = level === "full" ? "full" : "nearly full";
  return `store is ${state}, at ${size}: delete keys, revoke leases or raise --quota-bytes`;
}
