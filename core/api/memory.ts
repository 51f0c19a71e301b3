/**
 * The JSON in which a node describes the memory of its store.
 *
 * @module
 */

import type { TypeOf } from "./shape.ts";

/** The memory of a store, and its limit. */
export interface MemoryJson extends TypeOf<"Memory"> {}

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
  return `store is ${state}, at ${size}: delete keys or raise --quota-bytes`;
}
