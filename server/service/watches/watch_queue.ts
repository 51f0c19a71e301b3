// The order in which the watches of one stream read.

import { countWhile } from "@raftkv/core/internal";
import type { RangeWatch } from "./revision_feed.ts";

/** Watches that read in the order of their arrival. */
interface Line<Watch> {
  /** The next revision of its watches. */
  readonly revision: number;
  readonly watches: Set<Watch>;
  /** A new iterator would pass all deleted watches again. */
  readonly turns: Iterator<Watch, undefined>;
}

/**
 * The watches that have revisions to read. Those that are up to date come in the order of their next
 * revisions. Those that catch up get every second turn, so that neither kind waits for the other.
 */
export class WatchQueue<Watch extends RangeWatch> {
  readonly #lineOf = new Map<Watch, Line<Watch>>();
  /** The lines of the watches that are up to date, the newest revision first. None is empty. */
  readonly #current: Line<Watch>[] = [];
  #behind: Line<Watch> | null = null;
  #isTurnOfBehind = false;

  get size(): number {
    return this.#lineOf.size;
  }

  has(watch: Watch): boolean {
    return this.#lineOf.has(watch);
  }

  watches(): Watch[] {
    return [...this.#lineOf.keys()];
  }

  /** Adds a watch, or moves it to the place of its next revision. */
  set(watch: Watch, { isBehind }: { readonly isBehind: boolean }): void {
    this.delete(watch);
    const line = isBehind ? this.#behind ??= newLine(0) : this.#lineAt(watch.next);
    line.watches.add(watch);
    this.#lineOf.set(watch, line);
  }

  delete(watch: Watch): void {
    const line = this.#lineOf.get(watch);
    if (line === undefined) return;
    this.#lineOf.delete(watch);
    line.watches.delete(watch);
    if (line.watches.size > 0) return;
    if (line === this.#behind) this.#behind = null;
    else this.#current.splice(this.#placeOf(line.revision), 1);
  }

  /** Returns the watch whose turn it is. The caller must set or delete it before the next turn. */
  nextTurn(): Watch {
    this.#isTurnOfBehind = !this.#isTurnOfBehind;
    const current = this.#current.at(-1);
    const line = this.#isTurnOfBehind ? this.#behind ?? current : current ?? this.#behind;
    return line!.turns.next().value!;
  }

  #lineAt(revision: number): Line<Watch> {
    const at = this.#placeOf(revision);
    if (this.#current[at]?.revision !== revision) this.#current.splice(at, 0, newLine(revision));
    return this.#current[at]!;
  }

  #placeOf(revision: number): number {
    return countWhile(this.#current, (line) => line.revision > revision);
  }
}

function newLine<Watch>(revision: number): Line<Watch> {
  const watches = new Set<Watch>();
  return { revision, watches, turns: watches.values() };
}
