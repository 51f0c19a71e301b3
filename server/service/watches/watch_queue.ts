// The order in which the watches of one stream read.

import { partitionPoint } from "@raftkv/core/kv";
import type { RangeWatch } from "./revision_feed.ts";

/**
 * Watches that wait to read the same revision, or that are all catching up, in the order of their
 * arrival.
 */
interface RevisionBucket<Watch> {
  /** The next revision of its watches; 0 for the bucket of those that are catching up. */
  readonly revision: number;
  readonly watches: Set<Watch>;
  /** A persistent iterator over `watches`. A new one would have to skip all deleted entries again. */
  readonly iterator: Iterator<Watch, undefined>;
}

/**
 * The watches that have revisions to read. Those that are up to date come in the order of their
 * next revisions. They alternate with those that catch up, so that neither kind waits for the
 * other.
 */
export class WatchQueue<Watch extends RangeWatch> {
  readonly #bucketOf = new Map<Watch, RevisionBucket<Watch>>();
  /** The buckets of the watches that are up to date, the newest revision first. None is empty. */
  readonly #current: RevisionBucket<Watch>[] = [];
  #behind: RevisionBucket<Watch> | null = null;
  #prefersBehind = false;

  get size(): number {
    return this.#bucketOf.size;
  }

  has(watch: Watch): boolean {
    return this.#bucketOf.has(watch);
  }

  watches(): Watch[] {
    return [...this.#bucketOf.keys()];
  }

  /** Adds a watch, or moves it to the bucket of its next revision. */
  set(watch: Watch, { isBehind }: { readonly isBehind: boolean }): void {
    this.delete(watch);
    const bucket = isBehind ? this.#behind ??= newBucket(0) : this.#bucketAt(watch.next);
    bucket.watches.add(watch);
    this.#bucketOf.set(watch, bucket);
  }

  delete(watch: Watch): void {
    const bucket = this.#bucketOf.get(watch);
    if (bucket === undefined) return;
    this.#bucketOf.delete(watch);
    bucket.watches.delete(watch);
    if (bucket.watches.size > 0) return;
    if (bucket === this.#behind) this.#behind = null;
    else this.#current.splice(this.#indexOf(bucket.revision), 1);
  }

  /** Returns the watch that reads next. The caller must set or delete it before the next call. */
  nextWatch(): Watch {
    this.#prefersBehind = !this.#prefersBehind;
    const current = this.#current.at(-1);
    const bucket = this.#prefersBehind ? this.#behind ?? current : current ?? this.#behind;
    return bucket!.iterator.next().value!;
  }

  #bucketAt(revision: number): RevisionBucket<Watch> {
    const at = this.#indexOf(revision);
    if (this.#current[at]?.revision !== revision) this.#current.splice(at, 0, newBucket(revision));
    return this.#current[at]!;
  }

  #indexOf(revision: number): number {
    return partitionPoint(this.#current, (bucket) => bucket.revision > revision);
  }
}

function newBucket<Watch>(revision: number): RevisionBucket<Watch> {
  const watches = new Set<Watch>();
  return { revision, watches, iterator: watches.values() };
}
