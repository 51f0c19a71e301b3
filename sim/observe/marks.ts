// Counts coverage marks. A mark is the name of a situation that the simulator should reach, such as
// "two leaders at a time". Faults, workloads and observers count a mark when its situation occurs.
// A batch of seeds fails if it never reaches a required mark, because its checks may then have
// passed without testing anything.

/**
 * Counts how often a simulation reached each coverage mark, which is a named situation of interest.
 */
export class Marks {
  readonly #counts = new Map<string, number>();

  /** Adds one to the count of a coverage mark. */
  hit(mark: string): void {
    this.#counts.set(mark, (this.#counts.get(mark) ?? 0) + 1);
  }

  /** Returns the number of times that a mark was reached. */
  count(mark: string): number {
    return this.#counts.get(mark) ?? 0;
  }

  /** The number of times that each coverage mark was reached, by the name of the mark. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts;
  }

  /** Adds the counts of coverage marks from another run to these. */
  add(counts: Iterable<readonly [string, number]>): void {
    for (const [mark, count] of counts) {
      this.#counts.set(mark, (this.#counts.get(mark) ?? 0) + count);
    }
  }
}
