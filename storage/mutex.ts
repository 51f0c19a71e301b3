// Mutual exclusion of asynchronous functions.

/** An asynchronous lock that callers acquire in the order of their calls. */
export class Mutex {
  #tail: Promise<void> = Promise.resolve();

  /** Runs `work` after all earlier calls have resolved or rejected, and before any later one. */
  runExclusive<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#tail.then(work);
    this.#tail = result.then(() => {}, () => {});
    return result;
  }
}
