// Converts a key's value into the content of its file, as the inverse of `sync`: a `.json` file
// normally gets the value's JSON, and any other file its bytes.

import type { RawValue } from "@raftkv/client";
import { isJsonName, readFileAsValue } from "../../sources/folder.ts";
import { storedFormOfValue } from "../../sources/stored_form.ts";

/**
 * A key to write as a file. `name` is the key without the prefix, and so the file's path in the
 * folder.
 */
export interface WantedFile {
  readonly name: string;
  readonly raw: RawValue;
  /** Whether a string value is written to a `.json` file as it is, without JSON quotes (`--raw`). */
  readonly isRaw?: boolean;
}

/** Returns the content of the file for a key. */
export function contentOf(wanted: WantedFile): Uint8Array {
  return isWrittenAsJson(wanted)
    ? new TextEncoder().encode(`${wanted.raw.json}\n`)
    : wanted.raw.bytes;
}

/** Whether a regular file has the value already. JSON may differ in its white space. */
export function fileHasWantedContent(
  { path, size }: { path: string; size: number },
  wanted: WantedFile,
): boolean {
  const { name, raw } = wanted;
  try {
    if (isWrittenAsJson(wanted)) {
      return storedFormOfValue(readFileAsValue(path, { name, size })).json ===
        storedFormOfValue(raw).json;
    }
    const { bytes } = raw;
    if (size !== bytes.length) return false;
    const found = Deno.readFileSync(path);
    return found.length === size && found.every((byte, at) => byte === bytes[at]);
  } catch {
    // It is unreadable, or no JSON.
    return false;
  }
}

/**
 * Whether a `.json` file would get a quoted string that itself looks like a JSON document. That is
 * probably a mistake, as after `put --file`.
 */
export function isDoubleEncodedJson(wanted: WantedFile): boolean {
  return isWrittenAsJson(wanted) && /^"(?: |\\[nrt])*[[{]/.test(wanted.raw.json);
}

function isWrittenAsJson({ name, raw, isRaw }: WantedFile): boolean {
  return isJsonName(name) && raw.encoding === undefined && !(isRaw && raw.json.startsWith('"'));
}
