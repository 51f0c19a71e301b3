// Adds up the keys of folders, and finds the largest children of one. Both read every key once.

import { memoryBytesOf } from "@raftkv/core/internal";
import type { KvRecord } from "@raftkv/core/kv";
import {
  type Child,
  childOf,
  collapseSingleChildFolders,
  deepestCommonFolder,
  type Parent,
  rangeOfPrefix,
} from "./children.ts";
import type { Scan } from "./scan.ts";

/** The number and the total sizes of a set of keys. */
export interface Sizes {
  count: number;
  /** The total size of the values. */
  sizeBytes: number;
  /** The memory that the keys count for in the store's quota. */
  memoryBytes: number;
}

/** A key or folder with its total sizes. */
export interface SizedChild extends Child {
  readonly sizes: Sizes;
}

/** Returns the number and the total sizes of all keys in a folder. */
export async function measureFolder(scan: Scan, folder: Parent): Promise<Sizes> {
  const sizes = noSizes();
  for await (const page of pagesOf(scan, folder)) for (const record of page) add(sizes, record);
  return sizes;
}

/**
 * Returns the total sizes of a folder, and the `limit` children that take the most memory, largest
 * first.
 */
export async function readLargest(
  scan: Scan,
  request: Parent & { readonly limit: number; readonly collapse: boolean },
): Promise<{ readonly total: Sizes; readonly children: readonly SizedChild[] }> {
  const { limit, collapse } = request;
  const { prefix } = collapse ? await deepestCommonFolder(scan, request) : request;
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
    children.push(
      collapse ? { ...child, ...await collapseSingleChildFolders(scan, child, parent) } : child,
    );
  }
  return { total, children };
}

/**
 * Returns the `limit` children that take the most memory. The sort is stable, so children of equal
 * size stay in the order of their names.
 */
function largestOf(children: SizedChild[], limit: number): SizedChild[] {
  return children.sort((a, b) => b.sizes.memoryBytes - a.sizes.memoryBytes).slice(0, limit);
}

function pagesOf(scan: Scan, { prefix, revision }: Parent): AsyncGenerator<readonly KvRecord[]> {
  return scan.pages({ ...rangeOfPrefix(prefix), revision, asViews: true, limit: 1_000 });
}

function noSizes(): Sizes {
  return { count: 0, sizeBytes: 0, memoryBytes: 0 };
}

function add(sizes: Sizes, record: KvRecord): void {
  sizes.count++;
  sizes.sizeBytes += record.value.length;
  sizes.memoryBytes += memoryBytesOf(record);
}
