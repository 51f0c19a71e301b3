// Pages of a list that a client can turn in both directions.

import type { Key } from "@raftkv/core/kv";

/** The place and size of a page. It has at most one of the two bounds. */
export interface PageBounds {
  /** The last key or folder of the previous page. */
  readonly after?: Key | undefined;
  /** The first key or folder of the next page. The list is then read backwards. */
  readonly before?: Key | undefined;
  readonly limit: number;
}

/** The bounds with which to request the previous and the next page; null where the list ends. */
export interface AdjacentPageBounds {
  readonly previous: Key | null;
  readonly next: Key | null;
}

/**
 * Collects one page from entries that begin at the position's bound, and returns it in ascending
 * order. It assumes that there is a further page in the direction from which the client came.
 */
export async function takePage<Entry extends { readonly key: Key }>(
  found: AsyncIterable<Entry>,
  { after, before, limit }: PageBounds,
): Promise<AdjacentPageBounds & { readonly entries: readonly Entry[] }> {
  const entries: Entry[] = [];
  let hasMore = false;
  for await (const entry of found) {
    hasMore = entries.length === limit;
    if (hasMore) break;
    entries.push(entry);
  }
  const isBackwards = before !== undefined;
  if (isBackwards) entries.reverse();
  const hasPrevious = isBackwards ? hasMore : after !== undefined;
  const hasNext = isBackwards || hasMore;
  return {
    entries,
    previous: hasPrevious ? entries[0]?.key ?? null : null,
    next: hasNext ? entries.at(-1)?.key ?? null : null,
  };
}
