/**
 * The page of the history: the latest revisions on one side, a difference on the other.
 *
 * @module
 */

import type { JSX } from "preact";
import { WriteCard } from "../cluster/write_card.tsx";
import { nameOfKey, nameOfPrefix, prefixOfText } from "../keys/names.ts";
import { hrefOf, hrefOfKey, queryOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Form, type FormFields } from "../ui/form.tsx";
import { Readable } from "../ui/readable.tsx";
import { DiffCard } from "./diff_card.tsx";
import { KeyHistory, PrefixHistory } from "./revision_list.tsx";

/** Shows the history of a prefix, or of one key. */
export function ChangesPage(): JSX.Element {
  const { route, lastCommit } = useSession();
  const { prefix = "", key, from, revision } = route;
  const shown = nameOfPrefix(prefix);
  const show = ({ prefix: typed = "", ...fields }: FormFields) => {
    const subject = key ? { key } : { prefix: typed === shown ? prefix : prefixOfText(typed) };
    location.hash = `#changes${queryOf({ ...subject, ...fields })}`;
  };
  return (
    <>
      <Form
        key={hrefOf(route)}
        class="card toolbar"
        onSubmit={show}
      >
        {key === undefined
          ? (
            <label>
              Prefix <input name="prefix" defaultValue={shown} placeholder="all keys" />
            </label>
          )
          : (
            <p>
              Key{" "}
              <a href={hrefOfKey(key)}>
                <code>{nameOfKey(key)}</code>
              </a>
            </p>
          )}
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
        <Card id="revisions" title={key === undefined ? "Latest changes" : "History of this key"}>
          {key === undefined
            ? (
              <Readable>
                <PrefixHistory />
              </Readable>
            )
            : <KeyHistory name={key} />}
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
