// Chooses the size of a list's pages if the program has not. Large pages save round trips, but may
// miss the timeout on a slow link.

import type { Kv, ListPage } from "../kv.ts";
import { nullOnErrorCode } from "../kv_error.ts";
import { PAGE_SIZE_MAX } from "../options.ts";
import { TIMEOUT_MS_DEFAULT, timeoutMsOf } from "../request_options.ts";
import { rawValueOf } from "../wire/raw_json.ts";
import type { LifecycleContext } from "./lifecycle.ts";

/** The number of entries in a page if the request sets no limit. */
const PAGE_SIZE_DEFAULT = 100;
/**
 * The largest possible page in stored bytes; its JSON may be larger. A node ends a page with the
 * entry that brings it to 1 MiB, and that entry may itself have 1 MiB.
 */
const PAGE_BYTES_MAX = 2 * 2 ** 20;
/**
 * The size in bytes up to which pages grow. Larger ones save little, and take long if the link
 * turns slow.
 */
const GROWN_PAGE_BYTES_MAX = 262_144;
/** The estimated overhead of an entry in a page's JSON, apart from its key and value. */
const ENTRY_BYTES_MIN = 64;

/**
 * What a list needs to size its pages: the client's clock, its request timeout, and when it last
 * received part of a large response.
 */
export type PageSizingContext = Pick<LifecycleContext, "timers" | "timeoutMs" | "connections">;

/**
 * Returns a function that reads the pages of one list, and adapts their size to the link. It
 * enlarges pages only if the largest possible page would arrive within half the timeout at the
 * speed of the last page, since the next values may have any size. It at most doubles the number of
 * entries each time, because a throttled link lets its first bytes pass at full speed.
 */
export function adaptivePageReader(
  listPage: Kv["listPage"],
  client: PageSizingContext,
): Kv["listPage"] {
  let limit = PAGE_SIZE_DEFAULT;
  let limitMax = PAGE_SIZE_MAX;
  return async (options = {}) => {
    const allowedMs = timeoutMsOf(options, client.timeoutMs);
    // Nodes and proxies have time limits of their own, however long the program waits.
    const timeoutMs = Math.min(allowedMs, TIMEOUT_MS_DEFAULT);
    const startMs = client.timers.nowMs();
    let page = limit > PAGE_SIZE_DEFAULT
      ? await nullOnErrorCode("timeout", listPage({ ...options, limit, timeoutMs }))
      : undefined;
    if (page === null) {
      limitMax = PAGE_SIZE_DEFAULT;
      // The large page is still arriving, and the small one waits behind it. So extend the timeout
      // in proportion to the large page's size.
      if (client.connections.lastPartMs > startMs) {
        options = { ...options, timeoutMs: allowedMs * limit / PAGE_SIZE_DEFAULT };
      }
    }
    page ??= await listPage(options);
    const bytes = bytesOf(page);
    const grown = Math.floor(page.items.length * Math.min(2, GROWN_PAGE_BYTES_MAX / bytes));
    const msPerByte = (client.timers.nowMs() - startMs) / bytes;
    const isFast = msPerByte * PAGE_BYTES_MAX <= timeoutMs / 2;
    limit = isFast ? Math.min(grown, limitMax) : PAGE_SIZE_DEFAULT;
    return page;
  };
}

function bytesOf({ items }: ListPage): number {
  let bytes = 0;
  for (const item of items) {
    bytes += ENTRY_BYTES_MIN + item.key.length + rawValueOf(item).json.length;
  }
  return bytes;
}
