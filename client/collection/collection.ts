/**
 * Keys under one prefix, whose values have one schema.
 *
 * @module
 */

import type { DeleteAnswer, Json, PutAnswer } from "@raftkv/core/api";
import { keepRaw, rawOf } from "../http/raw_json.ts";
import type { ListOptions, PutOptions, ReadOptions, RemoveOptions } from "../options.ts";
import { type StandardSchema, validated } from "./standard_schema.ts";
import type { Entry, StoredEntry } from "../txn/txn_operation.ts";
import { withValues } from "../watch/watcher.ts";
import type { WatchEvent, WatchOptions } from "../watch/watch_event.ts";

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
    options?: PutOptions,
  ): Promise<PutAnswer>;
  /** Deletes a key. */
  delete(key: string, options?: RemoveOptions): Promise<DeleteAnswer>;
  /** Iterates over entries. */
  list(options: ListOptions): AsyncIterable<Entry>;
  /** Watches keys. */
  watch(options: WatchOptions): AsyncIterable<WatchEvent>;
}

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
 * Its methods throw {@linkcode SchemaError} for a value that does not match the schema, and
 * otherwise the same errors as {@linkcode Kv}.
 */
export class Collection<Input, Output> {
  readonly #kv: EntryStore;
  readonly #prefix: string;
  readonly #schema: StandardSchema<Input, Output>;

  /** Creates the collection. Its methods take and return keys without the prefix. */
  constructor(kv: EntryStore, prefix: string, schema: StandardSchema<Input, Output>) {
    this.#kv = kv;
    this.#prefix = prefix;
    this.#schema = schema;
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
    const found = await this.#kv.get(this.#prefix + name, options);
    return found === null ? null : await this.#typed(found);
  }

  /**
   * Writes an entry, as the schema returns it.
   *
   * @example
   * ```ts
   * declare const ports: Collection<number, number>;
   * await ports.put("api", 8080);
   * ```
   */
  async put(name: string, value: Input, options: PutOptions = {}): Promise<PutAnswer> {
    const output = await validated(this.#schema, { key: name, value });
    return await this.#kv.put(this.#prefix + name, output as Json, options);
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
    options: PutOptions = {},
  ): Promise<PutAnswer> {
    return await this.#kv.update(this.#prefix + name, async (found) => {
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
  delete(name: string, options: RemoveOptions = {}): Promise<DeleteAnswer> {
    return this.#kv.delete(this.#prefix + name, options);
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
    for await (const entry of this.#kv.list({ ...options, prefix: this.#prefix })) {
      yield await this.#typed(entry);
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
    const { after } = options;
    const name = after?.entry?.key ?? after?.key;
    const position = name === undefined
      ? {}
      : { after: { revision: after?.revision ?? 0, key: this.#prefix + name } };
    return this.#typedEvents(this.#kv.watch({ ...options, ...position, prefix: this.#prefix }));
  }

  async *#typedEvents(
    events: AsyncIterable<WatchEvent>,
  ): AsyncGenerator<WatchEvent<Output>, void, undefined> {
    for await (const event of events) {
      const typed = await withValues(event, (entry) => this.#typed(entry));
      yield typed.type === "delete" ? { ...typed, key: this.#nameOf(typed.key) } : typed;
    }
  }

  async #typed(entry: Entry): Promise<StoredEntry<Output>> {
    const key = this.#nameOf(entry.key);
    const value = await validated(this.#schema, { key, value: entry.value });
    return keepRaw({ ...entry, key, value }, rawOf(entry));
  }

  #nameOf(key: string): string {
    return key.slice(this.#prefix.length);
  }
}
