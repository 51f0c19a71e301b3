// The checker of elections: only an injected fault may begin a term.

/** The terms that faults explain. */
export class ElectionChecker {
  /** The start of the cluster is its first fault. */
  #termMax = Infinity;

  /** Allows elections until `fault` returns the term in which the cluster has recovered. */
  async excuse(fault: () => Promise<number>): Promise<void> {
    this.#termMax = Infinity;
    this.#termMax = await fault();
  }

  /** Checks a node's report of a leader; throws once for each term without a fault. */
  onLeader(term: number): void {
    if (term <= this.#termMax) return;
    this.#termMax = term;
    throw new Error(`Term ${term} began without an injected fault`);
  }
}
