// The conditions of a transaction.

import { checkArguments, refuseSurplus, syncMethods } from "@raftkv/core/api";
import { type Selection, SELECTION_OPTIONS, selectionFields } from "./selection.ts";
import { type Storable, valueFields } from "./value.ts";
import { checkOptionNames } from "../option_names.ts";

/** A comparison operator. */
export type Relation = "=" | "!=" | "<" | ">";

/** A condition, made by {@linkcode when}, {@linkcode whenEvery} or {@linkcode whenCount}. */
export interface Compare {
  /** The condition as it is sent in a transaction's request. */
  readonly json: Readonly<Record<string, unknown>>;
}

/**
 * Marks a condition whose key is already a full key, so that a namespace must not add its prefix.
 * The mark is not sent.
 */
export const HAS_FULL_KEY: unique symbol = Symbol.for("raftkv.hasFullKey");

/**
 * A known state of a key, to check later that it is unchanged: an entry that was read, or a write's
 * result.
 */
export interface Seen {
  /** The revision of the key's last change. */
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
  /** Requires that the key exists. */
  exists(): Compare;
  /** Requires that the key does not exist. */
  isMissing(): Compare;
  /** Requires that the key has not changed since `seen`, or for null that it does not exist. */
  isUnchanged(seen: Seen | null): Compare;
  /**
   * Compares the key's value with the given one, by their stored bytes. For a missing key the
   * condition is false, even with `!=`.
   */
  value<T>(relation: Relation, value: Storable<T>): Compare;
  /** Compares the revision of the key's last change. */
  modRevision(relation: Relation, revision: number): Compare;
  /** Compares the revision at which the key was created, which is 0 if it does not exist. */
  createRevision(relation: Relation, revision: number): Compare;
  /** Compares the number of writes since the key was created, which is 0 if it does not exist. */
  version(relation: Relation, version: number): Compare;
  /** Compares the id of the key's lease, which is 0 if it has none. */
  lease(relation: Relation, lease: string): Compare;
}

/** Creates conditions on the number of keys in a selection. */
export interface Countable {
  /** Compares the number of selected keys with `count`. */
  is(relation: Relation, count: number): Compare;
}

/** Starts a condition on one key: `when("a").isMissing()`. */
export function when(key: string): Comparable {
  checkArguments(arguments, 1);
  return createConditionBuilder({ key });
}

/** Starts a condition on every key of a selection. */
export function whenEvery(selection: Selection): Comparable {
  checkArguments(arguments, 1);
  checkOptionNames(selection, SELECTION_OPTIONS);
  return createConditionBuilder(selectionFields(selection));
}

/**
 * Starts a condition on the number of keys in a selection: `whenCount({ prefix: "a/" }).is("<",
 * 10)`.
 */
export function whenCount(selection: Selection): Countable {
  checkArguments(arguments, 1);
  checkOptionNames(selection, SELECTION_OPTIONS);
  const keys = selectionFields(selection);
  return refuseSurplus<Countable>({
    is: (result, value) => ({ json: { ...keys, target: "count", result, value } }),
  }, syncMethods(2, "is"));
}

function createConditionBuilder(keys: Readonly<Record<string, unknown>> | Selection): Comparable {
  const of = (target: string) => (result: Relation, value: unknown) => ({
    json: { ...keys, target, result, value },
  });
  const isMissing = () => of("version")("=", 0);
  return refuseSurplus<Comparable>({
    exists: () => of("version")(">", 0),
    isMissing,
    isUnchanged: (seen) => {
      const revision = revisionOf(seen);
      return revision === null ? isMissing() : of("mod")("=", revision);
    },
    value: (result, value) => ({
      json: { ...keys, target: "value", result, ...valueFields(value) },
    }),
    modRevision: of("mod"),
    createRevision: of("create"),
    version: of("version"),
    lease: (result, lease) => of("lease")(result, Number(lease)),
  }, COMPARABLE_SIGNATURES);
}

const COMPARABLE_SIGNATURES = {
  ...syncMethods(0, "exists", "isMissing"),
  ...syncMethods(1, "isUnchanged"),
  ...syncMethods(2, "value", "modRevision", "createRevision", "version", "lease"),
};
