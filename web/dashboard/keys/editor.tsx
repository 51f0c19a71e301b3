// The dialog that writes a key, unless somebody else has changed it meanwhile.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { databaseOf, HIDDEN_KEY_WARNING, isHiddenFromPrograms } from "@raftkv/core/deno-kv";
import { type Commit, commit, type Entry } from "../api/store.ts";
import { ValueDiff } from "../changes/value_diff.tsx";
import { hrefOfKey } from "../route.ts";
import { Dialog } from "../ui/dialog.tsx";
import { Choice, DurationField, type FormFields, secondsIn } from "../ui/form.tsx";
import { keyOfText, nameOfKey, startOfKey } from "./names.ts";
import { type Draft, draftOf, formsOf, parseDraft } from "./value.ts";

const EXPIRIES = { never: "Never", ttl: "After a time" };
const EXPIRIES_OF_LEASED = { lease: "As before", ...EXPIRIES };

/** Edits a key, or creates one. */
export function Editor({ name, latest, onClose }: {
  /** The key, or the prefix of a new one. */
  readonly name: string;
  /** The key as it is now; null if it does not exist. */
  readonly latest: Entry | null;
  readonly onClose: () => void;
}): JSX.Element {
  const [isNew] = useState(latest === null);
  const [base, setBase] = useState(latest);
  const [typed, setTyped] = useState(() => startOfKey(name));
  const [draft, setDraft] = useState<Draft>(() =>
    latest ? draftOf(latest, name) : { text: "", form: databaseOf(name) === null ? "text" : "deno" }
  );
  const [expiry = base?.lease ? "lease" : "never", setExpiry] = useState<string>();
  const key = isNew ? maybeKey(typed, name) : name;

  async function save(idempotencyKey: string, fields: FormFields): Promise<Commit> {
    const key = isNew ? keyOfText(typed, name) : name;
    const lease = expiry === "lease" ? base?.lease ?? null : null;
    const value = { ...parseDraft(draft), lease, ttl: secondsIn(fields) };
    const done = await commit([{ key, expected: base?.modRevision ?? 0, value }], idempotencyKey);
    if (isNew) location.hash = hrefOfKey(key);
    return done;
  }

  return (
    <Dialog
      title={isNew ? "New key" : `Edit ${nameOfKey(name)}`}
      verb="Save"
      change={save}
      onClose={onClose}
    >
      {isNew && <KeyField text={typed} stored={key} onInput={setTyped} />}
      <label>
        Value
        <textarea
          rows={9}
          value={draft.text}
          placeholder={draft.form === "deno" ? EXAMPLE : undefined}
          onInput={({ currentTarget }) => setDraft({ ...draft, text: currentTarget.value })}
        />
      </label>
      <Choice
        legend="Store as"
        options={formsOf(draft.form === "deno" || databaseOf(key ?? name) !== null)}
        chosen={draft.form}
        onChoose={(form) => setDraft({ ...draft, form })}
      />
      <Choice<string>
        legend="Expires"
        options={base?.lease ? EXPIRIES_OF_LEASED : EXPIRIES}
        chosen={expiry}
        onChoose={setExpiry}
      />
      {expiry === "ttl" && <DurationField label="Time to live" />}
      {latest?.modRevision !== base?.modRevision && (
        <div class="notice warning stack">
          <p role="alert">This key was {latest ? "changed" : "deleted"} while you were editing:</p>
          <ValueDiff name={name} before={base} after={latest} />
          <button type="button" onClick={() => setBase(latest)}>Let my value replace it</button>
        </div>
      )}
    </Dialog>
  );
}

const EXAMPLE = '{ name: "Zoë", created: 2026-01-31T12:00:00Z, roles: Set { "admin" } }';

function KeyField({ text, stored, onInput }: {
  readonly text: string;
  /** The store's key for the text; null while that is malformed. */
  readonly stored: string | null;
  readonly onInput: (text: string) => void;
}): JSX.Element {
  return (
    <>
      <label>
        Key{" "}
        <input
          value={text}
          required
          onInput={({ currentTarget }) => onInput(currentTarget.value)}
        />
      </label>
      <div role="status">
        {stored !== null && isHiddenFromPrograms(stored) && (
          <p class="notice warning">{HIDDEN_KEY_WARNING}</p>
        )}
      </div>
    </>
  );
}

function maybeKey(text: string, folder: string): string | null {
  try {
    return keyOfText(text, folder);
  } catch {
    return null;
  }
}
