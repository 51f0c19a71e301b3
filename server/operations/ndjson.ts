// Ranges as newline-delimited JSON. The node reads the next slice of the range when the client has
// taken the last one, from a view that does not change. However large the range is, one slice is in
// memory, and other requests are served between two slices.

import type { Key, KvReader, RangePage, RangeRequest } from "@raftkv/core/kv";
import { startText } from "../json/chunked_text.ts";
import { itemJson } from "../json/kv_json.ts";
import { STEP_WORK, type Steps } from "../steps.ts";

/** A range at a revision, to be read in slices. */
export interface RangeView {
  /** The view, which does not change. */
  readonly view: KvReader;
  readonly range: RangeRequest & { readonly revision: number };
}

/** Yields a line for each record, then one with the count and the revision. A slice may be empty. */
export function* ndjsonOf({ view, range }: RangeView): Generator<Uint8Array> {
  const encoder = new TextEncoder();
  const { keysOnly = false, revision } = range;
  let after: Key | null | undefined = range.after;
  let count = 0;
  while (after !== null && count < range.limit) {
    const page: RangePage = view.range({
      ...range,
      ...(after === undefined ? {} : { after }),
      asViews: true,
      limit: Math.min(SLICE_ITEMS, range.limit - count),
      bytesMax: SLICE_BYTES,
    });
    let text = "";
    for (const record of page.records) {
      let line = itemJson(record, { keysOnly });
      for (; typeof line !== "string"; line = startText(line)) yield new Uint8Array();
      text += `${line}\n`;
    }
    count += page.records.length;
    after = page.next;
    yield encoder.encode(text);
  }
  yield encoder.encode(`{"count":${count},"more":${after !== null},"revision":${revision}}\n`);
}

/** Counts the keys of a range at a past revision, in steps. */
export function* countAt({ view, range }: RangeView): Steps<number> {
  let count = 0;
  for (let after: Key | null | undefined = range.after; after !== null;) {
    const page = view.range({
      ...range,
      ...(after === undefined ? {} : { after }),
      keysOnly: true,
      limit: SLICE_ITEMS,
      bytesMax: SLICE_BYTES,
    });
    count += page.records.length;
    after = page.next;
    yield STEP_WORK;
  }
  return count;
}

const SLICE_ITEMS = 500;
const SLICE_BYTES = 131_072;
