// Form fields for a point in the store's history: a time ago, a date and time, or a revision.

import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import type { RequestOf } from "@raftkv/core/api";
import { hasCode, readStale } from "../api/store.ts";
import { withLocalTimes } from "../format.ts";
import { useSession } from "../session.ts";
import { Form, type FormFields } from "../ui/form.tsx";

/** The units of a relative time. The first is the default, unless the field offers "now". */
const UNIT_MS: Readonly<Record<string, number>> = {
  "minutes ago": 60_000,
  "hours ago": 3_600_000,
  "days ago": 86_400_000,
};
const DATE_OPTION_LABEL = "date and time";
const REVISION_OPTION_LABEL = "revision";
const NOW_OPTION_LABEL = "now";

/**
 * An input for a point in the history: a time ago, a date or a revision. `revision` is its initial
 * value.
 */
export function HistoryPointField({ label, name, revision, offersNow }: {
  readonly label: string;
  readonly name: string;
  readonly revision?: number | undefined;
  /**
   * Whether "now" is a choice, and the default without a `revision`. It has no input field, so it
   * counts as empty.
   */
  readonly offersNow?: boolean;
}): JSX.Element {
  const nowMs = useSession().node.timeMs;
  const kinds = [
    ...offersNow ? [NOW_OPTION_LABEL] : [],
    ...Object.keys(UNIT_MS),
    DATE_OPTION_LABEL,
    REVISION_OPTION_LABEL,
  ];
  const [{ kind, text }, setPoint] = useState({
    kind: revision === undefined ? kinds[0]! : REVISION_OPTION_LABEL,
    text: `${revision ?? ""}`,
  });
  const choose = (next: string) => {
    const isAlike = kind in UNIT_MS && next in UNIT_MS;
    setPoint({
      kind: next,
      text: next === DATE_OPTION_LABEL ? formatDatetimeLocal(nowMs) : isAlike ? text : "",
    });
  };
  const input = kind === DATE_OPTION_LABEL ? { type: "datetime-local", step: 1 } as const : {
    type: "number",
    min: kind === REVISION_OPTION_LABEL ? 1 : 0,
    step: kind === REVISION_OPTION_LABEL ? 1 : "any",
  } as const;
  return (
    <div class="moment">
      <label class="inline">
        {label}
        <input
          {...input}
          name={name}
          value={text}
          hidden={kind === NOW_OPTION_LABEL}
          onInput={({ currentTarget }) => setPoint({ kind, text: currentTarget.value })}
        />
      </label>
      <select
        name={`${name} kind`}
        aria-label={`${label}: unit`}
        value={kind}
        onChange={({ currentTarget }) => choose(currentTarget.value)}
      >
        {kinds.map((each) => <option key={each}>{each}</option>)}
      </select>
    </div>
  );
}

/**
 * Returns the revision that the {@linkcode HistoryPointField} with this name denotes; undefined if it is
 * empty.
 */
export type ResolveRevision = (name: string) => Promise<number | undefined>;

/**
 * A form for {@linkcode HistoryPointField}s. It resolves their times to revisions, and shows an error if
 * that fails, or a warning if a time is older than the history.
 */
export function HistoryPointForm({ onSubmit, children, ...props }: {
  readonly onSubmit: (fields: FormFields, resolveRevision: ResolveRevision) => Promise<void>;
  readonly class: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  const { compactRevision } = useSession().node;
  const [notice, setNotice] = useState<{ level: string; text: string } | null>(null);

  async function resolveRevision(fields: FormFields, name: string): Promise<number | undefined> {
    const [text = "", kind = ""] = [fields[name], fields[`${name} kind`]];
    if (text === "") return undefined;
    if (kind === REVISION_OPTION_LABEL) return Number(text);
    try {
      return (await readStale("revisionAt", parseAgoOrDateInput(text, kind))).revision;
    } catch (error) {
      if (!hasCode(error, "compacted")) throw error;
      setNotice({ level: "warning", text: BEFORE_HISTORY_WARNING });
      return Math.max(1, compactRevision);
    }
  }

  const submit = (fields: FormFields) => {
    setNotice(null);
    onSubmit(fields, (name) => resolveRevision(fields, name))
      .catch(({ message }) => setNotice({ level: "bad", text: withLocalTimes(message) }));
  };
  return (
    <Form {...props} onSubmit={submit} onInput={() => setNotice(null)}>
      {children}
      {notice && <p class={`notice ${notice.level}`} role="alert">{notice.text}</p>}
    </Form>
  );
}

const BEFORE_HISTORY_WARNING =
  "The history does not reach back to that time: its first revision is used.";

function parseAgoOrDateInput(text: string, kind: string): RequestOf<"revisionAt"> {
  if (kind !== DATE_OPTION_LABEL) return { agoMs: Math.round(Number(text) * UNIT_MS[kind]!) };
  // A time that is shown to the second includes the writes of that second.
  return { timeMs: Math.max(0, new Date(text).getTime() + 999) };
}

/** Formats a time as the value of an input of type `datetime-local`. */
function formatDatetimeLocal(ms: number): string {
  return new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}
