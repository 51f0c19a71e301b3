// The state of the key editor. An unsaved draft survives when Escape or the browser's Back button
// closes the dialog, and when the token is refused. It is kept only in memory, since a value may be a secret.

import { useState } from "preact/hooks";
import { databaseOf } from "@raftkv/core/deno-kv";
import type { Entry } from "../api/store.ts";
import type { TypedDuration } from "../ui/form.tsx";
import type { DraftSource } from "./conversion.ts";
import { prefilledNewKeyText, tryKeyOfText } from "./names.ts";
import { type Draft, draftOf, hasJsonExtension, type ValueForm } from "./value.ts";

/** The key that is edited, or the folder of a new one. */
export interface EditTarget {
  readonly name: string;
  readonly isNew: boolean;
}

/**
 * Everything that the user has entered in the key editor, and the stored version that it is based on.
 */
export interface KeyEditorState {
  /** The stored version that saving replaces; null if the key must not exist. */
  readonly base: Entry | null;
  /** The name of a new key. */
  readonly typedKey: string;
  readonly source: DraftSource;
  /** The text in the editor: `source` converted to the selected format. */
  readonly draft: Draft;
  /** Whether the user has chosen the format. Until then, that of a new key follows its name. */
  readonly isFormChosen?: boolean;
  readonly expiry?: string;
  readonly ttl?: TypedDuration;
}

/** The result of `useEdit`: the editor's state, and functions to update or discard it. */
interface UseEditResult {
  readonly edit: KeyEditorState;
  /** Whether this is an unsaved draft that was left by an earlier dialog. */
  readonly isResumed: boolean;
  readonly update: (changes: Partial<KeyEditorState>) => void;
  readonly discard: () => void;
}

const unsavedEditsById = new Map<string, KeyEditorState>();

addEventListener("beforeunload", (event) => {
  if (hasUnsavedText()) event.preventDefault();
});

/** Whether any draft has a value that the user has typed. */
export function hasUnsavedText(): boolean {
  return [...unsavedEditsById.values()].some(({ source }) =>
    source.stored === null && source.draft.text !== ""
  );
}

/** Whether this key, or a new key in this folder, has a draft that was neither saved nor cancelled. */
export function hasUnsavedDraft(subject: EditTarget): boolean {
  return unsavedEditsById.has(idOf(subject));
}

/**
 * Resumes the unsaved draft for `subject`, or starts a new one from the key's current value `latest`.
 */
export function useEdit(subject: EditTarget, latest: Entry | null): UseEditResult {
  const [id] = useState(idOf(subject));
  const [isResumed] = useState(unsavedEditsById.has(id));
  const [edit, setEdit] = useState(() =>
    unsavedEditsById.get(id) ?? createInitialEdit(subject, latest)
  );
  function update(changes: Partial<KeyEditorState>): void {
    let changed = { ...edit, ...changes };
    if (changes.typedKey !== undefined && !edit.isFormChosen) {
      // Only a key of Deno KV can be malformed.
      const key = tryKeyOfText(changes.typedKey, subject.name);
      const draft: Draft = {
        text: edit.draft.text,
        form: key === null ? "deno" : defaultFormOf(key),
      };
      changed = { ...changed, draft, source: { draft, stored: null } };
    }
    unsavedEditsById.set(id, changed);
    setEdit(changed);
  }
  return { edit, isResumed, update, discard: () => unsavedEditsById.delete(id) };
}

function createInitialEdit({ name }: EditTarget, base: Entry | null): KeyEditorState {
  const empty: Draft = { text: "", form: defaultFormOf(name) };
  const draft = base === null ? empty : draftOf(base, name);
  return { base, typedKey: prefilledNewKeyText(name), source: { draft, stored: base }, draft };
}

function defaultFormOf(key: string): ValueForm {
  return databaseOf(key) !== null ? "deno" : hasJsonExtension(key) ? "json" : "text";
}

function idOf({ name, isNew }: EditTarget): string {
  return `${isNew ? "new" : "key"} ${name}`;
}
