// Finds keys by a part of their name or value.

import { type Child, rangeOfPrefix } from "./children.ts";
import { type SearchCriteria, SearchMatcher } from "./matcher.ts";
import type { PageBounds } from "./paging.ts";
import type { Scan } from "./scan.ts";

/** A search, with the position from which to list its matches. */
interface SearchRequest extends SearchCriteria, PageBounds {
  readonly revision: number;
}

/**
 * Yields the keys that match a search, without their values: forwards from `after`, or backwards
 * from `before`.
 */
export async function* findMatchingKeys(scan: Scan, request: SearchRequest): AsyncGenerator<Child> {
  const { prefix, values, revision, after, before } = request;
  const matcher = new SearchMatcher(request);
  const bound = before ?? after;
  const pages = scan.pages({
    ...rangeOfPrefix(prefix),
    ...bound === undefined ? {} : { after: bound },
    descending: before !== undefined,
    revision,
    keysOnly: !values,
    limit: 1_000,
  });
  for await (const page of pages) {
    for (const record of page) {
      const matches = matcher.matchesStored(record) ||
        (matcher.mayMatchDisplayed(record) && await matcher.matchesDisplayed(record, scan));
      if (matches) yield { key: record.key, record: { ...record, value: new Uint8Array() } };
    }
  }
}
