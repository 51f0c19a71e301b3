// Adds up the keys of folders, and finds the largest children of one. Both read every key once.

import { memoryBytesOf } from "@raftkv/core/internal";
import type { KvRecord } from "@raftkv/core/kv";
import {
  type Child,
  childOf,
  collapsed,
  innermostOf,
  type Parent,
  rangeBelow,
} from "./children.ts";
import type { Scan } from "./scan.ts";

/** The sums over some keys. */
export interface Sizes {
  count: number;
  /** The size of the values. */
  sizeBytes: number;
  /** The part of the quota that the keys take. */
  memoryBytes: number;
}

/** A key or folder with its sums. */
export interface SizedChild extends Child {
  readonly sizes: Sizes;
}

/** Adds up the keys of a folder. */
export async function measureFolder(scan: Scan, folder: Parent): Promise<Sizes> {
  const sizes = noSizes();
  for await (const page of pagesOf(scan, folder)) for (const record of page) add(sizes, record);
  return sizes;
}

/** Returns the sums of a folder, and the `limit` children that take the most memory, largest first. */
export async function readLargest(
  scan: Scan,
  request: Parent & { readonly limit: number; readonly collapse: boolean },
): Promise<{ readonly total: Sizes; readonly children: readonly SizedChild[] }> {
  const { limit, collapse } = request;
  const { prefix } = collapse ? await innermostOf(scan, request) : request;
  const parent = { ...request, prefix };
  const total = noSizes();
  let candidates: SizedChild[] = [];
  let current: SizedChild | undefined;
  for await (const page of pagesOf(scan, parent)) {
    for (const record of page) {
      if (current?.record !== null || !record.key.startsWith(current.key)) {
        // All candidates are complete here. Dropping the small ones bounds the memory.
        if (candidates.length >= 2 * limit) candidates = largestOf(candidates, limit);
        const child = childOf(record, parent);
        current = { key: child.key, record: child.record, sizes: noSizes() };
        candidates.push(current);
      }
      add(current.sizes, record);
      add(total, record);
    }
  }
  const children: SizedChild[] = [];
  for (const child of largestOf(candidates, limit)) {
    children.push(collapse ? { ...child, ...await collapsed(scan, child, parent) } : child);
  }
  return { total, children };
}

/** The sort is stable, so that children of one size stay in the order of their names. */
function largestOf(children: SizedChild[], limit: number): SizedChild[] {
  return children.sort((a, b) => b.sizes.memoryBytes - a.sizes.memoryBytes).slice(0, limit);
}

function pagesOf(scan: Scan, { prefix, revision }: Parent): AsyncGenerator<readonly KvRecord[]> {
  return scan.pages({ ...rangeBelow(prefix), revision, asViews: true, limit: 1_000 });
}

function noSizes(): Sizes {
  return { count: 0, sizeBytes: 0, memoryBytes: 0 };
}

function add(sizes: Sizes, record: KvRecord): void {
  sizes.count++;
  sizes.sizeBytes += record.value.length;
  sizes.memoryBytes += memoryBytesOf(record);
}
