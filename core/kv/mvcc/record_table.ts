/**
 * The current records: a tree from keys to addresses.
 *
 * @module
 */

import type { Address, Arena, ArenaReader } from "../records/arena.ts";
import type { Key } from "../records/key.ts";
import { type NewRecord, store, StoredRecord } from "../records/stored_record.ts";
import { type Pair, Tree, type TreeReader, type Visit } from "../records/tree.ts";

/** Read access to the current records or a view of them. */
export class RecordReader implements TreeReader<StoredRecord> {
  readonly #tree: TreeReader<Address>;
  readonly #arena: ArenaReader;

  /** Creates a reader of the records in `tree`. */
  constructor(tree: TreeReader<Address>, arena: ArenaReader) {
    this.#tree = tree;
    this.#arena = arena;
  }

  /** The number of keys. */
  get size(): number {
    return this.#tree.size;
  }

  /** Returns the record of `key`, or undefined. */
  get(key: Key): StoredRecord | undefined {
    const address = this.#tree.get(key);
    return address === undefined ? undefined : this.#read(key, address);
  }

  /** Visits the records from `start` on, as {@linkcode TreeReader} describes. */
  scan(start: Key, visit: Visit<StoredRecord>): void {
    this.#tree.scan(start, (key, address) => visit(key, this.#read(key, address)));
  }

  /** Returns the first record at or after `key`, or undefined. */
  ceiling(key: Key): Pair<StoredRecord> | undefined {
    return this.#pair(this.#tree.ceiling(key));
  }

  /** Returns the last record before `key`, or the last of all if `key` is null, or undefined. */
  lower(key: Key | null): Pair<StoredRecord> | undefined {
    return this.#pair(this.#tree.lower(key));
  }

  /** Returns the number of keys from `start` to before `end`, or to the last key if that is null. */
  count(start: Key, end: Key | null): number {
    return this.#tree.count(start, end);
  }

  #pair(pair: Pair<Address> | undefined): Pair<StoredRecord> | undefined {
    return pair === undefined ? undefined : [pair[0], this.#read(pair[0], pair[1])];
  }

  #read(key: Key, address: Address): StoredRecord {
    return new StoredRecord(this.#arena.blockOf(address), address, key);
  }
}

/** The current records. */
export class RecordTable extends RecordReader {
  readonly #tree: Tree<Address>;
  readonly #arena: Arena;

  /** Creates an empty table of records in `arena`. */
  constructor(arena: Arena) {
    const tree = new Tree<Address>();
    super(tree, arena);
    this.#tree = tree;
    this.#arena = arena;
  }

  /** The memory of the keys, without the records in the arena. */
  get indexBytes(): number {
    return this.#tree.memoryBytes;
  }

  /** Returns the address of the record of `key`, or undefined. */
  find(key: Key): Address | undefined {
    return this.#tree.get(key);
  }

  /** Writes a record. The previous one of its key remains in the arena. */
  write(record: NewRecord): void {
    this.#tree.set(record.key, store(this.#arena, record));
  }

  /** Sets the address of the record of `key`. */
  place(key: Key, address: Address): void {
    this.#tree.set(key, address);
  }

  /** Deletes `key`. Its record remains in the arena. */
  delete(key: Key): void {
    this.#tree.delete(key);
  }

  /** Removes keys, as `delete` does. */
  deleteAll(keys: readonly Key[]): void {
    this.#tree.deleteAll(keys);
  }

  /** Returns a view of the current records in constant time. Later writes do not affect it. */
  view(): RecordReader {
    return new RecordReader(this.#tree.view(), this.#arena.view());
  }
}
