// Mutual exclusion of asynchronous functions.

/** A lock that callers get in the order in which they ask. */
export class Mutex {
  #tail: Promise<void> = Promise.resolve();

  /** Runs `work` alone, after all earlier calls have ended or failed. */
  runExclusive<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#tail.then(work);
    this.#tail = result.then(() => {}, () => {});
    return result;
  }
}
