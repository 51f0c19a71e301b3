// Adds up the keys of folders, and finds the largest children of one. Both read every key once.

import { estimateLiveKeyMemoryBytes, type KvRecord } from "@raftkv/core/kv";
import {
  type Child,
  childContaining,
  collapseSingleChildFolders,
  deepestFolderWithAllKeys,
  type ParentFolder,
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
interface SizedChild extends Child {
  readonly sizes: Sizes;
}

/** Returns the number and the total sizes of all keys in a folder. */
export async function measureFolder(scan: Scan, folder: ParentFolder): Promise<Sizes> {
  const sizes = zeroSizes();
  for await (const page of folderRecordPages(scan, folder)) {
    for (const record of page) addRecordToSizes(sizes, record);
  }
  return sizes;
}

/**
 * Returns the total sizes of a folder, and the `limit` children that take the most memory, largest
 * first.
 */
export async function readLargestChildren(
  scan: Scan,
  request: ParentFolder & { readonly limit: number; readonly collapse: boolean },
): Promise<{ readonly total: Sizes; readonly children: readonly SizedChild[] }> {
  const { limit, collapse } = request;
  const { prefix } = collapse ? await deepestFolderWithAllKeys(scan, request) : request;
  const parent = { ...request, prefix };
  const total = zeroSizes();
  let candidates: SizedChild[] = [];
  let current: SizedChild | undefined;
  for await (const page of folderRecordPages(scan, parent)) {
    for (const record of page) {
      if (current?.record !== null || !record.key.startsWith(current.key)) {
        // All candidates are complete here. Dropping the small ones bounds the memory.
        if (candidates.length >= 2 * limit) candidates = largestByMemory(candidates, limit);
        // A value would keep its whole page in memory.
        const child = childContaining({ ...record, value: NO_VALUE }, parent);
        current = { key: child.key, record: child.record, sizes: zeroSizes() };
        candidates.push(current);
      }
      addRecordToSizes(current.sizes, record);
      addRecordToSizes(total, record);
    }
  }
  const children: SizedChild[] = [];
  for (const child of largestByMemory(candidates, limit)) {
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
function largestByMemory(children: SizedChild[], limit: number): SizedChild[] {
  return children.sort((a, b) => b.sizes.memoryBytes - a.sizes.memoryBytes).slice(0, limit);
}

function folderRecordPages(
  scan: Scan,
  { prefix, revision }: ParentFolder,
): AsyncGenerator<readonly KvRecord[]> {
  return scan.pages({ ...rangeOfPrefix(prefix), revision, limit: 1_000 });
}

const NO_VALUE = new Uint8Array(0);

function zeroSizes(): Sizes {
  return { count: 0, sizeBytes: 0, memoryBytes: 0 };
}

function addRecordToSizes(sizes: Sizes, record: KvRecord): void {
  sizes.count++;
  sizes.sizeBytes += record.value.length;
  sizes.memoryBytes += estimateLiveKeyMemoryBytes(record);
}
