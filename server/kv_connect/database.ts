// A database of Deno KV as a folder of the store. `key_path.ts` in the core lists the forms of keys.

import { createHash } from "node:crypto";
import { ApiError, isDatabaseName } from "@raftkv/core/api";
import { folderOfDatabase, pathOfTuple, tupleOfPath } from "@raftkv/core/deno-kv";
import type { Key, KeyRange } from "@raftkv/core/kv";
import { REQUEST_MAX } from "@raftkv/core/kv-connect";

/** Translates between the keys of one database and those of the store. */
export class Database {
  readonly name: string;
  /** A UUID that all nodes of the cluster give it. */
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
   * Returns the store's key for a key of the database.
   *
   * @throws {ApiError} if it is empty, too long or no tuple
   */
  keyOf(tuple: string): Key {
    if (tuple === "") throw new ApiError("invalid_key", "A key must have at least one part.");
    return this.#wholeKeyOf(tuple) as Key;
  }

  /** Returns the prefix of all keys that continue a key with further parts. */
  prefixOf(tuple: string): Key {
    return `${this.#wholeKeyOf(tuple)}/` as Key;
  }

  /** Returns the store's range for one of the database. A bound is a key, and then 0x00 or 0xff at most. */
  rangeOf(start: string, end: string): KeyRange {
    // No key lies between these two forms. Each keeps the range within the prefix that a role may have.
    return { start: this.#boundOf(start, "/"), end: this.#boundOf(end, "\0") };
  }

  /** Returns the key of the database for a key in its folder, or null if that has another form. */
  tupleOf(key: Key): string | null {
    return tupleOfPath(key.slice(this.#folder.length));
  }

  #wholeKeyOf(tuple: string): string {
    if (tuple.length > REQUEST_MAX.readKeyBytes) throw tooLong();
    const text = pathOfTuple(tuple);
    if (text === null) throw noTuple();
    return this.#folder + text;
  }

  #boundOf(bound: string, justAfter: string): Key {
    if (bound.length > BOUND_BYTES_MAX) throw tooLong();
    if (bound === "") return `${this.#folder}/` as Key;
    const exact = pathOfTuple(bound);
    if (exact !== null) return this.#folder + exact as Key;
    const text = pathOfTuple(bound.slice(0, -1));
    const last = bound.at(-1);
    if (text === null || (last !== "\0" && last !== "\xff")) throw noTuple();
    return this.#folder + text + (last === "\0" ? justAfter : "0") as Key;
  }
}

function tooLong(): ApiError {
  return new ApiError("invalid_key", "A key is larger than 2,048 bytes.");
}

function noTuple(): ApiError {
  return new ApiError("invalid_key", "A key or cursor is not in the encoding of Deno KV.");
}

/** A cursor may follow a key of full length with a versionstamp. */
const BOUND_BYTES_MAX = REQUEST_MAX.readKeyBytes + 23;
