// The index of the current records: a tree of pages, each with the addresses of its records in the
// order of their keys.

import { invariant } from "../../assert.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";
import type { Address } from "../records/address.ts";
import type { Arena, ArenaReader } from "../records/arena.ts";
import { type Key, KEY_FIRST } from "../records/key.ts";
import {
  encodeRecordIntoArena,
  type NewRecord,
  type StoredRecord,
} from "../records/stored_record.ts";
import {
  type Pair,
  type PairVisitor,
  Tree,
  type TreeReader,
  type TreeReaderWithFloor,
} from "../records/tree.ts";
import {
  type KeyLocationInPage,
  locateKeyInPage,
  PAGE_RECORDS_MAX,
  PAGE_RECORDS_MIN,
  type RecordAddressPage,
} from "./record_page.ts";

/** The pages of the index, keyed by their `start`. The first page starts at {@linkcode KEY_FIRST}. */
type PageTreeView = TreeReaderWithFloor<RecordAddressPage>;

/** The memory of an address, with its share of a partly filled page. */
const HEAP_BYTES_PER_ADDRESS = 16;

/** Read access to the current records or a view of them. */
export class RecordReader implements TreeReader<StoredRecord> {
  /** The number of keys. */
  size: number;
  readonly #pages: PageTreeView;
  readonly #arena: ArenaReader;
  /**
   * The key of the last lookup, whose location is cached until the next change. That pays because a
   * write follows the read of its key, and `lower` is called again with the key that it returned.
   */
  protected lastKey: Key | null = null;
  #lastLocation: KeyLocationInPage | null = null;
  /** The position at which the last scan has stopped. The next one often resumes there. */
  #scanPage: RecordAddressPage | null = null;
  #scanAt = 0;

  /** Creates a reader of the `size` records in `pages`. */
  constructor(pages: PageTreeView, arena: ArenaReader, size: number) {
    this.#pages = pages;
    this.#arena = arena;
    this.size = size;
  }

  /** Returns the record of `key`, or undefined. */
  get(key: Key): StoredRecord | undefined {
    const { page, at, isFound } = this.locate(key);
    return isFound ? this.read(page.addresses[at]!, key) : undefined;
  }

  /** Visits the records from `start` on, as {@linkcode TreeReader} describes. */
  scan(start: Key, visit: PairVisitor<StoredRecord>): void {
    this.scanRecords(start, (record) => visit(record.key, record));
  }

  /** Visits the records from `start` on, like `scan`, but without decoding their keys. */
  scanRecords(start: Key, visit: (record: StoredRecord) => boolean): void {
    const first = this.locate(start);
    this.#pages.scan(first.page.start, (_, page) => {
      const { addresses } = page;
      let at = page === first.page ? first.at : 0;
      try {
        while (at < addresses.length && visit(this.read(addresses[at]!))) at++;
        return at === addresses.length;
      } catch (thrown) {
        this.#arena.readAhead?.(addresses.slice(at));
        throw thrown;
      } finally {
        this.#scanPage = page;
        this.#scanAt = at;
      }
    });
  }

  /** Returns the first record at or after `key`, or undefined. */
  ceiling(key: Key): Pair<StoredRecord> | undefined {
    let found: Pair<StoredRecord> | undefined;
    this.scanRecords(key, (record) => {
      found = [record.key, record];
      return false;
    });
    return found;
  }

  /** Returns the last record before `key`, or the last of all if `key` is null, or undefined. */
  lower(key: Key | null): Pair<StoredRecord> | undefined {
    const location = key === null ? null : this.locate(key);
    const isInPage = location !== null && location.at > 0;
    const page = isInPage ? location.page : this.#pages.lower(location?.page.start ?? null)?.[1];
    if (page === undefined || page.addresses.length === 0) return undefined;
    const at = (isInPage ? location.at : page.addresses.length) - 1;
    const record = this.#readBackwards(page, at);
    this.lastKey = record.key;
    this.#lastLocation = { page, at, isFound: true };
    return [record.key, record];
  }

  /** Returns the number of keys from `start` to before `end`, or to the last key if that is null. */
  count(start: Key, end: Key | null): number {
    if (end !== null && end <= start) return 0;
    const last = end === null ? null : this.locate(end);
    const first = this.locate(start);
    let count = -first.at;
    this.#pages.scan(first.page.start, (_, page) => {
      count += page === last?.page ? last.at : page.addresses.length;
      return page !== last?.page;
    });
    return count;
  }

  /**
   * Returns the page of a key and the key's position in it, from the cache if it was the last
   * lookup.
   */
  protected locate(key: Key): KeyLocationInPage {
    if (key !== this.lastKey) {
      const page = this.#pages.floor(key)!;
      const near = page === this.#scanPage ? this.#scanAt : undefined;
      this.#lastLocation = locateKeyInPage(page, key, { arena: this.#arena, near });
      this.lastKey = key;
    }
    return this.#lastLocation!;
  }

  /** Decodes the record at an address. Passing its `key`, if known, saves decoding that. */
  protected read(address: Address, key: Key | null = null): StoredRecord {
    return this.#arena.read(address, key);
  }

  /** Reads a record of a descending scan. */
  #readBackwards(page: RecordAddressPage, at: number): StoredRecord {
    this.#scanPage = page;
    this.#scanAt = at;
    try {
      return this.read(page.addresses[at]!);
    } catch (thrown) {
      this.#arena.readAhead?.(page.addresses.slice(0, at).reverse());
      throw thrown;
    }
  }
}

/** The current records. The arena must keep a record for as long as the table has its address. */
export class RecordTable extends RecordReader {
  readonly #pages: Tree<RecordAddressPage>;
  readonly #arena: Arena;
  #epoch = 0;
  #keyBytes = 0;

  /** Creates an empty table of records in `arena`. */
  constructor(arena: Arena) {
    const pages = new Tree<RecordAddressPage>();
    super(pages, arena, 0);
    pages.set(KEY_FIRST, { epoch: 0, start: KEY_FIRST, addresses: [] });
    this.#pages = pages;
    this.#arena = arena;
  }

  /**
   * The memory that the index counts for against the quota: as much as a tree with every key would
   * take. The pages really take less, but every release must compute the same figure.
   */
  get indexBytes(): number {
    return this.#keyBytes + this.size * HEAP_OVERHEAD_BYTES_BY_ITEM.treeKey;
  }

  /** The memory that the index really takes. */
  get heapBytes(): number {
    return this.size * HEAP_BYTES_PER_ADDRESS;
  }

  /** Returns the address of the record of `key`, or undefined. */
  find(key: Key): Address | undefined {
    const { page, at, isFound } = this.locate(key);
    return isFound ? page.addresses[at] : undefined;
  }

  /** Writes a record. The previous one of its key remains in the arena. */
  write(record: NewRecord): void {
    this.place(record.key, encodeRecordIntoArena(this.#arena, record));
  }

  /** Sets the address of the record of `key`. */
  place(key: Key, address: Address): void {
    const { page, at, isFound } = this.locate(key);
    const { addresses } = this.#writable(page);
    if (isFound) {
      addresses[at] = address;
      return;
    }
    if (at === addresses.length) addresses.push(address);
    else addresses.splice(at, 0, address);
    this.size++;
    this.#keyBytes += key.length;
    if (addresses.length <= PAGE_RECORDS_MAX) return;
    // After an append at the end, only two records move, so that ascending keys leave nearly full
    // pages. If only one moved, descending keys would each get a page of their own.
    const moved = addresses.splice(at === PAGE_RECORDS_MAX ? at - 1 : PAGE_RECORDS_MAX / 2);
    const start = this.read(moved[0]!).key;
    this.#pages.set(start, { epoch: this.#epoch, start, addresses: moved });
  }

  /** Deletes `key`. Its record remains in the arena. */
  delete(key: Key): void {
    const { page, at, isFound } = this.locate(key);
    if (!isFound) return;
    this.#keyBytes -= key.length;
    this.#remove(page, { at, count: 1 });
  }

  /**
   * Deletes several current records, as `delete` does. Records that are adjacent in a page are
   * removed in one step.
   */
  deleteAll(records: readonly StoredRecord[]): void {
    for (let next = 0; next < records.length;) {
      const { page, at } = this.locate(records[next]!.key);
      let count = 0;
      while (next < records.length && page.addresses[at + count] === records[next]!.address) {
        this.#keyBytes -= records[next++]!.key.length;
        count++;
      }
      invariant(count > 0, "only the current record of a key is deleted");
      this.#remove(page, { at, count });
    }
  }

  /** Returns a view of the current records in constant time. Later writes do not affect it. */
  view(arena: ArenaReader): RecordReader {
    this.#epoch++;
    return new RecordReader(this.#pages.view(), arena, this.size);
  }

  #remove(
    page: RecordAddressPage,
    { at, count }: { readonly at: number; readonly count: number },
  ): void {
    const { start, addresses } = this.#writable(page);
    addresses.splice(at, count);
    this.size -= count;
    if (addresses.length >= PAGE_RECORDS_MIN) return;
    const before = this.#pages.lower(start)?.[1];
    if (before === undefined) return;
    const freeSlots = PAGE_RECORDS_MAX - PAGE_RECORDS_MIN - before.addresses.length;
    if (addresses.length > Math.max(0, freeSlots)) return;
    this.#writable(before).addresses.push(...addresses);
    this.#pages.delete(start);
  }

  /** Copy on write: returns the page as an object that no view shares, so that it may be changed. */
  #writable(page: RecordAddressPage): RecordAddressPage {
    this.lastKey = null;
    if (page.epoch === this.#epoch) return page;
    const own = { epoch: this.#epoch, start: page.start, addresses: page.addresses.slice() };
    this.#pages.set(own.start, own);
    return own;
  }
}
