// The conditions of a transaction.

import { type Selection, selectionFields } from "./selection.ts";
import { type Storable, valueFields } from "./value.ts";

/** A comparison operator. */
export type Relation = "=" | "!=" | "<" | ">";

/** A condition, made by {@linkcode when}, {@linkcode whenEvery} or {@linkcode whenCount}. */
export interface Compare {
  /** Its JSON in a request. */
  readonly json: Readonly<Record<string, unknown>>;
}

/** Marks the JSON of a condition to whose key a namespace must not add its prefix. It is not sent. */
export const HAS_FULL_KEY: unique symbol = Symbol.for("raftkv.hasFullKey");

/** A state of a key: an entry that was read, or the result of a write. */
export interface Seen {
  /** The revision of its last change. */
  readonly modRevision: number;
}

/**
 * Returns the revision of a state of a key; null if the key did not exist.
 *
 * @throws {TypeError} for anything else, such as a state that is undefined by mistake
 */
export function revisionOf(seen: Seen | null): number | null {
  const revision = seen === null ? null : seen?.modRevision;
  if (revision === null || Number.isSafeInteger(revision)) return revision;
  throw new TypeError(
    "Cannot check that a key is unchanged: Pass an entry, or null if the key must not exist",
  );
}

/** Creates conditions on a key, or on every key of a selection. */
export interface Comparable {
  /** The key exists. */
  exists(): Compare;
  /** The key does not exist. */
  isMissing(): Compare;
  /** The key has not changed since this state; for null, it does not exist. */
  isUnchanged(seen: Seen | null): Compare;
  /** Compares its value, by the stored bytes. */
  value<T>(relation: Relation, value: Storable<T>): Compare;
  /** Compares the revision of its last change. */
  modRevision(relation: Relation, revision: number): Compare;
  /** Compares the revision at which it was created; 0 if it does not exist. */
  createRevision(relation: Relation, revision: number): Compare;
  /** Compares the number of its writes; 0 if it does not exist. */
  version(relation: Relation, version: number): Compare;
  /** Compares its lease; 0 if it has none. */
  lease(relation: Relation, lease: string): Compare;
}

/** Creates conditions on a number of keys. */
export interface Countable {
  /** Compares the number. */
  is(relation: Relation, count: number): Compare;
}

/** Starts a condition on one key: `when("a").isMissing()`. */
export function when(key: string): Comparable {
  return comparable({ key });
}

/** Starts a condition on every key of a selection. */
export function whenEvery(selection: Selection): Comparable {
  return comparable(selectionFields(selection));
}

/**
 * Starts a condition on the number of keys in a selection: `whenCount({ prefix: "a/" }).is("<",
 * 10)`.
 */
export function whenCount(selection: Selection): Countable {
  const keys = selectionFields(selection);
  return { is: (result, value) => compare({ ...keys, target: "count", result, value }) };
}

function comparable(keys: Readonly<Record<string, unknown>> | Selection): Comparable {
  const of = (target: string) => (result: Relation, value: unknown) =>
    compare({ ...keys, target, result, value });
  const isMissing = () => of("version")("=", 0);
  return {
    exists: () => of("version")(">", 0),
    isMissing,
    isUnchanged: (seen) => {
      const revision = revisionOf(seen);
      return revision === null ? isMissing() : of("mod")("=", revision);
    },
    value: (result, value) => compare({ ...keys, target: "value", result, ...valueFields(value) }),
    modRevision: of("mod"),
    createRevision: of("create"),
    version: of("version"),
    lease: (result, lease) => of("lease")(result, Number(lease)),
  };
}

function compare(json: Readonly<Record<string, unknown>>): Compare {
  return { json };
}
