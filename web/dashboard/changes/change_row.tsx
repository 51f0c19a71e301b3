// A key that differs between two revisions.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ChangeJson } from "@raftkv/core/api";
import { readEntry } from "../api/store.ts";
import { nameOfKey } from "../keys/names.ts";
import { QueryResultView } from "../ui/loaded.tsx";
import { useQuery } from "../ui/use_query.ts";
import { ValueDiff } from "./value_diff.tsx";

/** A changed key, and the two revisions that are compared. */
interface ChangeProps {
  readonly change: ChangeJson;
  readonly from: number;
  readonly to: number;
}

const TAG_TEXT_AND_LEVEL_BY_KIND = {
  create: ["created", "good"],
  update: ["changed", "warning"],
  delete: ["deleted", "bad"],
} as const;

/** Shows a coloured tag: "created", "changed" or "deleted". */
export function ChangeTag(
  { kind }: { readonly kind: keyof typeof TAG_TEXT_AND_LEVEL_BY_KIND },
): JSX.Element {
  const [word, level] = TAG_TEXT_AND_LEVEL_BY_KIND[kind];
  return <span class={`tag ${level}`}>{word}</span>;
}

/** Shows the kind of a change as a tag, followed by the key. */
export function ChangeLabel(
  { change: { key, before, after } }: Pick<ChangeProps, "change">,
): JSX.Element {
  const kind = before === 0 ? "create" : after === 0 ? "delete" : "update";
  return (
    <>
      <ChangeTag kind={kind} /> <code>{nameOfKey(key)}</code>
    </>
  );
}

/**
 * An expandable row for a changed key. It loads the values only while open, since each can be a
 * megabyte.
 */
export function ChangeRow(props: ChangeProps & { readonly startsOpen: boolean }): JSX.Element {
  const [isOpen, setOpen] = useState(props.startsOpen);
  return (
    <details open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>
        <ChangeLabel change={props.change} />
      </summary>
      {isOpen && (props.change.key.isWellFormed()
        ? <ChangedValueDiff {...props} />
        : <p class="quiet">This key is not UTF-8, so the dashboard cannot read it.</p>)}
    </details>
  );
}

function ChangedValueDiff({ change, from, to }: ChangeProps): JSX.Element {
  const { key, before, after } = change;
  const load = () =>
    Promise.all([
      before === 0 ? null : readEntry(key, from),
      after === 0 ? null : readEntry(key, to),
    ]);
  return (
    <QueryResultView query={useQuery(load, { key: [change] })}>
      {([before, after]) => <ValueDiff name={key} before={before} after={after} />}
    </QueryResultView>
  );
}
