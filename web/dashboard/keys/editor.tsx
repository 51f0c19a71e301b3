/**
 * The dialog that writes a key, unless somebody else has changed it meanwhile.
 *
 * @module
 */

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { printable } from "@raftkv/core/api/printable";
import { type Commit, commit, type Entry } from "../api/store.ts";
import { ValueDiff } from "../changes/value_diff.tsx";
import { hrefOfKey } from "../route.ts";
import { Dialog } from "../ui/dialog.tsx";
import { Choice, type FormFields } from "../ui/form.tsx";
import { type Draft, draftOf, ENCODINGS, parseDraft } from "./value.ts";

/** Edits a key, or creates one. */
export function Editor({ name, latest, onClose }: {
  /** The key, or the start of a new one. */
  readonly name: string;
  /** The key as it is now; null if it does not exist. */
  readonly latest: Entry | null;
  readonly onClose: () => void;
}): JSX.Element {
  const [isNew] = useState(latest === null);
  const [base, setBase] = useState(latest);
  const [draft, setDraft] = useState<Draft>(() =>
    latest ? draftOf(latest) : { text: "", encoding: "text" }
  );

  async function save(idempotencyKey: string, { key = name }: FormFields): Promise<Commit> {
    const value = { ...parseDraft(draft), lease: base?.lease ?? null };
    const done = await commit([{ key, expected: base?.modRevision ?? 0, value }], idempotencyKey);
    if (isNew) location.hash = hrefOfKey(key);
    return done;
  }

  return (
    <Dialog
      title={isNew ? "New key" : `Edit ${printable(name)}`}
      verb="Save"
      change={save}
      onClose={onClose}
    >
      {isNew && (
        <label>
          Key <input name="key" defaultValue={name} required />
        </label>
      )}
      <label>
        Value
        <textarea
          rows={9}
          value={draft.text}
          onInput={({ currentTarget }) => setDraft({ ...draft, text: currentTarget.value })}
        />
      </label>
      <Choice
        legend="Store as"
        options={ENCODINGS}
        chosen={draft.encoding}
        onChoose={(encoding) => setDraft({ ...draft, encoding })}
      />
      {latest?.modRevision !== base?.modRevision && (
        <div class="notice warning stack">
          <p role="alert">This key was {latest ? "changed" : "deleted"} while you were editing:</p>
          <ValueDiff before={base} after={latest} />
          <button type="button" onClick={() => setBase(latest)}>Let my value replace it</button>
        </div>
      )}
    </Dialog>
  );
}
