// The changed keys of each revision, for compaction and watches.

import type { Key } from "../records/key.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";

/**
 * The keys that one revision changed: undefined for none, the key itself for one (the usual case),
 * or an array for several. Those are packed into a few strings, each key preceded by its length in
 * two characters. Otherwise a bulk load would fill the heap with a string per key.
 */
type ChangedKeys = Key | string[] | undefined;

/** Records which keys each revision changed, until compaction drops the revision. */
export class ChangeLog {
  readonly #chunks = new Map<number, ChangedKeys[]>();
  /**
   * The revision that keys were last added to. `#pendingKeys` buffers its keys until they are moved to
   * `#chunks`.
   */
  #pendingRevision = 0;
  #pendingKeys: Key[] = [];
  /**
   * An LRU cache of the unpacked, sorted keys of revisions with many keys, since such a revision is
   * read many times.
   */
  readonly #unpackedCache = new Map<number, readonly Key[]>();
  #size = 0;
  #keyBytes = 0;

  /** The number of recorded key changes that the sweep after a compaction has not yet processed. */
  get size(): number {
    return this.#size;
  }

  /** The memory that the changed keys count for against the quota. */
  get memoryBytes(): number {
    return this.#keyBytes + this.#size * HEAP_OVERHEAD_BYTES_BY_ITEM.string;
  }

  /** Adds `key` to the changes of `revision`. */
  add(revision: number, key: Key): void {
    if (revision !== this.#pendingRevision || this.#pendingKeys.length === PENDING_KEYS_MAX) {
      this.#flushPending();
    }
    this.#pendingRevision = revision;
    this.#pendingKeys.push(key);
    this.#size++;
    this.#keyBytes += key.length;
  }

  /**
   * Removes a change that the sweep has processed from `size` and `memoryBytes`, since snapshots no
   * longer contain it. The key itself is freed only when `forget` drops its revision.
   */
  onSwept(key: Key): void {
    this.#size--;
    this.#keyBytes -= key.length;
  }

  /** Returns the keys that `revision` changed, in order. */
  keysAt(revision: number): readonly Key[] {
    this.#flushPending();
    const changed = this.#chunks.get(chunkNumberOfRevision(revision))?.[revision % CHUNK_REVISIONS];
    if (changed === undefined) return NO_KEYS;
    if (typeof changed === "string") return [changed];
    const keys = this.#unpackedCache.get(revision) ?? unpackKeys(changed).sort(compareKeys);
    if (keys.length < KEYS_TO_CACHE_REVISION_MIN) return keys;
    this.#unpackedCache.delete(revision);
    this.#unpackedCache.set(revision, keys);
    if (this.#unpackedCache.size > CACHED_REVISIONS_MAX) {
      this.#unpackedCache.delete(this.#unpackedCache.keys().next().value!);
    }
    return keys;
  }

  /** Drops `revision`. The caller must drop all revisions in order. */
  forget(revision: number): void {
    this.#flushPending();
    this.#unpackedCache.delete(revision);
    const slot = revision % CHUNK_REVISIONS;
    if (slot === CHUNK_REVISIONS - 1) this.#chunks.delete(chunkNumberOfRevision(revision));
    else this.#chunks.get(chunkNumberOfRevision(revision))?.fill(undefined, slot, slot + 1);
  }

  /** Returns a read-only copy of the log. Dropping a revision later does not affect the copy. */
  view(): Pick<ChangeLog, "keysAt"> {
    this.#flushPending();
    const view = new ChangeLog();
    for (const [number, chunk] of this.#chunks) view.#chunks.set(number, chunk.slice());
    for (const [revision, keys] of this.#unpackedCache) view.#unpackedCache.set(revision, keys);
    return view;
  }

  /** Moves the keys that are buffered in `#pendingKeys` to their revision's slot in `#chunks`. */
  #flushPending(): void {
    const keys = this.#pendingKeys;
    const revision = this.#pendingRevision;
    if (keys.length === 0) return;
    this.#pendingKeys = [];
    this.#unpackedCache.delete(revision);
    let chunk = this.#chunks.get(chunkNumberOfRevision(revision));
    if (chunk === undefined) {
      chunk = new Array<ChangedKeys>(CHUNK_REVISIONS).fill(undefined);
      this.#chunks.set(chunkNumberOfRevision(revision), chunk);
    }
    const slot = revision % CHUNK_REVISIONS;
    const before = chunk[slot];
    if (before === undefined) chunk[slot] = keys.length === 1 ? keys[0] : [packKeys("", keys)];
    else if (typeof before === "string") chunk[slot] = [packKeys("", [before, ...keys])];
    // A restore adds changes in the order of keys, so the keys of one revision may arrive one at a
    // time.
    else {before.push(
        packKeys(before.at(-1)!.length < PACKED_STRING_TARGET_LENGTH ? before.pop()! : "", keys),
      );}
  }
}

function chunkNumberOfRevision(revision: number): number {
  return Math.floor(revision / CHUNK_REVISIONS);
}

/** Appends keys to a packed string, each preceded by its length in two characters. */
function packKeys(joined: string, keys: readonly Key[]): string {
  const parts = [joined];
  for (const key of keys) parts.push(String.fromCharCode(key.length >>> 8, key.length & 0xff), key);
  return parts.join("");
}

function unpackKeys(strings: readonly string[]): Key[] {
  const keys: Key[] = [];
  for (const joined of strings) {
    for (let at = 0; at < joined.length;) {
      const end = at + 2 + (joined.charCodeAt(at) << 8 | joined.charCodeAt(at + 1));
      keys.push(joined.slice(at + 2, end) as Key);
      at = end;
    }
  }
  return keys;
}

function compareKeys(a: Key, b: Key): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

const CHUNK_REVISIONS = 1_024;
const PENDING_KEYS_MAX = 128;
/**
 * More keys are appended to a packed string while it is shorter than this. Otherwise a new string
 * is started.
 */
const PACKED_STRING_TARGET_LENGTH = 512;
const KEYS_TO_CACHE_REVISION_MIN = 64;
const CACHED_REVISIONS_MAX = 4;
const NO_KEYS: readonly Key[] = [];
