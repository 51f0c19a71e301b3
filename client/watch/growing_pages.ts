// Chooses the size of a list's pages if the program has not. Large pages save round trips, but may
// miss the timeout on a slow link.

import type { Connections } from "../connection/connections.ts";
import type { Kv, ListPage } from "../kv.ts";
import { orNull } from "../kv_error.ts";
import { PAGE_SIZE_MAX } from "../options.ts";
import { TIMEOUT_MS_DEFAULT, timeoutMsOf } from "../request_options.ts";
import type { Timers } from "../time/timers.ts";
import { rawOf } from "../wire/raw_json.ts";

/** The entries in a page whose size the node chooses. */
const PAGE_SIZE_DEFAULT = 100;
/** A node ends a page with the entry that brings it to 1 MiB, and that entry may be as large. */
const PAGE_BYTES_MAX = 2 * 2 ** 20;
/** The size up to which pages grow. Larger ones save little, and take long if the link turns slow. */
const GROWN_BYTES_MAX = 262_144;
/** The least length of an entry's JSON, without its key and value. */
const ENTRY_BYTES_MIN = 64;

/** The clock of a client, the time limit of its requests, and the progress of its responses. */
export interface PageTiming {
  readonly timers: Timers;
  readonly timeoutMs: number;
  readonly connections: Pick<Connections, "lastPartMs">;
}

/**
 * Returns a function that reads the pages of one list. It enlarges a page only if the largest one
 * would take half the timeout at the speed of the last page: the next values may have any size.
 * It only doubles the entries, because a throttled link lets its first bytes pass at full speed.
 */
export function growingPages(listPage: Kv["listPage"], client: PageTiming): Kv["listPage"] {
  let limit = PAGE_SIZE_DEFAULT;
  let limitMax = PAGE_SIZE_MAX;
  return async (options = {}) => {
    const allowedMs = timeoutMsOf(options, client.timeoutMs);
    // Nodes and proxies have time limits of their own, however long the program waits.
    const timeoutMs = Math.min(allowedMs, TIMEOUT_MS_DEFAULT);
    const startMs = client.timers.nowMs();
    let page = limit > PAGE_SIZE_DEFAULT
      ? await orNull("timeout", listPage({ ...options, limit, timeoutMs }))
      : undefined;
    if (page === null) {
      limitMax = PAGE_SIZE_DEFAULT;
      // The small page waits behind the rest of the large one, so it gets the time of as many pages.
      if (client.connections.lastPartMs > startMs) {
        options = { ...options, timeoutMs: allowedMs * limit / PAGE_SIZE_DEFAULT };
      }
    }
    page ??= await listPage(options);
    const bytes = bytesOf(page);
    const grown = Math.floor(page.items.length * Math.min(2, GROWN_BYTES_MAX / bytes));
    const msPerByte = (client.timers.nowMs() - startMs) / bytes;
    const isFast = msPerByte * PAGE_BYTES_MAX <= timeoutMs / 2;
    limit = isFast ? Math.min(grown, limitMax) : PAGE_SIZE_DEFAULT;
    return page;
  };
}

function bytesOf({ items }: ListPage): number {
  let bytes = 0;
  for (const item of items) bytes += ENTRY_BYTES_MIN + item.key.length + rawOf(item).json.length;
  return bytes;
}
