// The changed keys of each revision, for compaction and watches.

import type { Key } from "../records/key.ts";
import { OVERHEAD_BYTES } from "../memory/overhead.ts";

/**
 * No key, one, or several. Most revisions change one. Several are joined to a few strings, each key after
 * two characters of its length: a bulk load would otherwise fill the heap with all its keys.
 */
type ChangedKeys = Key | string[] | undefined;

/** The changed keys of all revisions after the last dropped one. */
export class ChangeLog {
  readonly #chunks = new Map<number, ChangedKeys[]>();
  /** The revision of the last change, and its keys that are not in a chunk yet. */
  #openRevision = 0;
  #open: Key[] = [];
  /** The keys of the large revisions that were read last. Such a one is read many times. */
  readonly #decoded = new Map<number, readonly Key[]>();
  #size = 0;
  #keyBytes = 0;

  /** The number of changes that are not swept. */
  get size(): number {
    return this.#size;
  }

  /** The memory that the quota counts for their keys. */
  get memoryBytes(): number {
    return this.#keyBytes + this.#size * OVERHEAD_BYTES.string;
  }

  /** Adds `key` to the changes of `revision`. */
  add(revision: number, key: Key): void {
    if (revision !== this.#openRevision || this.#open.length === JOINED_KEYS_MAX) this.#close();
    this.#openRevision = revision;
    this.#open.push(key);
    this.#size++;
    this.#keyBytes += key.length;
  }

  /** Stops counting a change, which snapshots no longer contain. Its key goes with its revision. */
  onSwept(key: Key): void {
    this.#size--;
    this.#keyBytes -= key.length;
  }

  /** Returns the keys that `revision` changed, in order. */
  keysAt(revision: number): readonly Key[] {
    this.#close();
    const changed = this.#chunks.get(chunkOf(revision))?.[revision % CHUNK_REVISIONS];
    if (changed === undefined) return NONE;
    if (typeof changed === "string") return [changed];
    const keys = this.#decoded.get(revision) ?? split(changed).sort(compareKeys);
    if (keys.length < DECODED_KEYS_MIN) return keys;
    this.#decoded.delete(revision);
    this.#decoded.set(revision, keys);
    if (this.#decoded.size > DECODED_MAX) this.#decoded.delete(this.#decoded.keys().next().value!);
    return keys;
  }

  /** Drops `revision`. The caller must drop all revisions in order. */
  forget(revision: number): void {
    this.#close();
    this.#decoded.delete(revision);
    const slot = revision % CHUNK_REVISIONS;
    if (slot === CHUNK_REVISIONS - 1) this.#chunks.delete(chunkOf(revision));
    else this.#chunks.get(chunkOf(revision))?.fill(undefined, slot, slot + 1);
  }

  /** Returns the keys of the present revisions. Dropping a revision does not affect it. */
  view(): Pick<ChangeLog, "keysAt"> {
    this.#close();
    const view = new ChangeLog();
    for (const [number, chunk] of this.#chunks) view.#chunks.set(number, chunk.slice());
    for (const [revision, keys] of this.#decoded) view.#decoded.set(revision, keys);
    return view;
  }

  /** Moves the open keys into their chunk. */
  #close(): void {
    const keys = this.#open;
    const revision = this.#openRevision;
    if (keys.length === 0) return;
    this.#open = [];
    this.#decoded.delete(revision);
    let chunk = this.#chunks.get(chunkOf(revision));
    if (chunk === undefined) {
      chunk = new Array<ChangedKeys>(CHUNK_REVISIONS).fill(undefined);
      this.#chunks.set(chunkOf(revision), chunk);
    }
    const slot = revision % CHUNK_REVISIONS;
    const before = chunk[slot];
    if (before === undefined) chunk[slot] = keys.length === 1 ? keys[0] : [join("", keys)];
    else if (typeof before === "string") chunk[slot] = [join("", [before, ...keys])];
    // A snapshot has the keys in their order, so that those of a revision may come one by one.
    else before.push(join(before.at(-1)!.length < SHORT_LENGTH ? before.pop()! : "", keys));
  }
}

function chunkOf(revision: number): number {
  return Math.floor(revision / CHUNK_REVISIONS);
}

/** Appends keys to joined ones. */
function join(joined: string, keys: readonly Key[]): string {
  const parts = [joined];
  for (const key of keys) parts.push(String.fromCharCode(key.length >>> 8, key.length & 0xff), key);
  return parts.join("");
}

function split(strings: readonly string[]): Key[] {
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
const JOINED_KEYS_MAX = 128;
/** A string of joined keys below this length takes further ones. */
const SHORT_LENGTH = 512;
const DECODED_KEYS_MIN = 64;
const DECODED_MAX = 4;
const NONE: readonly Key[] = [];
