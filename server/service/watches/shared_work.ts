// Builds a message once for all watches that ask for it at about the same time.

import { type RunOptions, runSteps, type WaitingSteps, workUnitsForBytes } from "../../steps.ts";

/** The result of a computation, and the work units that it took. */
interface ResultWithWorkUnits<Result> {
  readonly result: Result;
  readonly work: number;
}

/**
 * Runs each named computation once for all callers that ask for it at about the same time, and
 * caches the latest results.
 */
export class SharedComputationCache {
  readonly #options: RunOptions;
  readonly #results = new Map<string, Promise<ResultWithWorkUnits<unknown>>>();
  /** The finished results, oldest first. */
  readonly #finished = new Map<string, ResultWithWorkUnits<unknown>>();
  #weight = 0;

  constructor(options: RunOptions) {
    this.#options = options;
  }

  /** Returns the cached result for a name, if its computation has finished. */
  finished<Result>(name: string): ResultWithWorkUnits<Result> | undefined {
    return this.#finished.get(name) as ResultWithWorkUnits<Result> | undefined;
  }

  /**
   * Runs a computation in steps, or returns the promise of the one that another caller has started
   * under the same name.
   */
  run<Result>(name: string, steps: WaitingSteps<Result>): Promise<ResultWithWorkUnits<Result>> {
    const begin = () => runSteps(this.#count(name, steps), this.#options);
    return this.#results.getOrInsertComputed(name, begin) as Promise<ResultWithWorkUnits<Result>>;
  }

  /** Evicts the oldest cached results until the total weight of the rest is at most `weightMax`. */
  trim(weightMax: number): void {
    for (const [name, { work }] of this.#finished) {
      if (this.#weight <= weightMax) return;
      this.#weight -= work + CACHED_RESULT_BASE_WEIGHT;
      this.#finished.delete(name);
      this.#results.delete(name);
    }
  }

  *#count<Result>(
    name: string,
    steps: WaitingSteps<Result>,
  ): WaitingSteps<ResultWithWorkUnits<Result>> {
    let work = 0;
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) {
      if (typeof step.value === "number") work += step.value;
      yield step.value;
    }
    this.trim(CACHE_WEIGHT_MAX);
    const built = { result: step.value, work };
    this.#finished.set(name, built);
    this.#weight += work + CACHED_RESULT_BASE_WEIGHT;
    return built;
  }
}

/**
 * The limit on the total weight of cached results, besides the newest: about 16 MiB. Each result
 * also has a fixed weight, so that at most 64 are kept.
 */
const CACHE_WEIGHT_MAX = workUnitsForBytes(16 * 2 ** 20);
const CACHED_RESULT_BASE_WEIGHT = CACHE_WEIGHT_MAX / 64;
