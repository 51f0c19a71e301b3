// Converts between the keys of the store and the relative keys of a collection or a namespace.

import { checkString } from "../option_names.ts";
import { attachRawValue, type RawValue } from "./raw_json.ts";

/** The prefix that all keys of a collection or a namespace have in the store. */
export class KeyPrefix {
  readonly text: string;

  constructor(text: string) {
    this.text = checkString("prefix", text);
  }

  /** Returns the full key in the store for a relative key. */
  add(key: string): string {
    return this.text + checkString("key", key);
  }

  /** Returns the relative form of a key that has the prefix. */
  remove(key: string): string {
    return key.slice(this.text.length);
  }

  /**
   * Copies an entry or a result with the prefix removed from its key. The copy keeps the
   * non-enumerable `raw` and `bytes`.
   */
  removeFrom<T extends { readonly key: string; readonly raw?: RawValue }>(entry: T): T {
    const copy = { ...entry, key: this.remove(entry.key) };
    return entry.raw === undefined ? copy : attachRawValue(copy, entry.raw);
  }
}
