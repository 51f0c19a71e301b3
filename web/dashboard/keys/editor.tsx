// The dialog that writes a key, unless somebody else has changed it meanwhile.

import type { JSX, RefObject } from "preact";
import { useMemo, useState } from "preact/hooks";
import { databaseOf } from "@raftkv/core/deno-kv";
import { type Commit, commit, type Entry } from "../api/store.ts";
import { ValueDiff } from "../changes/value_diff.tsx";
import { hrefOfKey } from "../route.ts";
import { useSession } from "../session.ts";
import { ConflictNotice } from "../ui/conflict.tsx";
import { FormDialog } from "../ui/dialog.tsx";
import { DurationField, durationSecondsOf, type FormFields, RadioGroup } from "../ui/form.tsx";
import type { CodeEditor } from "./code_editor.ts";
import { CodeField } from "./code_field.tsx";
import { convertDraftToForm } from "./conversion.ts";
import { KeyField } from "./key_field.tsx";
import { nameOfKey, newKeyOfText, tryKeyOfText } from "./names.ts";
import { holdsJson, isJson, storedSyntaxOf, syntaxOf } from "./syntax.ts";
import { type EditTarget, type KeyEditorState, useEdit } from "./unsaved.ts";
import { useMistakeCheck } from "./use_mistake_check.tsx";
import { type Draft, parseDraft, selectableFormatLabels, type ValueForm } from "./value.ts";

const EXPIRY_OPTIONS = { never: "Never", ttl: "After a time" };
const LEASED_KEY_EXPIRY_OPTIONS = { lease: "As before", ...EXPIRY_OPTIONS };

/** Edits a key, or creates one. */
export function KeyEditorDialog({ name, isNew, latest, onClose }: EditTarget & {
  /** The key as it is now; null if it does not exist. */
  readonly latest: Entry | null;
  readonly onClose: () => void;
}): JSX.Element {
  const { edit, isResumed, update, discard } = useEdit({ name, isNew }, latest);
  const { base, typedKey, source, draft } = edit;
  const key = isNew ? tryKeyOfText(typedKey, name) : name;
  const { delimiter } = useSession().route;
  const mistake = useMistakeCheck(edit);

  async function save(idempotencyKey: string, fields: FormFields): Promise<Commit> {
    const key = isNew ? newKeyOfText(typedKey, { folder: name, delimiter }) : name;
    mistake.check(fields);
    const lease = expiryOf(edit) === "lease" ? base?.lease ?? null : null;
    // If the draft is unedited, save the stored bytes: the Deno KV notation does not represent all of
    // them.
    const untouched = draft === source.draft ? source.stored : null;
    const value = { ...untouched ?? parseDraft(draft), lease, ttl: durationSecondsOf(fields) };
    const done = await commit([{ key, expected: base?.modRevision ?? 0, value }], idempotencyKey);
    discard();
    if (isNew) location.hash = hrefOfKey(key, delimiter);
    return done;
  }

  return (
    <FormDialog
      title={isNew ? "New key" : `Edit ${nameOfKey(name)}`}
      verb="Save"
      change={save}
      fillsWindow
      onCancel={discard}
      onClose={onClose}
    >
      {isResumed && <p class="quiet">This is your unsaved draft. Cancel discards it.</p>}
      {isNew && (
        <KeyField
          label="Key"
          text={typedKey}
          folder={name}
          onInput={(typedKey) => update({ typedKey })}
        />
      )}
      <ValueFields
        edit={edit}
        name={key ?? name}
        isNew={isNew}
        editorRef={mistake.editorRef}
        onChange={update}
      />
      {mistake.confirmation}
      <ExpiryFields edit={edit} onChange={update} />
      {latest?.modRevision !== base?.modRevision && (
        <ConflictNotice
          subject="key"
          isDeleted={latest === null}
          overrideLabel="Let my value replace it"
          onOverride={() => update({ base: latest })}
        >
          <ValueDiff name={name} before={base} after={latest} contextLines={0} />
        </ConflictNotice>
      )}
    </FormDialog>
  );
}

function expiryOf({ base, expiry }: KeyEditorState): string {
  return expiry ?? (base?.lease ? "lease" : "never");
}

function ExpiryFields({ edit, onChange }: {
  readonly edit: KeyEditorState;
  readonly onChange: (changes: Partial<KeyEditorState>) => void;
}): JSX.Element {
  return (
    <>
      <RadioGroup<string>
        legend="Expires"
        options={edit.base?.lease ? LEASED_KEY_EXPIRY_OPTIONS : EXPIRY_OPTIONS}
        chosen={expiryOf(edit)}
        onChoose={(expiry) => onChange({ expiry })}
      />
      {expiryOf(edit) === "ttl" && (
        <DurationField
          label="Time to live"
          initial={edit.ttl}
          onInput={(ttl) => onChange({ ttl })}
        />
      )}
    </>
  );
}

function ValueFields(
  { edit: { base, source, draft }, name, isNew, editorRef, onChange }: EditTarget & {
    readonly editorRef: RefObject<CodeEditor | null>;
    readonly edit: KeyEditorState;
    readonly onChange: (changes: Partial<KeyEditorState>) => void;
  },
): JSX.Element {
  const [refused, setRefused] = useState<ValueForm | null>(null);
  const forms = selectableFormatLabels(databaseOf(name) !== null || draft.form === "deno");
  const wasJson = useMemo(() => holdsJson(base), [base]);
  const stored = useMemo(() => storedSyntaxOf(base), [base]);
  const denoMistake = useMemo(() => denoMistakeOf(draft), [draft]);
  // Warn if a value that was valid JSON no longer is. The format JSON rejects it, but Text would
  // store it.
  const isBroken = useMemo(() => wasJson && draft.form === "text" && !isJson(draft.text), [
    wasJson,
    draft,
  ]);

  function onInput(text: string): void {
    const typed = { ...draft, text };
    setRefused(null);
    onChange({ draft: typed, source: { draft: typed, stored: null } });
  }

  function onChoose(form: ValueForm): void {
    const converted = convertDraftToForm(source, form);
    setRefused(converted === null ? form : null);
    onChange({ draft: converted ?? draft, isFormChosen: true });
  }

  return (
    <>
      <CodeField
        label="Value"
        text={draft.text}
        syntax={syntaxOf(draft, { key: name, stored })}
        placeholder={draft.form === "deno" ? DENO_VALUE_PLACEHOLDER : ""}
        takesFocus={!isNew}
        editorRef={editorRef}
        onInput={onInput}
      />
      <div role="status">
        {isBroken && <p class="notice warning">This text was valid JSON, and no longer is.</p>}
        {denoMistake && <p class="notice warning">{denoMistake}</p>}
      </div>
      <RadioGroup legend="Store as" options={forms} chosen={draft.form} onChoose={onChoose} />
      {refused && (
        <p class="notice warning" role="alert">
          To edit this value as {forms[refused]} would change some of its bytes.
          {draft.form === "json" && " A JSON string is stored as text."}
        </p>
      )}
    </>
  );
}

/** Returns why a draft in the notation of Deno KV cannot be saved. A long one is checked only by Save. */
function denoMistakeOf(draft: Draft): string | undefined {
  if (draft.form !== "deno" || draft.text === "" || draft.text.length > 50_000) return undefined;
  try {
    parseDraft(draft);
  } catch (error) {
    return (error as Error).message;
  }
}

const DENO_VALUE_PLACEHOLDER =
  '{ name: "Zoë", created: 2026-01-31T12:00:00Z, roles: Set { "admin" } }';
