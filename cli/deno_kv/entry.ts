// The entries that move between databases of Deno KV, and the places that they come from and go to.
// Keys and values stay encoded.

import { printParts } from "@raftkv/core/deno-kv";
import { decodeKey } from "@raftkv/denokv/key";
import { shortened } from "../terminal/printable.ts";

/** A key with its value. */
export interface Entry {
  /** The key as a binary string. */
  readonly key: string;
  readonly value: Uint8Array;
  readonly encoding: number;
  /** The time at which the entry expires; 0 for never, or if the source does not say. */
  readonly expireAtMs: number;
}

/** A Deno KV database from which an import or export reads. */
export interface Source {
  /** The number of entries, if it is known. */
  readonly size?: number;
  /** The number of messages in its queue, if it is known. */
  readonly queued?: number;
  /** Yields all entries in the order of their keys. */
  entries(): Iterable<Entry> | AsyncIterable<Entry>;
}

/** A Deno KV database to which an import or export writes. */
export interface Target {
  /** Stores all entries or none. */
  store(entries: readonly Entry[]): void | Promise<void>;
}

const KEY_COLUMNS_MAX = 200;

/** Formats the key of an entry as a program would write it, such as `["users", 1]`. */
export function describeKey({ key }: Entry): string {
  return shortened(printParts(decodeKey(key)), KEY_COLUMNS_MAX);
}
