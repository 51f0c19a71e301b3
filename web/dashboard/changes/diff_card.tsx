// The difference of two revisions.

import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import type { DiffAnswer } from "@raftkv/core/api";
import { readStale } from "../api/store.ts";
import { countWithNoun, formatInteger } from "../format.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { QueryResultView } from "../ui/loaded.tsx";
import { Time } from "../ui/time.tsx";
import { useQuery } from "../ui/use_query.ts";
import { ChangeRow } from "./change_row.tsx";
import { ATOMIC_UNDO_KEYS_MAX, UndoDiffButton } from "./undo.tsx";

const INITIALLY_EXPANDED_ROWS = 3;

/**
 * Shows the keys that differ between `from` and the revision in the URL. It does not refresh, so that
 * Undo reverts exactly what the user has seen.
 */
export function DiffCard({ from }: { readonly from: number }): JSX.Element {
  const { prefix, key, revision } = useSession().route;
  const fields = { prefix, from, revision, limit: ATOMIC_UNDO_KEYS_MAX };
  const query = useQuery(
    () => key === undefined ? readStale("diff", fields) : diffOfKey(key, fields),
    {
      key: [key, fields],
    },
  );
  const to = query.value?.revision ?? revision;
  useEffect(() => document.querySelector<HTMLElement>("#diff h2")?.focus(), [from, revision]);
  const controls = query.value && (
    <div class="row">
      <a href={hrefOf({ page: "keys", prefix, key, revision: from })}>Keys before</a>
      <UndoDiffButton diff={query.value} from={from} />
    </div>
  );
  return (
    <Card
      id="diff"
      title={`Revision ${formatInteger(from)} to ${to ? formatInteger(to) : "now"}`}
      controls={controls}
    >
      <QueryResultView query={query}>
        {({ changes, count, revision, timeMs }) => (
          <>
            <p class="quiet">
              {timeMs !== undefined && (
                <>
                  As of <Time ms={timeMs} />,{" "}
                </>
              )}
              {countWithNoun(count, "key differs", "keys differ")}.
              {count > changes.length &&
                ` Only ${changes.length} are shown. Use a longer prefix to see the others.`}
            </p>
            {changes.map((change, at) => (
              <ChangeRow
                key={change.key}
                change={change}
                from={from}
                to={revision}
                startsOpen={at < INITIALLY_EXPANDED_ROWS}
              />
            ))}
          </>
        )}
      </QueryResultView>
    </Card>
  );
}

async function diffOfKey(
  key: string,
  { from, revision }: { readonly from: number; readonly revision: number | undefined },
): Promise<DiffAnswer> {
  // A diff by prefix also covers longer keys, so it serves only to pin the revision and to get its
  // time.
  const dated = await readStale("diff", { prefix: key, from, revision, limit: 1 });
  const [before = 0, after = 0] = await Promise.all([from, dated.revision].map(async (revision) => {
    const page = await readStale("range", { prefix: key, revision, keysOnly: true, limit: 1 });
    return "items" in page ? page.items.find((item) => item.key === key)?.modRevision : undefined;
  }));
  const changes = before === after ? [] : [{ key, before, after }];
  return { ...dated, changes, count: changes.length };
}
