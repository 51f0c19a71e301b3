// Reachability marks: the situations that a run reached, and how often. A batch of runs that misses
// one has tested less than it seems, and fails as vacuous.

/** Counts reached marks. */
export class Marks {
  readonly #counts = new Map<string, number>();

  /** Counts a mark once more. */
  hit(mark: string): void {
    this.#counts.set(mark, (this.#counts.get(mark) ?? 0) + 1);
  }

  /** Returns the number of times that it was reached. */
  count(mark: string): number {
    return this.#counts.get(mark) ?? 0;
  }

  /** Counts by mark. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts;
  }

  /** Adds the marks of another run. */
  add(counts: Iterable<readonly [string, number]>): void {
    for (const [mark, count] of counts) {
      this.#counts.set(mark, (this.#counts.get(mark) ?? 0) + count);
    }
  }
}
