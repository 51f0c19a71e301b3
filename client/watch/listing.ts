// Reads lists in pages, all at one revision.

import type { Kv } from "../kv.ts";
import { checkOptionNames } from "../option_names.ts";
import { LIST_OPTIONS, type ListOptions, PAGE_SIZE_MAX, type ReadOptions } from "../options.ts";
import { selectionFields } from "../txn/selection.ts";
import type { StoredEntry } from "../txn/txn_operation.ts";
import { adaptivePageReader, type PageSizingContext } from "./growing_pages.ts";
import type { WatchOptions } from "./watch_event.ts";
import type { EntriesAtRevision } from "./watcher.ts";

/** Iterates over the entries of a range, page by page, up to `maxItems`. */
export async function* iterateRangeEntries<T>(
  { listPage, timing }: { readonly listPage: Kv["listPage"]; readonly timing: PageSizingContext },
  options: ListOptions,
): AsyncGenerator<StoredEntry<T>, void, undefined> {
  checkOptionNames(options, LIST_OPTIONS);
  const { maxItems = Infinity, ...page } = options;
  const { pageSize } = page;
  if (maxItems === null || Number.isNaN(Number(maxItems))) {
    throw new RangeError(`Cannot list: maxItems is ${maxItems}`);
  }
  const growingPage = adaptivePageReader(listPage, timing);
  let left = maxItems;
  let position: { readonly cursor?: string } = {};
  while (left > 0) {
    const most = Math.min(left, pageSize ?? (left === Infinity ? Infinity : PAGE_SIZE_MAX));
    const { items, cursor } = most === Infinity
      ? await growingPage({ ...page, ...position })
      : await listPage({ ...page, ...position, limit: most });
    // `yield*` would take twice as long for an array.
    for (const item of items) yield item as StoredEntry<T>;
    if (cursor === null) return;
    left -= items.length;
    position = { cursor };
  }
}

/** Returns all entries of a selection, or of the one key of a watch, at one revision. */
export async function listAllAtOneRevision(
  listPage: Kv["listPage"],
  watched: WatchOptions,
  options: ReadOptions = {},
): Promise<EntriesAtRevision> {
  const { key, signal } = watched;
  // Select a single key as a range: no other key sorts between it and the same key plus a zero byte.
  const range = key === undefined ? selectionFields(watched) : { start: key, end: `${key}\0` };
  const page = { ...options, ...signal && { signal }, ...range, limit: PAGE_SIZE_MAX };
  const entries: StoredEntry[] = [];
  let { revision, items, cursor } = await listPage(page);
  entries.push(...items);
  while (cursor !== null) {
    ({ items, cursor } = await listPage({ ...page, cursor }));
    entries.push(...items);
  }
  return { revision, entries };
}
