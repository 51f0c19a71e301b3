// The JSON of the keys and folders in a list.

import { estimateLiveKeyMemoryBytes, type KvRecord } from "@raftkv/core/kv";
import { keyOnlyItemJson, keyToJsonString } from "../../json/kv_json.ts";
import type { Child } from "./children.ts";
import type { AdjacentPageBounds } from "./paging.ts";
import { previewOf } from "./preview.ts";
import type { Scan } from "./scan.ts";
import type { Sizes } from "./sizes.ts";

/** A key or folder in a listing, with its number of keys and perhaps its sizes. */
export interface ListedChild extends Child {
  readonly sizes: Pick<Sizes, "count"> | Sizes;
}

/** How the keys of a listing are written: at which revision, and whether with details. */
interface ItemJsonOptions {
  readonly revision: number;
  readonly details: boolean;
  /** Returns the offset of a search match in a value, or -1. The preview shows that place. */
  readonly indexIn?: ((value: Uint8Array) => number) | undefined;
}

/** Returns the JSON member `folders` of a listing. */
export function foldersField(children: readonly ListedChild[]): string {
  const folders = children.filter(({ record }) => record === null).map(({ key, sizes }) =>
    `{"prefix":${keyToJsonString(key)},${JSON.stringify(sizes).slice(1)}`
  );
  return `"folders":[${folders}]`;
}

/**
 * Returns the JSON members `items` and `revision` of a listing, and `earliestMs` if details are
 * requested and a revision has a time.
 */
export async function itemsJsonFields(
  scan: Scan,
  children: readonly Child[],
  options: ItemJsonOptions,
): Promise<string> {
  const { revision, details } = options;
  const items: string[] = [];
  for (const { record } of children) {
    if (record === null) continue;
    items.push(details ? await detailedItemJson(scan, record, options) : keyOnlyItemJson(record));
  }
  const { earliestMs } = scan.view.times;
  const earliest = details && earliestMs !== Infinity ? `,"earliestMs":${earliestMs}` : "";
  return `"items":[${items}],"revision":${revision}${earliest}`;
}

/** Returns the JSON members for paging: `next`, and `previous` if there is an earlier page. */
export function pagingFields({ previous, next }: AdjacentPageBounds): string {
  const back = previous === null ? "" : `,"previous":${keyToJsonString(previous)}`;
  return `"next":${next === null ? null : keyToJsonString(next)}${back}`;
}

async function detailedItemJson(
  scan: Scan,
  { key }: KvRecord,
  { revision, indexIn }: ItemJsonOptions,
): Promise<string> {
  const record = (await scan.get(key, { revision }))!;
  const details = JSON.stringify({
    preview: previewOf(record, indexIn),
    sizeBytes: record.value.length,
    memoryBytes: estimateLiveKeyMemoryBytes(record),
    timeMs: scan.view.times.timeOf(record.modRevision),
  });
  return `${keyOnlyItemJson(record).slice(0, -1)},${details.slice(1)}`;
}
