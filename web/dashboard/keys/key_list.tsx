// The content of a folder by name or by size, or the result of a search.

import type { ComponentChildren, JSX } from "preact";
import { useRef } from "preact/hooks";
import type { FolderAnswer } from "@raftkv/core/api";
import { readStale, readStaleWithScanTimeout } from "../api/store.ts";
import { countWithNoun, formatByteSize } from "../format.ts";
import { useSession } from "../session.ts";
import { QueryResultView } from "../ui/loaded.tsx";
import { Pager } from "../ui/pager.tsx";
import { type Query, useQuery, useStoreQuery } from "../ui/use_query.ts";
import { KeyTable } from "./key_table.tsx";

/**
 * Limits the load of refreshing folder sizes: the pause between two scans is the number of keys
 * divided by this, rounded down to whole polls.
 */
const SCANNED_KEYS_PER_POLL_MAX = 20_000;

/**
 * Lists the open folder by name. The sizes of its subfolders are loaded separately, since that is
 * slower.
 */
export function FolderList(): JSX.Element {
  const { prefix, after, before, revision, delimiter } = useSession().route;
  const fields = {
    prefix,
    startAfter: after,
    endBefore: before,
    revision,
    delimiter,
    collapse: true,
  };
  // Counting keys at an old revision may scan all of them, so it gets the longer timeout.
  const load = () =>
    (revision === undefined ? readStale : readStaleWithScanTimeout)("folder", {
      ...fields,
      details: true,
    });
  const query = useStoreQuery(load, { key: [fields], revision });
  const keys = query.value?.folders.reduce((sum, { count }) => sum + count, 0) ?? 0;
  const measure = async () =>
    keys > 0 ? await readStaleWithScanTimeout("folder", { ...fields, sizes: true }) : null;
  const measured = useThrottledScanQuery(measure, { key: [fields, keys > 0], keys }).value?.folders;
  const withSizes = ({ folders }: FolderAnswer) =>
    folders.map((folder) => ({
      ...measured?.find(({ prefix }) => prefix === folder.prefix),
      ...folder,
    }));
  return (
    <QueryResultView query={query}>
      {(page) => (
        <>
          <TotalKeyCountNote count={page.count} />
          <KeyTable {...page} folders={withSizes(page)} />
          <Pager previous={page.previous} next={page.next} />
        </>
      )}
    </QueryResultView>
  );
}

/** Lists the largest keys and subfolders of the open folder. */
export function LargestList(): JSX.Element {
  const { prefix, revision, delimiter } = useSession().route;
  const count = () => readStale("range", { prefix, countOnly: true });
  const { value: present } = useStoreQuery(count, { key: [prefix] });
  const keys = present && "count" in present ? present.count : Infinity;
  const load = () =>
    readStaleWithScanTimeout("sizes", { prefix, revision, delimiter, collapse: true });
  return (
    <QueryResultView
      query={useThrottledScanQuery(load, { key: [prefix, revision, delimiter], keys })}
    >
      {(page) => {
        const listed = page.folders.reduce((sum, { count }) => sum + count, page.items.length);
        return (
          <>
            <TotalKeyCountNote count={page.count}>
              , {formatByteSize(page.memoryBytes)} of memory
            </TotalKeyCountNote>
            <KeyTable {...page} totalBytes={page.memoryBytes} />
            {listed < page.count && (
              <p class="quiet">
                Not listed: {countWithNoun(page.count - listed, "more key")} in smaller entries.
              </p>
            )}
          </>
        );
      }}
    </QueryResultView>
  );
}

/**
 * Lists the search results. A search reads every key, so it is repeated only on request, and after a
 * `commit` from this dashboard.
 */
export function SearchList(): JSX.Element {
  const { route, lastCommit } = useSession();
  const { prefix, after, before, revision, search = "", match } = route;
  const ignoreCase = match === undefined;
  const fields = {
    prefix,
    startAfter: after,
    endBefore: before,
    revision,
    contains: search,
    ignoreCase,
  };
  const load = () =>
    readStaleWithScanTimeout("search", { ...fields, wholeKey: true, values: true, details: true });
  return (
    <QueryResultView query={useQuery(load, { key: [fields], version: lastCommit })}>
      {(page) => (
        <>
          <p class="quiet" role="status">
            {countWithNoun(page.items.length, "match", "matches")}
            {(page.next ?? page.previous) && " on this page"}
            {page.items.length === 0 && search.includes("*") && ". A * is not a wildcard."}
          </p>
          <KeyTable {...page} folders={[]} />
          <Pager previous={page.previous} next={page.next} />
        </>
      )}
    </QueryResultView>
  );
}

function TotalKeyCountNote(
  { count, children }: { readonly count: number; readonly children?: ComponentChildren },
): JSX.Element {
  if (count === 0) return <p class="quiet">There are no keys here.</p>;
  return <p class="quiet">{countWithNoun(count, "key")} in all{children}</p>;
}

/**
 * Runs a query that scans `keys` keys. The more keys, the less often it reloads after the store
 * changes. A commit from this dashboard makes it reload without that delay.
 */
function useThrottledScanQuery<T>(
  load: () => Promise<T>,
  { key, keys }: { readonly key: readonly unknown[]; readonly keys: number },
): Query<T> {
  const { route, node: { revision }, tick, lastCommit } = useSession();
  const seen = useRef({ revision, tick, lastCommit });
  const isDue = tick - seen.current.tick >= Math.floor(keys / SCANNED_KEYS_PER_POLL_MAX) ||
    lastCommit !== seen.current.lastCommit;
  if (isDue && revision !== seen.current.revision) seen.current = { revision, tick, lastCommit };
  return useQuery(load, { key, version: route.revision ?? seen.current.revision });
}
