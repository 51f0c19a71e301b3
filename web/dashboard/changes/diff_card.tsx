/**
 * The difference of two revisions.
 *
 * @module
 */

import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { read } from "../api/store.ts";
import { counted, grouped } from "../format.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Loaded } from "../ui/loaded.tsx";
import { useQuery } from "../ui/use_query.ts";
import { ChangeRow } from "./change_row.tsx";
import { Undo, UNDO_KEYS_MAX } from "./undo.tsx";

const OPEN_ROWS = 3;

/** Compares `from` with the revision of the view. It stands still: an undo covers what was seen. */
export function DiffCard({ from }: { readonly from: number }): JSX.Element {
  const { prefix, revision } = useSession().route;
  const fields = { prefix, from, revision, limit: UNDO_KEYS_MAX };
  const query = useQuery(() => read("diff", fields), { key: [fields] });
  const to = query.value?.revision ?? revision;
  useEffect(() => document.querySelector<HTMLElement>("#diff h2")?.focus(), [from, revision]);
  const controls = query.value && (
    <div class="row">
      <a href={hrefOf({ page: "keys", prefix, revision: from })}>Keys before</a>
      <Undo diff={query.value} from={from} />
    </div>
  );
  return (
    <Card
      id="diff"
      title={`Revision ${grouped(from)} to ${to ? grouped(to) : "now"}`}
      controls={controls}
    >
      <Loaded query={query}>
        {({ changes, count, revision }) => (
          <>
            <p class="quiet">
              {counted(count, "key differs", "keys differ")}.
              {count > changes.length &&
                ` Here are ${changes.length}; a longer prefix shows others.`}
            </p>
            {changes.map((change, at) => (
              <ChangeRow
                key={change.key}
                change={change}
                from={from}
                to={revision}
                startsOpen={at < OPEN_ROWS}
              />
            ))}
          </>
        )}
      </Loaded>
    </Card>
  );
}
