// Converts between the keys of the store and the relative keys of a collection or a namespace.

import { keepRaw, type RawValue } from "./raw_json.ts";

/** The beginning that all keys of a collection or a namespace have in the store. */
export class KeyPrefix {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  /** Returns the key of the store. */
  add(key: string): string {
    return this.text + key;
  }

  /** Returns the relative form of a key that has the prefix. */
  remove(key: string): string {
    return key.slice(this.text.length);
  }

  /** Copies an entry or a result, with its relative key and its exact value. */
  removeFrom<T extends { readonly key: string; readonly raw?: RawValue }>(entry: T): T {
    const copy = { ...entry, key: this.remove(entry.key) };
    return entry.raw === undefined ? copy : keepRaw(copy, entry.raw);
  }
}
