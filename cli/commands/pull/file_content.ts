// The content of a key's file: what `sync` would read as its value.

import type { RawValue } from "@raftkv/client";
import { isJsonName, readValue } from "../../sources/folder.ts";
import { storedFormOf } from "../../sources/stored_form.ts";

/** A key, by its name in the folder. */
export interface Wanted {
  readonly name: string;
  readonly raw: RawValue;
  /** Whether a text goes into a `.json` file as it is, without quotes. */
  readonly isRaw?: boolean;
}

/** Returns the bytes of the file. */
export function contentOf(wanted: Wanted): Uint8Array {
  return isJson(wanted) ? new TextEncoder().encode(`${wanted.raw.json}\n`) : wanted.raw.bytes;
}

/** Whether a regular file has the value already. JSON may differ in its white space. */
export function hasContent(
  { path, size }: { path: string; size: number },
  wanted: Wanted,
): boolean {
  const { name, raw } = wanted;
  try {
    if (isJson(wanted)) {
      return storedFormOf(readValue(path, { name, size })).json === storedFormOf(raw).json;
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

/** Whether a JSON file gets a string that was probably meant as the whole file, as after `put --file`. */
export function isQuotedJson(wanted: Wanted): boolean {
  return isJson(wanted) && /^"(?: |\\[nrt])*[[{]/.test(wanted.raw.json);
}

function isJson({ name, raw, isRaw }: Wanted): boolean {
  return isJsonName(name) && raw.encoding === undefined && !(isRaw && raw.json.startsWith('"'));
}
