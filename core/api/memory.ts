// The words for the memory use of a store.

import type { MemoryJson } from "./json.ts";

/**
 * Formats a store's memory use for an operator, with advice if the store is full or nearly full.
 *
 * @param setting The name of the quota's setting.
 */
export function describeMemory(
  { usedBytes, quotaBytes, level }: Pick<MemoryJson, "usedBytes" | "quotaBytes" | "level">,
  setting = "--quota-bytes",
): string {
  const [used, quota] = [usedBytes, quotaBytes].map((bytes) =>
    Number((bytes / 2 ** 20).toFixed(1))
  );
  const size = `${used} MiB of its memory quota of ${quota} MiB`;
  if (level === "ok") return `store uses ${size}`;
  const state = level === "full" ? "full" : "nearly full";
  return `store is ${state}, at ${size}: delete keys, revoke leases or raise ${setting}`;
}
