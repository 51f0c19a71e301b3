// The state of the editor. An unsaved one outlasts its dialog, which Escape and the Back button close.
// It stays in memory only, since a value may be a secret.

import { useState } from "preact/hooks";
import { databaseOf } from "@raftkv/core/deno-kv";
import type { Entry } from "../api/store.ts";
import type { Source } from "./conversion.ts";
import { startOfKey } from "./names.ts";
import { type Draft, draftOf } from "./value.ts";

/** The key that is edited, or the folder of a new one. */
export interface Subject {
  readonly name: string;
  readonly isNew: boolean;
}

/** The input of an editor. */
export interface Edit {
  /** The version that it replaces; null if the key must not exist. */
  readonly base: Entry | null;
  /** The name of a new key. */
  readonly typedKey: string;
  readonly source: Source;
  /** The source in the chosen form. */
  readonly draft: Draft;
  readonly expiry?: string;
}

/** An edit, and the means to change and to end it. */
interface OpenEdit {
  readonly edit: Edit;
  /** Whether an earlier dialog has left it. */
  readonly isResumed: boolean;
  readonly update: (changes: Partial<Edit>) => void;
  readonly discard: () => void;
}

const unsaved = new Map<string, Edit>();

addEventListener("beforeunload", (event) => {
  const hasText = ({ source }: Edit) => source.stored === null && source.draft.text !== "";
  if ([...unsaved.values()].some(hasText)) event.preventDefault();
});

/** Whether an edit was neither saved nor cancelled. */
export function isUnsaved(subject: Subject): boolean {
  return unsaved.has(idOf(subject));
}

/** Resumes the unsaved edit of a subject, or begins one with the key as it is now. */
export function useEdit(subject: Subject, latest: Entry | null): OpenEdit {
  const [id] = useState(idOf(subject));
  const [isResumed] = useState(unsaved.has(id));
  const [edit, setEdit] = useState(() => unsaved.get(id) ?? begin(subject, latest));
  function update(changes: Partial<Edit>): void {
    const changed = { ...edit, ...changes };
    unsaved.set(id, changed);
    setEdit(changed);
  }
  return { edit, isResumed, update, discard: () => unsaved.delete(id) };
}

function begin({ name }: Subject, base: Entry | null): Edit {
  const empty: Draft = { text: "", form: databaseOf(name) === null ? "text" : "deno" };
  const draft = base === null ? empty : draftOf(base, name);
  return { base, typedKey: startOfKey(name), source: { draft, stored: base }, draft };
}

function idOf({ name, isNew }: Subject): string {
  return `${isNew ? "new" : "key"} ${name}`;
}
