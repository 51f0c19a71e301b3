// Old versions of keys: those that were replaced or deleted and are still readable. They have a tree of
// their own, ordered by key and revision, so that reads of the current revision do not slow down with
// the history.

import type { Address } from "../records/address.ts";
import type { Arena, ArenaReader } from "../records/arena.ts";
import { type Key, KEY_FIRST } from "../records/key.ts";
import type { StoredRecord } from "../records/stored_record.ts";
import { Tree, type TreeReader } from "../records/tree.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";

/** An old version and the revision that replaced or deleted it. */
export interface PastRecord {
  /** The old version. */
  readonly record: StoredRecord;
  /** The revision that replaced or deleted it. */
  readonly endRevision: number;
}

/** The old versions of a key, ordered by revision. Never empty. */
export interface OldKeyVersions {
  /**
   * The history's count of views when this object was created. If the count has grown since, a view
   * may share the object, and it must be copied before a change.
   */
  readonly epoch: number;
  /**
   * Three numbers for each version: its `modRevision`, its end revision, and its address in the
   * arena. A view ignores numbers that are appended after its own `end`.
   */
  fields: number[];
  /**
   * Whether a view may share the `fields` array, which must then be copied before a number in it is
   * overwritten.
   */
  isShared: boolean;
  /** The index in `fields` of the oldest version that is not dropped. */
  start: number;
  /** The index in `fields` after the newest version. */
  end: number;
}

const MOD_REVISION_OFFSET = 0;
const END_REVISION_OFFSET = 1;
const ARENA_ADDRESS_OFFSET = 2;
const FIELDS_PER_VERSION = 3;

/** How many further versions a scan announces to a view that has missed one. */
const READ_AHEAD_VERSIONS = 128;

/** Read access to the history or a view of it. */
export class HistoryReader {
  readonly #tree: TreeReader<OldKeyVersions>;
  readonly #arena: ArenaReader;

  constructor(tree: TreeReader<OldKeyVersions>, arena: ArenaReader) {
    this.#tree = tree;
    this.#arena = arena;
  }

  /**
   * Returns the version that `key` had at `revision`, if that version has since been replaced or
   * deleted.
   */
  at(key: Key, revision: number): StoredRecord | undefined {
    const past = this.last(key, revision);
    return past !== undefined && past.endRevision > revision ? past.record : undefined;
  }

  /**
   * Returns the newest old version of `key` that was written at or before `revision`. It may have
   * ended before `revision`.
   */
  last(key: Key, revision: number): PastRecord | undefined {
    const versions = this.#tree.get(key);
    if (versions === undefined) return undefined;
    const at = indexOfFirstVersionAfter(versions, revision) - FIELDS_PER_VERSION;
    return at < versions.start ? undefined : this.read(key, versions, at);
  }

  /** Returns the first key at or after `key` that has a history. */
  ceilingKey(key: Key): Key | undefined {
    return this.#tree.ceiling(key)?.[0];
  }

  /** Returns the last key before `key` that has a history, or the last of all if `key` is null. */
  lowerKey(key: Key | null): Key | undefined {
    return this.#tree.lower(key)?.[0];
  }

  /** Visits the versions after `after`, in order, until `visit` returns false. */
  scan(after: PastRecord | null, visit: (past: PastRecord) => boolean): void {
    let last = after;
    try {
      this.#scanPlaces(after, (key, versions, at) => visit(last = this.read(key, versions, at)));
    } catch (thrown) {
      const next: Address[] = [];
      this.#scanPlaces(
        last,
        (_, { fields }, at) =>
          next.push(fields[at + ARENA_ADDRESS_OFFSET] as Address) < READ_AHEAD_VERSIONS,
      );
      this.#arena.readAhead?.(next);
      throw thrown;
    }
  }

  /** Like `scan`, but visits each version's index in its key's `fields`, and reads no record. */
  #scanPlaces(
    after: PastRecord | null,
    visit: (key: Key, versions: OldKeyVersions, at: number) => boolean,
  ): void {
    const { key: lastKey = KEY_FIRST, modRevision: lastRevision = 0 } = after?.record ?? {};
    this.#tree.scan(lastKey, (key, versions) => {
      const from = key === lastKey
        ? indexOfFirstVersionAfter(versions, lastRevision)
        : versions.start;
      for (let at = from; at < versions.end; at += FIELDS_PER_VERSION) {
        if (!visit(key, versions, at)) return false;
      }
      return true;
    });
  }

  /** Decodes the version at index `at` of `fields`. */
  protected read(key: Key, { fields }: OldKeyVersions, at: number): PastRecord {
    const address = fields[at + ARENA_ADDRESS_OFFSET] as Address;
    const record = this.#arena.read(address, key);
    return { record, endRevision: fields[at + END_REVISION_OFFSET]! };
  }
}

/** An immutable view of the history at one point in time. */
export class HistoryView extends HistoryReader {
  /** The number of versions. */
  readonly size: number;

  constructor(tree: TreeReader<OldKeyVersions>, arena: ArenaReader, size: number) {
    super(tree, arena);
    this.size = size;
  }
}

/** The old (replaced or deleted) versions of all keys. */
export class History extends HistoryReader {
  readonly #tree: Tree<OldKeyVersions>;
  readonly #arena: Arena;
  #size = 0;
  #recordBytes = 0;
  #epoch = 0;

  /**
   * Creates an empty history of records in `arena`.
   *
   * @param tree An empty tree for the versions.
   */
  constructor(arena: Arena, tree: Tree<OldKeyVersions> = new Tree<OldKeyVersions>()) {
    super(tree, arena);
    this.#tree = tree;
    this.#arena = arena;
  }

  /** The number of versions. */
  get size(): number {
    return this.#size;
  }

  /** The size of the versions in the arena. */
  get recordBytes(): number {
    return this.#recordBytes;
  }

  /** The memory of the history's index: the keys and their lists of versions, without the records. */
  get indexBytes(): number {
    const { versionList, version } = HEAP_OVERHEAD_BYTES_BY_ITEM;
    return this.#tree.memoryBytes + this.#tree.size * versionList + this.#size * version;
  }

  /** Adds a version that was just replaced or deleted. It is the last one of its key. */
  add({ record: { key, address, modRevision, sizeBytes }, endRevision }: PastRecord): void {
    const found = this.#tree.get(key);
    if (found === undefined) {
      const fields = [modRevision, endRevision, address];
      this.#tree.set(key, {
        epoch: this.#epoch,
        fields,
        isShared: false,
        start: 0,
        end: FIELDS_PER_VERSION,
      });
    } else {
      const versions = this.#writable(key, found);
      versions.end = versions.fields.push(modRevision, endRevision, address);
    }
    this.#size++;
    this.#recordBytes += sizeBytes;
  }

  /** Returns the address of the old version with the key and revision of `record`, or undefined. */
  find({ key, modRevision }: StoredRecord): Address | undefined {
    const record = this.last(key, modRevision)?.record;
    return record?.modRevision === modRevision ? record.address : undefined;
  }

  /** Updates the address of an old version after the arena compactor has moved it. */
  move({ key, modRevision }: StoredRecord, address: Address): void {
    const versions = this.#writable(key, this.#tree.get(key)!);
    if (versions.isShared) unshareVersionFields(versions);
    versions
      .fields[
        indexOfFirstVersionAfter(versions, modRevision) - FIELDS_PER_VERSION + ARENA_ADDRESS_OFFSET
      ] = address;
  }

  /** Drops the oldest version of `key` if `endRevision` replaced or deleted it, and returns it. */
  drop(key: Key, endRevision: number): StoredRecord | undefined {
    const found = this.#tree.get(key);
    if (found?.fields[found.start + END_REVISION_OFFSET] !== endRevision) return undefined;
    const { record } = this.read(key, found, found.start);
    if (found.start + FIELDS_PER_VERSION === found.end) this.#tree.delete(key);
    else {
      const versions = this.#writable(key, found);
      versions.start += FIELDS_PER_VERSION;
      if (2 * versions.start > versions.end) unshareVersionFields(versions);
    }
    this.#arena.free(record.address, record.sizeBytes);
    this.#size--;
    this.#recordBytes -= record.sizeBytes;
    return record;
  }

  /** Returns a view of the present history in constant time. Later changes do not affect it. */
  view(arena: ArenaReader): HistoryView {
    this.#epoch++;
    return new HistoryView(this.#tree.view(), arena, this.#size);
  }

  /**
   * Copy on write: returns a key's `OldKeyVersions` as an object that no view shares, so that it may be
   * changed.
   */
  #writable(key: Key, versions: OldKeyVersions): OldKeyVersions {
    if (versions.epoch === this.#epoch) return versions;
    const { fields, start, end } = versions;
    const own = { epoch: this.#epoch, fields, isShared: true, start, end };
    this.#tree.set(key, own);
    return own;
  }
}

/** Gives `versions` its own copy of the `fields` array, without the dropped versions. */
function unshareVersionFields(versions: OldKeyVersions): void {
  versions.fields = versions.fields.slice(versions.start);
  versions.isShared = false;
  versions.start = 0;
  versions.end = versions.fields.length;
}

/** Returns the position of the first version that was written after `revision`, or the end. */
function indexOfFirstVersionAfter(
  { fields, start, end }: OldKeyVersions,
  revision: number,
): number {
  let low = start / FIELDS_PER_VERSION;
  let high = end / FIELDS_PER_VERSION;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (fields[middle * FIELDS_PER_VERSION + MOD_REVISION_OFFSET]! <= revision) low = middle + 1;
    else high = middle;
  }
  return low * FIELDS_PER_VERSION;
}
