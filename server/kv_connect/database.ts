// A Deno KV database is stored as the keys under one prefix (folder) of the store. `key_path.ts` in
// the core describes how its keys are encoded.

import { createHash } from "node:crypto";
import { ApiError, isDatabaseName } from "@raftkv/core/api";
import { folderOfDatabase, pathOfTuple, tupleOfPath } from "@raftkv/core/deno-kv";
import type { Key, KeyRange } from "@raftkv/core/kv";
import { REQUEST_MAX } from "@raftkv/core/kv-connect";

/** Translates between the keys of one database and those of the store. */
export class Database {
  readonly name: string;
  /** The database's UUID. It is derived from the cluster id and the name, so all nodes agree on it. */
  readonly id: string;
  readonly #folder: string;

  /** @throws {ApiError} if the name is not allowed */
  constructor(name: string, clusterId: string) {
    if (!isDatabaseName(name)) {
      const rule =
        'must have 1 to 64 letters, digits, "_", "." or "-", and not begin with "." or "-"';
      throw new ApiError("invalid_argument", `The name of a database ${rule}.`);
    }
    this.name = name;
    this.#folder = folderOfDatabase(name);
    // Version 8 of RFC 9562.
    this.id = createHash("sha256").update(`${clusterId}/${name}`).digest("hex")
      .replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, "$1-$2-8$3-8$4-$5");
  }

  /**
   * Returns the store's key for an encoded Deno KV key.
   *
   * @throws {ApiError} if the key is empty, too long, or not a validly encoded tuple
   */
  keyOf(tuple: string, bytesMax: number = REQUEST_MAX.readKeyBytes): Key {
    if (tuple === "") throw new ApiError("invalid_key", "A key must have at least one part.");
    return this.#wholeKeyOf(tuple, bytesMax) as Key;
  }

  /** Returns the store prefix of all keys that extend a Deno KV key by further parts. */
  prefixOf(tuple: string): Key {
    return `${this.#wholeKeyOf(tuple, REQUEST_MAX.readKeyBytes)}/` as Key;
  }

  /**
   * Translates a Deno KV key range into a range of the store. Each bound is an encoded key,
   * optionally followed by one byte 0x00 or 0xff.
   */
  rangeOf(start: string, end: string): KeyRange {
    // A bound just after a key may end in "\0" or in "/", since no key lies between the two. The start
    // uses "/" and the end "\0", which keeps the range within the prefix that a role may be limited to.
    return { start: this.#boundOf(start, "/"), end: this.#boundOf(end, "\0") };
  }

  /**
   * Returns the encoded Deno KV key for a store key in this database's folder; null if the store
   * key does not encode one.
   */
  tupleOf(key: Key): string | null {
    return tupleOfPath(key.slice(this.#folder.length));
  }

  #wholeKeyOf(tuple: string, bytesMax: number): string {
    if (tuple.length > bytesMax) throw keyTooLongError();
    const text = pathOfTuple(tuple);
    if (text === null) throw invalidKeyEncodingError();
    return this.#folder + text;
  }

  #boundOf(bound: string, justAfter: string): Key {
    if (bound.length > RANGE_BOUND_BYTES_MAX) throw keyTooLongError();
    if (bound === "") return `${this.#folder}/` as Key;
    const exact = pathOfTuple(bound);
    if (exact !== null) return this.#folder + exact as Key;
    const text = pathOfTuple(bound.slice(0, -1));
    const last = bound.at(-1);
    if (text === null || (last !== "\0" && last !== "\xff")) throw invalidKeyEncodingError();
    return this.#folder + text + (last === "\0" ? justAfter : "0") as Key;
  }
}

function keyTooLongError(): ApiError {
  return new ApiError("invalid_key", "A key is larger than 2,048 bytes.");
}

function invalidKeyEncodingError(): ApiError {
  return new ApiError("invalid_key", "A key or cursor is not in the encoding of Deno KV.");
}

/** The size of a key of the maximum length that has a versionstamp appended. */
export const VERSIONSTAMPED_KEY_BYTES_MAX = REQUEST_MAX.readKeyBytes + 22;

/** A list cursor may point just after any key. */
const RANGE_BOUND_BYTES_MAX = VERSIONSTAMPED_KEY_BYTES_MAX + 1;
