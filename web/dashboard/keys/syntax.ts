// Detects whether a value is JSON, YAML or plain text, for the editor's highlighting and syntax
// check.

import type { Syntax } from "./code_editor.ts";
import { decodeUtf8KeepingBom, type Draft, jsonErrorOf, type Value } from "./value.ts";

/** Whether a value is JSON, also if it is stored as text. */
export function holdsJson(value: Value | null): boolean {
  return value !== null && value.encoding !== "bytes" && isJson(decodeUtf8KeepingBom(value.bytes));
}

/** Whether a text is JSON, perhaps after a byte-order mark. */
export function isJson(text: string): boolean {
  return jsonErrorOf(text.replace(/^\ufeff/, "")) === null;
}

/** Whether a key is named like a JSON file. */
export function hasJsonExtension(key: string): boolean {
  return /\.json$/i.test(key);
}

/**
 * Chooses the syntax of a draft from its format, the key's file extension, whether the stored value
 * was JSON, or its first lines.
 */
export function syntaxOf(
  { text, form }: Draft,
  { key, wasJson }: { readonly key: string; readonly wasJson: boolean },
): Syntax {
  if (form !== "text") return form === "json" ? "json" : "plain";
  if (/\.ya?ml$/i.test(key)) return "yaml";
  if ((wasJson && /^\s*[[{]/.test(text)) || hasJsonExtension(key)) return "json";
  const [first = "", second] = text.split("\n", 100).filter((line) => /^\s*[^\s#]/.test(line));
  const isYaml = second !== undefined && /^\ufeff?(?:---|[\w./-]+:)(?:\s|$)/.test(first);
  return isYaml ? "yaml" : "plain";
}
