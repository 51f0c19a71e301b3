// The latest changes of a prefix, or of one key.

import type { JSX } from "preact";
import type { ChangesAnswer } from "@raftkv/core/api";
import { type Entry, readEntry, readStale } from "../api/store.ts";
import { formatInteger } from "../format.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { QueryResultView } from "../ui/loaded.tsx";
import { Pager } from "../ui/pager.tsx";
import { Time } from "../ui/time.tsx";
import { type Query, useQuery, useStoreQuery } from "../ui/use_query.ts";
import { ChangeLabel } from "./change_row.tsx";

const REVISIONS_PER_PAGE = 50;

/** Lists the revisions that changed a key under the prefix in the URL. */
export function PrefixHistory(): JSX.Element {
  const { prefix, after } = useSession().route;
  const revision = Number(after) || undefined;
  const load = () => readStale("changes", { prefix, revision, limit: REVISIONS_PER_PAGE });
  return <RevisionList query={useStoreQuery(load, { key: [prefix], revision })} />;
}

/**
 * Lists the revisions that changed one key. The response includes every value, so the list is
 * reloaded only when that key changes.
 */
export function KeyHistory({ name: key }: { readonly name: string }): JSX.Element {
  const revision = Number(useSession().route.after) || undefined;
  const latest = useStoreQuery((known?: Entry | null) => readEntry(key, undefined, { known }), {
    key: [key],
  });
  const load = async () => {
    const { versions, ...page } = await readStale("history", {
      key,
      revision,
      limit: REVISIONS_PER_PAGE,
    });
    const revisions = versions.map(({ kv, ...dated }) => {
      // `ChangeLabel` only checks whether `before` and `after` are 0, so `before` need not be exact.
      const change = { key, before: kv?.version === 1 ? 0 : 1, after: kv?.modRevision ?? 0 };
      return { ...dated, changes: [change], count: 1 };
    });
    return { ...page, revisions };
  };
  const version = latest.value?.modRevision;
  return <RevisionList query={useQuery(load, { key: [key, revision], version })} />;
}

function RevisionList({ query }: { readonly query: Query<ChangesAnswer> }): JSX.Element {
  const { route, node: { compactRevision } } = useSession();
  // The state before the oldest version of a key may be compacted.
  const linkTo = (revision: number) =>
    revision <= compactRevision
      ? hrefOf({ page: "keys", key: route.key, prefix: route.prefix, revision: compactRevision })
      : hrefOf({ ...route, from: revision - 1, revision });
  return (
    <QueryResultView query={query}>
      {({ revisions, next }) => (
        <>
          {revisions.length === 0 && <p class="quiet">The history has no matching changes.</p>}
          <ol class="list">
            {revisions.map(({ revision, timeMs, changes, count }) => (
              <li key={revision}>
                <a href={linkTo(revision)} aria-current={revision === route.revision}>
                  <div>
                    {changes.map((change) => (
                      <p key={change.key} class="inline">
                        <ChangeLabel change={change} />
                      </p>
                    ))}
                    {count > changes.length && (
                      <small>and {formatInteger(count - changes.length)} more</small>
                    )}
                  </div>
                  <small class="number">
                    {timeMs !== undefined && <Time ms={timeMs} />}
                    <small>revision {formatInteger(revision)}</small>
                  </small>
                </a>
              </li>
            ))}
          </ol>
          <Pager next={next === null ? null : `${next}`} />
        </>
      )}
    </QueryResultView>
  );
}
