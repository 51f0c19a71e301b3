// Converts the editor's draft when the user chooses another form, so that neither the quotes of a JSON
// string nor the digits of bytes become a part of the value.

import { printableJson } from "@raftkv/core/api/printable";
import {
  decodeUtf8KeepingBom,
  type Draft,
  draftOf,
  parseDraft,
  type Value,
  type ValueForm,
} from "./value.ts";

/**
 * The draft as it was last opened or typed. Every conversion starts from it rather than from the
 * previous conversion, so that switching formats repeatedly does not accumulate changes.
 */
export interface DraftSource {
  readonly draft: Draft;
  /** The stored value that the draft was made from; null for a new key, or once the user has typed. */
  readonly stored: Value | null;
}

/**
 * Converts a draft to another format, such as JSON or bytes; null if that cannot represent the value.
 */
export function convertDraftToForm({ draft, stored }: DraftSource, form: ValueForm): Draft | null {
  if (form === draft.form) return draft;
  const value = stored ?? tryParseDraft(draft);
  const asTyped = { text: draft.text, form, original: draft.original };
  if (value === null) return asTyped;
  // Users often type JSON or hex digits first and choose the format afterwards, so keep such text as
  // typed.
  const isEncoded = draft.form === "bytes" || (draft.form !== "text" && value.encoding === "text");
  const mayBeMeant = form !== "bytes" || tryParseDraft(asTyped) !== null;
  return stored === null && !isEncoded && mayBeMeant ? asTyped : draftOfValueInForm(value, form);
}

function draftOfValueInForm(value: Value, form: ValueForm): Draft | null {
  const { bytes } = value;
  if (form === "bytes") return draftOf({ bytes, encoding: form }, DUMMY_PLAIN_KEY);
  if (form === "deno") return draftOrNullIfOtherForm(draftOf(value, DUMMY_DENO_KEY), form);
  const text = decodeUtf8KeepingBom(bytes);
  const isUtf8 = new TextEncoder().encode(text).every((byte, at) => byte === bytes[at]);
  if (!isUtf8) return null;
  if (form === "text") {
    return draftOrNullIfOtherForm(draftOf({ bytes, encoding: form }, DUMMY_PLAIN_KEY), form);
  }
  const isDocument = tryParseDraft({ text, form })?.encoding === "json";
  if (!isDocument) return { text: printableJson(text), form };
  // A document of several lines keeps its layout, in case it is stored as text after all.
  const asText = text.trim().includes("\n") ? draftOfValueInForm(value, "text") : null;
  return asText === null
    ? draftOf({ bytes, encoding: form }, DUMMY_PLAIN_KEY)
    : { ...asText, form };
}

function draftOrNullIfOtherForm(draft: Draft, form: ValueForm): Draft | null {
  return draft.form === form ? draft : null;
}

/**
 * Parses a draft into the value that the store would keep; null if it is malformed. The store keeps a
 * JSON string as text.
 */
function tryParseDraft(draft: Draft): Value | null {
  try {
    const value = parseDraft(draft);
    const parsed: unknown = draft.form === "json" ? JSON.parse(draft.text) : null;
    const isText = typeof parsed === "string" && parsed.isWellFormed();
    return isText ? parseDraft({ text: parsed, form: "text" }) : value;
  } catch {
    return null;
  }
}

/**
 * Dummy keys for `draftOf`: with `DUMMY_PLAIN_KEY` it uses the value's encoding, and with `DUMMY_DENO_KEY` the
 * notation of Deno KV.
 */
const DUMMY_PLAIN_KEY = "key";
const DUMMY_DENO_KEY = "deno/database/'key'";
