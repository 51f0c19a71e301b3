// Pages of a list that a client can turn in both directions.

import type { Key } from "@raftkv/core/kv";

/** The place and size of a page. It has at most one of the two bounds. */
export interface Position {
  /** The last name of the previous page. */
  readonly after?: Key | undefined;
  /** The first name of the next page. The list is then read backwards. */
  readonly before?: Key | undefined;
  readonly limit: number;
}

/** The bounds of the neighbours of a page; null where the list ends. */
export interface Neighbours {
  readonly previous: Key | null;
  readonly next: Key | null;
}

/**
 * Takes one page, in ascending order, from entries that begin at its bound. The side that the client
 * comes from counts as having a page.
 */
export async function takePage<Entry extends { readonly key: Key }>(
  found: AsyncIterable<Entry>,
  { after, before, limit }: Position,
): Promise<Neighbours & { readonly entries: readonly Entry[] }> {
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
