// The Changes page: the latest revisions on one side, and a diff on the other.

import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import { DEFAULT_DATABASE } from "@raftkv/core/deno-kv";
import { nameOfKey, nameOfPrefix, prefixOfText } from "../keys/names.ts";
import { hrefOf, hrefOfKey, parseRoute } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import type { FormFields } from "../ui/form.tsx";
import { IfPrefixReadable } from "../ui/readable.tsx";
import { DiffCard } from "./diff_card.tsx";
import { HistoryPointField, HistoryPointForm, type ResolveRevision } from "./history_point.tsx";
import { KeyHistory, PrefixHistory } from "./revision_list.tsx";

/** Shows the history of a prefix, or of one key. */
export function ChangesPage(): JSX.Element {
  const { route: { key, from } } = useSession();
  return (
    <>
      <PrefixAndRangeForm />
      <div class="columns">
        <Card id="revisions" title={key === undefined ? "Latest changes" : "History of this key"}>
          {key === undefined
            ? (
              <IfPrefixReadable>
                <PrefixHistory />
              </IfPrefixReadable>
            )
            : <KeyHistory name={key} />}
        </Card>
        <div class="stack">
          {from === undefined
            ? <p class="placeholder quiet">Choose a change to see or undo it.</p>
            : <DiffCard from={from} />}
        </div>
      </div>
    </>
  );
}

/**
 * The form for a prefix and two points in the history. The revision list then starts at the later
 * one.
 */
function PrefixAndRangeForm(): JSX.Element {
  const { route, showAfresh } = useSession();
  const { prefix = "", key, from, revision } = route;
  const shown = nameOfPrefix(prefix);
  // The fields keep what the user typed until a link leads to another view; `generation` then resets
  // them.
  const form = useRef({ href: "", askedHref: "", generation: 0 }).current;
  const href = hrefOf(route);
  if (href !== form.href && href !== form.askedHref) form.generation++;
  form.href = href;

  async function show(
    { prefix: typed = "" }: FormFields,
    resolveRevision: ResolveRevision,
  ): Promise<void> {
    const [from, revision] = [await resolveRevision("from"), await resolveRevision("to")];
    if (from !== undefined && revision !== undefined && from > revision) {
      throw new Error("Cannot compare: From is later than To");
    }
    const subject = key
      ? { key }
      : { prefix: typed === shown ? prefix : prefixOfText(typed, DEFAULT_DATABASE) };
    const after = revision?.toString();
    const asked = { page: "changes", ...subject, after, revision, from } as const;
    form.askedHref = hrefOf(parseRoute(hrefOf(asked)));
    showAfresh(asked);
  }

  return (
    <HistoryPointForm key={form.generation} class="card row moments" onSubmit={show}>
      {key === undefined
        ? (
          <label class="inline">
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
      <HistoryPointField label="From" name="from" revision={from} />
      <HistoryPointField label="To" name="to" revision={revision} offersNow />
      <button type="submit">Show</button>
    </HistoryPointForm>
  );
}
