// Decides whether a record contains a string: in its stored bytes, or in the text that people see for
// JSON with escapes and for a key or value of Deno KV.

import {
  databaseOf,
  type DenoKey,
  denoKeyOf,
  endOfFolder,
  isSerialized,
  parseKey,
  piecesOfValue,
  printParts,
  STEP_BYTES,
  storedKeyOf,
} from "@raftkv/core/deno-kv";
import { decodeUtf8 } from "@raftkv/core/codec";
import { type Key, keyToBytes, type KvRecord } from "@raftkv/core/kv";
import { keyText } from "../../json/kv_json.ts";
import { foldCase } from "./fold_case.ts";
import { withoutNeedlessEscapes } from "./readable_json.ts";
import type { Scan } from "./scan.ts";

/** What a search looks for, and where. */
export interface SearchCriteria {
  readonly prefix: Key;
  /** The bytes to find in the part of a key after the prefix. */
  readonly contains: Key;
  /** Whether a key also matches by its value. */
  readonly values: boolean;
  /** Whether a match in a key may begin inside the prefix. It must still end after the prefix. */
  readonly wholeKey: boolean;
  readonly ignoreCase: boolean;
}

/** Decides for each record whether it matches one search. */
export class SearchMatcher {
  readonly #wanted: SearchCriteria;
  readonly #text: string;
  readonly #isFoundIn: (value: Uint8Array) => boolean;
  /** The search string parsed as a Deno KV key; null if it is not one. */
  readonly #named: DenoKey | null;
  /**
   * Whether the search string has only letters, digits and `_`. Such a word is spelled the same in
   * Deno KV's display notation as in stored keys, text and JSON.
   */
  readonly #isWord: boolean;
  /**
   * How many leading parts all Deno KV keys below the prefix share. They are left out of the
   * displayed key that is searched.
   */
  readonly #sharedParts: number;

  constructor(wanted: SearchCriteria) {
    this.#wanted = wanted;
    this.#text = keyText(wanted.contains);
    const indexIn = valueSearcher(wanted);
    this.#isFoundIn = (value) => indexIn(value) >= 0;
    this.#named = parseDenoKeyOrNull(this.#text);
    this.#isWord = /^[\p{L}\p{N}_]+$/u.test(this.#text);
    let folders = 0;
    for (let at = 0; (at = endOfFolder(wanted.prefix, at)) > 0;) folders++;
    this.#sharedParts = Math.max(0, folders - 2);
  }

  /** Whether the stored bytes contain the string, with or without the escapes of JSON. */
  matchesStored(record: KvRecord): boolean {
    const { prefix, contains, values, wholeKey, ignoreCase } = this.#wanted;
    const start = wholeKey ? Math.max(0, prefix.length - contains.length + 1) : prefix.length;
    const isInKey = ignoreCase
      ? this.#isFoundIn(keyToBytes(record.key).subarray(start))
      : record.key.includes(contains, start);
    if (isInKey) return true;
    if (!values) return false;
    if (this.#isFoundIn(record.value)) return true;
    const readable = withoutNeedlessEscapes(record);
    return readable !== null && this.#isFoundIn(readable);
  }

  /** Whether {@linkcode matchesDisplayed} may find what {@linkcode matchesStored} does not. */
  mayMatchDisplayed(record: KvRecord): boolean {
    return (!this.#isWord || isSerialized(record)) && databaseOf(record.key) !== null;
  }

  /**
   * Whether a Deno KV record matches as it is displayed to people: its key or value contains the
   * search string, or the string spells its key or a prefix of it.
   */
  async matchesDisplayed(record: KvRecord, scan: Scan): Promise<boolean> {
    await scan.maybePause();
    if (!this.#isWord && this.#matchesKey(decodeUtf8(record.key) ?? "")) return true;
    if (!this.#wanted.values) return false;
    if (!isSerialized(record) && record.value.length > PARSED_VALUE_BYTES_MAX) return false;
    let text = "";
    for (const chunk of piecesOfValue(record)) {
      if ((text += chunk).length < STEP_BYTES) continue;
      if (this.#isFoundIn(encoder.encode(text))) return true;
      text = text.slice(-this.#text.length);
      await scan.maybePause();
    }
    return this.#isFoundIn(encoder.encode(text));
  }

  #matchesKey(stored: string): boolean {
    const key = denoKeyOf(stored);
    if (key === null) return false;
    const named = this.#named;
    if (named === null) {
      return this.#isFoundIn(encoder.encode(printParts(key.parts.slice(this.#sharedParts))));
    }
    const database = named.database === ANY_DATABASE ? key.database : named.database;
    return `${stored}/`.startsWith(`${storedKeyOf({ ...named, database })}/`);
  }
}

function parseDenoKeyOrNull(text: string): DenoKey | null {
  try {
    return parseKey(text, ANY_DATABASE);
  } catch {
    return null;
  }
}

/**
 * Returns a function that finds the offset of the search string in a value, or -1. It honours
 * `ignoreCase`.
 */
export function valueSearcher(
  { contains, ignoreCase }: SearchCriteria,
): (value: Uint8Array) => number {
  if (!ignoreCase) return substringSearcher(keyToBytes(contains));
  const indexIn = substringSearcher(foldCase(keyToBytes(contains)));
  return (value) => indexIn(foldCase(value));
}

/**
 * Returns a function that finds the first offset of `part` in a value, or -1. `part` must not be
 * empty. It takes linear time (Knuth, Morris and Pratt). The platform's searches can take the
 * product of both lengths: seconds for one value, during which a leader sends no heartbeat.
 */
export function substringSearcher(part: Uint8Array): (value: Uint8Array) => number {
  // For each length of a partial match, the length of the next shorter one that ends with it.
  const fallbacks = new Int32Array(part.length + 1);
  function extend(matched: number, byte: number): number {
    while (matched > 0 && part[matched] !== byte) matched = fallbacks[matched]!;
    return part[matched] === byte ? matched + 1 : 0;
  }
  for (let at = 1; at < part.length; at++) fallbacks[at + 1] = extend(fallbacks[at]!, part[at]!);
  return (value) => {
    const first = part[0];
    const { length } = value;
    let matched = 0;
    for (let at = 0; at < length; at++) {
      // Most bytes begin no match.
      if (matched === 0 && value[at] !== first) continue;
      matched = extend(matched, value[at]!);
      if (matched === part.length) return at + 1 - matched;
    }
    return -1;
  };
}

const ANY_DATABASE = "*";
/**
 * The maximum size of a value that is converted to Deno KV's display notation, which is also the
 * limit of Deno's client. Larger text and JSON would take too long to parse at once. Only a search
 * converts larger values, and only those that Deno's client has serialized.
 */
export const PARSED_VALUE_BYTES_MAX = 65_536;
const encoder = new TextEncoder();
