// The operations of a transaction, each with the type of its result.

import { checkArguments, type Json, type KeyValueJson } from "@raftkv/core/api";
import { type DeleteSelection, deletionFields } from "./deletion.ts";
import { type Selection, SELECTION_OPTIONS, selectionFields } from "./selection.ts";
import type { Kept } from "../wire/raw_json.ts";
import { type Storable, valueFields } from "./value.ts";
import { checkOptionNames, type OptionNames } from "../option_names.ts";

/** The new state of a key after a write. */
export interface Written {
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** The revision of this write. */
  readonly modRevision: number;
  /** The number of writes since it was created; 1 for a new key. */
  readonly version: number;
}

/** A key with its value and metadata, such as its revisions and lease. */
export interface Entry<T = Json> extends Omit<KeyValueJson, "value"> {
  /** The value. If `encoding` is `base64`, it is base64 text, which {@linkcode bytesOf} decodes. */
  readonly value: T;
}

/** An entry that was read. Copies of it (`{ ...entry }`) lack `raw` and `bytes`. */
export interface StoredEntry<T = Json> extends Entry<T>, Kept {}

/** An operation of a transaction, such as `put(…)` or `get(…)`, with the type of its result. */
export interface TxnOperation<Result> {
  /** The operation as it is sent in a transaction's request. */
  readonly json: Readonly<Record<string, unknown>>;
  /** Converts the response into the result. */
  readonly read: (response: never) => Result;
}

/** The result of {@linkcode put}. */
export interface PutResult<T = Json> extends Written {
  /** The id of the key's lease, if it has one. */
  readonly lease?: string;
  /** The previous entry, if `prevKv` is set; null if there was none. */
  readonly prevKv?: StoredEntry<T> | null;
}

/** The result of {@linkcode remove} and {@linkcode removeAll}. */
export interface DeleteResult<T = Json> {
  /** The number of deleted keys. */
  readonly deleted: number;
  /** The deleted entries, if `prevKv` is set. */
  readonly prevKvs?: readonly StoredEntry<T>[];
}

/** The result of {@linkcode range}. */
export interface RangeResult<T = Json> {
  /** The entries, up to the limit. */
  readonly items: readonly StoredEntry<T>[];
  /** The number of keys in the whole range. */
  readonly count: number;
  /** Whether there are more keys than the limit. */
  readonly more: boolean;
}

/** The result of {@linkcode increment}. */
export interface IncrementResult extends Written {
  /** The new value of the counter. `JSON.stringify` writes it as a string of digits. */
  readonly value: bigint;
}

/** The lifetime of a key; it lives until it is deleted if nothing is given. */
export interface Lifetime {
  /** Whole seconds until the key is deleted. It cannot be combined with `lease`. */
  readonly ttl?: number;
  /** The lease to attach the key to. The key is deleted when the lease ends. */
  readonly lease?: { readonly id: string } | string;
}

/** Creates a transaction operation that sets a key. */
export function put<T = Json, Stored = T>(
  key: string,
  value: Storable<Stored>,
  options: Lifetime & { readonly prevKv?: boolean } = {},
): TxnOperation<PutResult<T>> {
  checkArguments(arguments, 3);
  checkOptionNames(options, TXN_PUT_OPTIONS);
  const { prevKv } = options;
  return createTxnOperation("put", {
    key,
    ...valueFields(value),
    ...lifetimeFields(options),
    prevKv,
  });
}

const TXN_PUT_OPTIONS: OptionNames<Parameters<typeof put>[2]> = {
  ttl: true,
  lease: true,
  prevKv: true,
};

/** Creates a transaction operation that reads a key. Its result is null if the key does not exist. */
export function get<T = Json>(key: string): TxnOperation<StoredEntry<T> | null> {
  checkArguments(arguments, 1);
  return {
    json: { get: { key } },
    read: ({ kv }: { readonly kv: StoredEntry<T> | null }) => kv,
  };
}

/** Creates a transaction operation that deletes a key. */
export function remove<T = Json>(
  key: string,
  options: { readonly prevKv?: boolean } = {},
): TxnOperation<DeleteResult<T>> {
  checkArguments(arguments, 2);
  checkOptionNames(options, TXN_REMOVE_OPTIONS);
  return createTxnOperation("delete", { key, prevKv: options.prevKv });
}

const TXN_REMOVE_OPTIONS: OptionNames<Parameters<typeof remove>[1]> = { prevKv: true };

/** Creates a transaction operation that deletes the keys of a selection, or with `all` every key. */
export function removeAll<T = Json>(
  selection: DeleteSelection,
  options: { readonly prevKv?: boolean } = {},
): TxnOperation<DeleteResult<T>> {
  checkArguments(arguments, 2);
  checkOptionNames(options, TXN_REMOVE_OPTIONS);
  return createTxnOperation("delete", { ...deletionFields(selection), prevKv: options.prevKv });
}

/** Creates a transaction operation that reads the keys of a selection. */
export function range<T = Json>(
  selection: Selection & {
    /** The greatest number of keys, from 1 to 1,000; 100 if not given. */
    readonly limit?: number;
    /** Whether to read in descending order of the keys. */
    readonly reverse?: boolean;
    /** Whether to leave out the values. */
    readonly keysOnly?: boolean;
  },
): TxnOperation<RangeResult<T>> {
  checkArguments(arguments, 1);
  checkOptionNames(selection, TXN_RANGE_OPTIONS);
  const { limit, reverse, keysOnly } = selection;
  const order = reverse === true ? "desc" : undefined;
  return createTxnOperation("range", { ...selectionFields(selection), limit, order, keysOnly });
}

const TXN_RANGE_OPTIONS: OptionNames<Parameters<typeof range>[0]> = {
  ...SELECTION_OPTIONS,
  limit: true,
  reverse: "flag",
  keysOnly: true,
};

/** The step and the bounds of a counter: 64-bit integers. */
export interface IncrementBounds {
  /** The number to add; 1 if not given. */
  readonly delta?: bigint | number;
  /** The smallest allowed result. */
  readonly min?: bigint | number;
  /** The greatest allowed result. */
  readonly max?: bigint | number;
}

const TXN_INCREMENT_OPTIONS: OptionNames<IncrementBounds> = {
  delta: true,
  min: true,
  max: true,
};

/** Creates a transaction operation that adds to a counter. A key that does not exist counts as 0. */
export function increment(
  key: string,
  bounds: IncrementBounds = {},
): TxnOperation<IncrementResult> {
  checkArguments(arguments, 2);
  checkOptionNames(bounds, TXN_INCREMENT_OPTIONS);
  return {
    json: { increment: { key, ...incrementFields(bounds) } },
    read: incrementResultOf,
  };
}

/** Returns the fields of an increment as strings, which keep all 64 bits. */
export function incrementFields(
  { delta, min, max }: IncrementBounds,
): Readonly<Record<string, string>> {
  return {
    ...delta === undefined ? {} : { delta: `${delta}` },
    ...min === undefined ? {} : { min: `${min}` },
    ...max === undefined ? {} : { max: `${max}` },
  };
}

/** Converts the response of an increment, whose value is a string. */
export function incrementResultOf(
  response: Written & { readonly value: string },
): IncrementResult {
  const result = { ...response, value: BigInt(response.value) };
  return Object.defineProperty(result, "toJSON", { value: () => response });
}

/** Converts a key's lifetime into the request fields `ttl` and `lease`. */
export function lifetimeFields({ ttl, lease }: Lifetime): {
  readonly ttl?: number;
  readonly lease?: string;
} {
  const id = typeof lease === "object" ? lease.id : lease;
  // Without this check, the key would stay forever.
  if (lease !== undefined && typeof id !== "string") {
    throw new TypeError("Cannot use a lease: It has no id");
  }
  return { ...ttl === undefined ? {} : { ttl }, ...id === undefined ? {} : { lease: id } };
}

function createTxnOperation<Result>(
  kind: string,
  fields: Readonly<Record<string, unknown>>,
): TxnOperation<Result> {
  return { json: { [kind]: fields }, read: (response: Result) => response };
}
