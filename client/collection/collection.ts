// Keys under one prefix, whose values have one schema.

import {
  asyncMethods,
  type DeleteAnswer,
  type Json,
  type PutAnswer,
  refuseSurplus,
  syncMethods,
} from "@raftkv/core/api";
import { checkOptionNames, type OptionNames } from "../option_names.ts";
import { KeyPrefix } from "../wire/key_prefix.ts";
import { attachRawValue, rawValueOf } from "../wire/raw_json.ts";
import {
  LIST_OPTIONS,
  type ListOptions,
  PAGE_SIZE_MAX,
  type PutOptions,
  type ReadOptions,
  type RemoveOptions,
  type WriteCondition,
} from "../options.ts";
import {
  SchemaError,
  schemaErrorFromException,
  type StandardSchema,
  unwrapValidationResult,
  validated,
} from "./standard_schema.ts";
import type { Entry, StoredEntry } from "../txn/txn_operation.ts";
import type { LifecycleContext } from "../watch/lifecycle.ts";
import { Mirror, type MirrorOptions } from "../watch/mirror.ts";
import { WATCH_OPTIONS, type WatchEvent, type WatchOptions } from "../watch/watch_event.ts";

/** The part of {@linkcode Kv} that a collection uses. */
export interface EntryStore {
  /** Reads a key; null if it does not exist. */
  get(key: string, options?: ReadOptions): Promise<Entry | null>;
  /** Sets a key. */
  put(key: string, value: Json, options?: PutOptions): Promise<PutAnswer>;
  /** Replaces a value with the result of `change`. */
  update(
    key: string,
    change: (found: Entry | null) => Promise<Json>,
    options?: Omit<PutOptions, keyof WriteCondition>,
  ): Promise<PutAnswer>;
  /** Deletes a key. */
  delete(key: string, options?: RemoveOptions): Promise<DeleteAnswer>;
  /** Iterates over entries. */
  list(options: ListOptions): AsyncIterable<Entry>;
  /** Watches keys. */
  watch(options: WatchOptions): AsyncIterable<WatchEvent>;
}

/** How a collection ({@linkcode Kv.collection}) handles stored values that do not match its schema. */
export interface CollectionOptions {
  /**
   * Called with the error if `get`, `list`, `watch` or `mirror` finds a value that does not match the
   * schema, except in an event's `prevKv`. They then treat its key as missing: a watch yields a
   * `delete` event for a write of such a value. If it is not given, they throw the error, but a
   * mirror that has loaded keeps its last valid state. Writes and `update` always throw it.
   */
  readonly onInvalid?: ((error: SchemaError) => unknown) | undefined;
}

const COLLECTION_OPTIONS: OptionNames<CollectionOptions> = { onInvalid: true };

// A collection selects its keys itself, and would replace a selector.
const ENTRY_LIST_OPTIONS = withoutSelectors(LIST_OPTIONS);
const ENTRY_WATCH_OPTIONS = withoutSelectors(WATCH_OPTIONS);

/**
 * The keys under a prefix, with typed values. The schema checks each value before it is written,
 * and again after it is read, because an earlier version of the program may have written it.
 *
 * ```ts
 * import { connect } from "@raftkv/client";
 * import { z } from "zod";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * const users = kv.collection("users/", z.object({ name: z.string() }));
 * await users.put("7", { name: "Ada" });
 * const user = await users.get("7"); // user?.value.name is "Ada"
 * ```
 *
 * Its methods throw {@linkcode SchemaError} for a value that does not match the schema, unless
 * {@linkcode CollectionOptions.onInvalid} handles it. Otherwise they throw the same errors as
 * {@linkcode Kv}.
 */
export class Collection<Input, Output> {
  readonly #kv: EntryStore;
  readonly #prefix: KeyPrefix;
  readonly #schema: StandardSchema<Input, Output>;
  readonly #onInvalid: CollectionOptions["onInvalid"];
  readonly #watching: LifecycleContext;

  /** Creates the collection. Its methods take and return keys without the prefix. */
  constructor(
    kv: EntryStore,
    prefix: string,
    { schema, options, watching }: {
      readonly options: CollectionOptions | undefined;
      readonly schema: StandardSchema<Input, Output>;
      readonly watching: LifecycleContext;
    },
  ) {
    checkOptionNames(options, COLLECTION_OPTIONS);
    this.#kv = kv;
    this.#prefix = new KeyPrefix(prefix);
    this.#schema = schema;
    this.#onInvalid = options?.onInvalid;
    this.#watching = watching;
  }

  /**
   * Reads an entry; null if it does not exist.
   *
   * @example
   * ```ts
   * declare const ports: Collection<number, number>;
   * const port = (await ports.get("api"))?.value ?? 80;
   * ```
   */
  async get(name: string, options: ReadOptions = {}): Promise<StoredEntry<Output> | null> {
    const found = await this.#kv.get(this.#prefix.add(name), options);
    return found === null ? null : await this.#valid(found);
  }

  /**
   * Validates a value, and writes the schema's output for it.
   *
   * @example
   * ```ts
   * declare const ports: Collection<number, number>;
   * await ports.put("api", 8080);
   * ```
   */
  async put(name: string, value: Input, options: PutOptions = {}): Promise<PutAnswer> {
    const result = this.#schema["~standard"].validate(value);
    // A needless `await` would let a later write of the same key start first.
    const output = unwrapValidationResult(name, "then" in result ? await result : result);
    return await this.#kv.put(this.#prefix.add(name), output as Json, options);
  }

  /**
   * Replaces an entry with the result of `change`, which is called again if another client changes
   * the entry meanwhile. It gets null if the entry does not exist.
   *
   * @example
   * ```ts
   * declare const ports: Collection<number, number>;
   * await ports.update("next", (port) => (port ?? 9000) + 1);
   * ```
   */
  async update(
    name: string,
    change: (value: Output | null) => Input | Promise<Input>,
    options: Omit<PutOptions, keyof WriteCondition> = {},
  ): Promise<PutAnswer> {
    return await this.#kv.update(this.#prefix.add(name), async (found) => {
      const before = found === null ? null : (await this.#typed(found)).value;
      const value = await change(before);
      return await validated(this.#schema, { key: name, value }) as Json;
    }, options);
  }

  /**
   * Deletes an entry.
   *
   * @example
   * ```ts
   * declare const ports: Collection<number, number>;
   * await ports.delete("api");
   * ```
   */
  async delete(name: string, options: RemoveOptions = {}): Promise<DeleteAnswer> {
    return await this.#kv.delete(this.#prefix.add(name), options);
  }

  /**
   * Iterates over the entries in the order of their names.
   *
   * @example
   * ```ts
   * declare const ports: Collection<number, number>;
   * for await (const { key, value } of ports.list()) console.log(key, value);
   * ```
   */
  async *list(
    options: Omit<ListOptions, "prefix" | "start" | "end" | "keysOnly"> = {},
  ): AsyncGenerator<StoredEntry<Output>, void, undefined> {
    checkOptionNames(options, ENTRY_LIST_OPTIONS);
    let left = options.maxItems ?? Infinity;
    // Skipped entries do not count, so the list may have to read more than `maxItems`.
    const mayReadMore = this.#onInvalid !== undefined && left > 0 && left < Infinity;
    const pages = mayReadMore
      ? { pageSize: Math.min(left, PAGE_SIZE_MAX), ...options, maxItems: Infinity }
      : options;
    for await (const entry of this.#kv.list({ ...pages, prefix: this.#prefix.text })) {
      const valid = await this.#valid(entry);
      if (valid === null) continue;
      yield valid;
      if (--left <= 0) return;
    }
  }

  /**
   * Watches the entries.
   *
   * @example
   * ```ts
   * declare const ports: Collection<number, number>;
   * for await (const event of ports.watch({ initial: true })) console.log(event);
   * ```
   */
  watch(
    options: Omit<WatchOptions, "prefix" | "start" | "end" | "key"> = {},
  ): AsyncGenerator<WatchEvent<Output>, void, undefined> {
    checkOptionNames(options, ENTRY_WATCH_OPTIONS);
    const { only, ...unfiltered } = options;
    const { after } = options;
    const name = after?.entry?.key ?? after?.key;
    const position = name === undefined
      ? {}
      : { after: { revision: after!.revision, key: this.#prefix.add(name) } };
    // With `onInvalid`, the put of an invalid value becomes a delete event. The node cannot know
    // which puts those are, so it must not filter.
    const asked = only === "delete" && this.#onInvalid !== undefined ? unfiltered : options;
    return this.#typedEvents(
      this.#kv.watch({ ...asked, ...position, prefix: this.#prefix.text }),
      only,
    );
  }

  /**
   * Copies the entries into memory, and keeps them current. Without `onInvalid`, the mirror keeps
   * its last valid state for as long as a value does not match the schema. After the first load, a
   * value also counts as invalid if the validator throws an exception for it.
   *
   * @example
   * ```ts
   * declare const ports: Collection<number, number>;
   * const port = (await ports.mirror()).get("api") ?? 80;
   * ```
   */
  mirror(options: MirrorOptions = {}): Promise<Mirror<Output>> {
    return Mirror.open(this.#watching, {
      options,
      prefix: this.#prefix.text,
      convert: (entry, { isLoaded }) => this.#valid(entry, { catchesAll: isLoaded }),
    });
  }

  async *#typedEvents(
    events: AsyncIterable<WatchEvent>,
    only: WatchOptions["only"],
  ): AsyncGenerator<WatchEvent<Output>, void, undefined> {
    for await (const event of events) {
      const typed = await this.#typedEvent(event);
      const isChange = typed.type === "put" || typed.type === "delete";
      if (!isChange || typed.type === (only ?? typed.type)) yield typed;
    }
  }

  async #typedEvent(event: WatchEvent): Promise<WatchEvent<Output>> {
    if (event.type === "bookmark") return event;
    const { revision } = event;
    if (event.type === "reset") {
      const entries = await Promise.all(event.entries.map((entry) => this.#valid(entry)));
      return { type: "reset", revision, entries: entries.filter((entry) => entry !== null) };
    }
    const { prevKv } = event;
    const before = prevKv === undefined
      ? {}
      : { prevKv: prevKv && await this.#valid(prevKv, { isReported: false }) };
    const entry = event.type === "put" ? await this.#valid(event.entry) : null;
    if (entry !== null) return { type: "put", revision, entry, ...before };
    const key = this.#prefix.remove(event.type === "put" ? event.entry.key : event.key);
    return { type: "delete", revision, key, ...before };
  }

  /**
   * Validates an entry. For an invalid one, returns null if `onInvalid` is set, and otherwise throws.
   */
  async #valid(
    entry: Entry,
    { isReported = true, catchesAll = false } = {},
  ): Promise<StoredEntry<Output> | null> {
    const onInvalid = this.#onInvalid;
    try {
      return await this.#typed(entry);
    } catch (thrown) {
      const isInvalid = thrown instanceof SchemaError;
      if (!isInvalid && !catchesAll) throw thrown;
      const error = isInvalid
        ? thrown
        : schemaErrorFromException(this.#prefix.remove(entry.key), thrown);
      if (onInvalid === undefined) throw error;
      if (isReported) await onInvalid(error);
      return null;
    }
  }

  async #typed(entry: Entry): Promise<StoredEntry<Output>> {
    const key = this.#prefix.remove(entry.key);
    const value = await validated(this.#schema, { key, value: entry.value });
    return attachRawValue({ ...entry, key, value }, rawValueOf(entry));
  }
}

refuseSurplus(Collection.prototype, {
  ...syncMethods(1, "list", "watch"),
  ...asyncMethods(1, "mirror"),
  ...asyncMethods(2, "get", "delete"),
  ...asyncMethods(3, "put", "update"),
});

function withoutSelectors<Kind>(known: Readonly<Record<string, Kind>>): Record<string, Kind> {
  return Object.fromEntries(Object.entries(known).filter(([, kind]) => kind !== "selector"));
}
