// The dialog that writes a key, unless somebody else has changed it meanwhile.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { databaseOf, HIDDEN_KEY_WARNING, isHiddenFromPrograms } from "@raftkv/core/deno-kv";
import { type Commit, commit, type Entry } from "../api/store.ts";
import { ValueDiff } from "../changes/value_diff.tsx";
import { hrefOfKey } from "../route.ts";
import { Dialog } from "../ui/dialog.tsx";
import { Choice, DurationField, type FormFields, secondsIn } from "../ui/form.tsx";
import { convert } from "./conversion.ts";
import { keyOfText, nameOfKey } from "./names.ts";
import { type Edit, type Subject, useEdit } from "./unsaved.ts";
import { formsOf, parseDraft, type ValueForm } from "./value.ts";

const EXPIRIES = { never: "Never", ttl: "After a time" };
const EXPIRIES_OF_LEASED = { lease: "As before", ...EXPIRIES };

/** Edits a key, or creates one. */
export function Editor({ name, isNew, latest, onClose }: Subject & {
  /** The key as it is now; null if it does not exist. */
  readonly latest: Entry | null;
  readonly onClose: () => void;
}): JSX.Element {
  const { edit, isResumed, update, discard } = useEdit({ name, isNew }, latest);
  const { base, typedKey, source, draft, expiry = base?.lease ? "lease" : "never" } = edit;
  const key = isNew ? maybeKey(typedKey, name) : name;

  async function save(idempotencyKey: string, fields: FormFields): Promise<Commit> {
    const key = isNew ? keyOfText(typedKey, name) : name;
    const lease = expiry === "lease" ? base?.lease ?? null : null;
    // The notation of Deno KV does not tell all of a value's bytes.
    const untouched = draft === source.draft ? source.stored : null;
    const value = { ...untouched ?? parseDraft(draft), lease, ttl: secondsIn(fields) };
    const done = await commit([{ key, expected: base?.modRevision ?? 0, value }], idempotencyKey);
    discard();
    if (isNew) location.hash = hrefOfKey(key);
    return done;
  }

  return (
    <Dialog
      title={isNew ? "New key" : `Edit ${nameOfKey(name)}`}
      verb="Save"
      change={save}
      onCancel={discard}
      onClose={onClose}
    >
      {isResumed && <p class="quiet">This is your unsaved draft. Cancel discards it.</p>}
      {isNew && (
        <KeyField
          text={typedKey}
          stored={key}
          onInput={(typedKey) => update({ typedKey })}
        />
      )}
      <ValueFields edit={edit} isOfDeno={databaseOf(key ?? name) !== null} onChange={update} />
      <Choice<string>
        legend="Expires"
        options={base?.lease ? EXPIRIES_OF_LEASED : EXPIRIES}
        chosen={expiry}
        onChoose={(expiry) => update({ expiry })}
      />
      {expiry === "ttl" && <DurationField label="Time to live" />}
      {latest?.modRevision !== base?.modRevision && (
        <div class="notice warning stack">
          <p role="alert">This key was {latest ? "changed" : "deleted"} while you were editing:</p>
          <ValueDiff name={name} before={base} after={latest} />
          <button type="button" onClick={() => update({ base: latest })}>
            Let my value replace it
          </button>
        </div>
      )}
    </Dialog>
  );
}

function ValueFields({ edit: { source, draft }, isOfDeno, onChange }: {
  readonly edit: Edit;
  readonly isOfDeno: boolean;
  readonly onChange: (changes: Partial<Edit>) => void;
}): JSX.Element {
  const [refused, setRefused] = useState<ValueForm | null>(null);
  const forms = formsOf(isOfDeno || draft.form === "deno");

  function onInput(text: string): void {
    const typed = { ...draft, text };
    setRefused(null);
    onChange({ draft: typed, source: { draft: typed, stored: null } });
  }

  function onChoose(form: ValueForm): void {
    const converted = convert(source, form);
    setRefused(converted === null ? form : null);
    onChange({ draft: converted ?? draft });
  }

  return (
    <>
      <label>
        Value
        <textarea
          rows={9}
          value={draft.text}
          placeholder={draft.form === "deno" ? EXAMPLE : undefined}
          onInput={({ currentTarget }) => onInput(currentTarget.value)}
        />
      </label>
      <Choice legend="Store as" options={forms} chosen={draft.form} onChoose={onChoose} />
      {refused && (
        <p class="notice warning" role="alert">
          To edit this value as {forms[refused]} would change some of its bytes.
          {draft.form === "json" && " A JSON string is stored as text."}
        </p>
      )}
    </>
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
