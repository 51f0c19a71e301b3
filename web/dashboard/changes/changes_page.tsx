/**
 * The page of the history: the latest revisions on one side, a difference on the other.
 *
 * @module
 */

import type { JSX } from "preact";
import { read } from "../api/store.ts";
import { WriteCard } from "../cluster/write_card.tsx";
import { grouped } from "../format.ts";
import { hrefOf, queryOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Form } from "../ui/form.tsx";
import { Loaded } from "../ui/loaded.tsx";
import { Pager } from "../ui/pager.tsx";
import { Readable } from "../ui/readable.tsx";
import { useStoreQuery } from "../ui/use_query.ts";
import { ChangeLabel } from "./change_row.tsx";
import { DiffCard } from "./diff_card.tsx";

/** Shows the history. */
export function ChangesPage(): JSX.Element {
  const { route, lastCommit } = useSession();
  const { prefix, from, revision } = route;
  return (
    <>
      <Form
        key={hrefOf(route)}
        class="card toolbar"
        onSubmit={(fields) => location.hash = `#changes${queryOf(fields)}`}
      >
        <label>
          Prefix <input name="prefix" defaultValue={prefix} placeholder="all keys" />
        </label>
        <label>
          From revision <input name="from" type="number" min={1} defaultValue={from} />
        </label>
        <label>
          To revision{" "}
          <input name="revision" type="number" min={1} defaultValue={revision} placeholder="now" />
        </label>
        <button type="submit">Show</button>
      </Form>
      <div class="columns">
        <Card id="revisions" title="Latest changes">
          <Readable>
            <RevisionList />
          </Readable>
        </Card>
        <div class="stack">
          {from === undefined
            ? <p class="placeholder quiet">Choose a change to see or undo it.</p>
            : <DiffCard from={from} />}
          {lastCommit && <WriteCard />}
        </div>
      </div>
    </>
  );
}

function RevisionList(): JSX.Element {
  const { route } = useSession();
  const { prefix } = route;
  const newest = Number(route.after) || undefined;
  const load = () => read("changes", { prefix, revision: newest, limit: 50 });
  return (
    <Loaded query={useStoreQuery(load, { key: [prefix], revision: newest })}>
      {({ revisions, next }) => (
        <>
          {revisions.length === 0 && <p class="quiet">The history has no change of these keys.</p>}
          <ol class="list">
            {revisions.map(({ revision, changes, count }) => (
              <li key={revision}>
                <a
                  href={hrefOf({ ...route, from: revision - 1, revision })}
                  aria-current={revision === route.revision}
                >
                  <div>
                    {changes.map((change) => (
                      <p key={change.key} class="inline">
                        <ChangeLabel change={change} />
                      </p>
                    ))}
                    {count > changes.length && (
                      <small>and {grouped(count - changes.length)} more</small>
                    )}
                  </div>
                  <small>{grouped(revision)}</small>
                </a>
              </li>
            ))}
          </ol>
          <Pager next={next === null ? null : `${next}`} />
        </>
      )}
    </Loaded>
  );
}
