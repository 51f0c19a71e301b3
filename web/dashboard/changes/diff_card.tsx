// The difference of two revisions.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { countWithNoun, formatInteger } from "../format.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { QueryResultView } from "../ui/loaded.tsx";
import { Time } from "../ui/time.tsx";
import { useQuery } from "../ui/use_query.ts";
import { ChangeRow } from "./change_row.tsx";
import { readDiff, type ValueDiffAnswer } from "./read_diff.ts";
import { UndoDiffButton } from "./undo.tsx";

const INITIALLY_EXPANDED_ROWS = 3;

/**
 * Shows the keys that differ between `from` and the revision in the URL. It refreshes only on request,
 * so that Undo reverts exactly what the user has seen.
 */
export function DiffCard({ from }: { readonly from: number }): JSX.Element {
  const { prefix, key, revision } = useSession().route;
  const fields = { prefix, key, from, revision };
  const query = useQuery(() => readDiff(fields), { key: [fields] });
  const [undone, setUndone] = useState<ValueDiffAnswer>();
  const to = query.value?.revision ?? revision;
  useEffect(() => document.querySelector<HTMLElement>("#diff h2")?.focus(), [from, revision]);
  const controls = query.value && (
    <div class="row">
      <a href={hrefOf({ page: "keys", prefix, key, revision: from })}>Keys before</a>
      {undone !== query.value && (
        <UndoDiffButton
          diff={query.value}
          from={from}
          onUndone={() => setUndone(query.value)}
        />
      )}
    </div>
  );
  return (
    <Card
      id="diff"
      title={`Revision ${formatInteger(from)} to ${to ? formatInteger(to) : "now"}`}
      controls={controls}
    >
      <div role="status">
        {undone && undone === query.value && (
          <p class="notice good">
            Undone: {countWithNoun(undone.count, "key is", "keys are")} as at revision{" "}
            {formatInteger(from)} again.
          </p>
        )}
      </div>
      <QueryResultView query={query}>
        {({ changes, count, sameCount, isUpperBound, revision, timeMs }) => (
          <>
            <p class="quiet">
              {timeMs !== undefined && (
                <>
                  As of <Time ms={timeMs} />,{" "}
                </>
              )}
              {isUpperBound && "at most "}
              {countWithNoun(count, "key differs", "keys differ")}.
              {sameCount > 0 &&
                ` Not counted: ${countWithNoun(sameCount, "key")} with the same value as before.`}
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
