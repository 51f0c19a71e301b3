// All keys and records of a node.

import type { KeyValueJson } from "@raftkv/client";
import type { ServedNode } from "../support/harness/processes/served_node.ts";

/** Options for reading. */
export interface ContentsOptions {
  readonly consistency: "linearizable" | "stale";
  readonly prefix?: string;
}

/** Returns all keys with a prefix and their records, as one node returns them. */
export async function contentsOf(
  { client }: ServedNode,
  options: ContentsOptions,
): Promise<ReadonlyMap<string, KeyValueJson>> {
  const found = new Map<string, KeyValueJson>();
  for await (const item of client.list({ ...options, pageSize: 1_000 })) found.set(item.key, item);
  return found;
}
