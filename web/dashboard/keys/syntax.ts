// Detects whether a value is JSON, YAML or plain text, for the editor's highlighting and syntax
// check.

import type { Syntax } from "./code_editor.ts";
import {
  decodeUtf8KeepingBom,
  type Draft,
  hasJsonExtension,
  jsonErrorOf,
  type Value,
} from "./value.ts";

/** Whether a value is JSON, also if it is stored as text. */
export function holdsJson(value: Value | null): boolean {
  return value !== null && value.encoding !== "bytes" && isJson(decodeUtf8KeepingBom(value.bytes));
}

/** Whether a text is JSON, perhaps after a byte-order mark. */
export function isJson(text: string): boolean {
  return jsonErrorOf(text.replace(/^\ufeff/, "")) === null;
}

/** Returns the syntax that a stored value has, which its drafts keep however they are edited. */
export function storedSyntaxOf(value: Value | null): Syntax {
  if (value === null || value.encoding === "bytes") return "plain";
  const text = decodeUtf8KeepingBom(value.bytes);
  return /^\s*[[{]/.test(text) && isJson(text) ? "json" : syntaxOfFirstLines(text);
}

/** Chooses the syntax of a draft from its format, the key's file extension, the stored value, or its text. */
export function syntaxOf(
  { text, form }: Draft,
  { key, stored }: { readonly key: string; readonly stored: Syntax },
): Syntax {
  if (form !== "text") return form === "json" ? "json" : "plain";
  if (/\.ya?ml$/i.test(key)) return "yaml";
  if (hasJsonExtension(key)) return "json";
  return stored === "plain" ? syntaxOfFirstLines(text) : stored;
}

function syntaxOfFirstLines(text: string): Syntax {
  const [first = "", second] = text.split("\n", 100).filter((line) => /^\s*[^\s#]/.test(line));
  const isYaml = second !== undefined && /^\ufeff?(?:---|[\w./-]+:)(?:\s|$)/.test(first);
  return isYaml ? "yaml" : "plain";
}
