// Builds a message once for all watches that ask for it at about the same time.

import { type RunOptions, runSteps, type Steps, workOfBytes } from "../../steps.ts";

/** The result of some steps, and their work. */
interface Built<Result> {
  readonly result: Result;
  readonly work: number;
}

/** The results that are being built, and the latest finished ones. */
export class SharedWork {
  readonly #options: RunOptions;
  readonly #results = new Map<string, Promise<Built<unknown>>>();
  /** The finished results, oldest first. */
  readonly #finished = new Map<string, Built<unknown>>();
  #weight = 0;

  constructor(options: RunOptions) {
    this.#options = options;
  }

  /** Returns the result of a name if it is finished. */
  finished<Result>(name: string): Built<Result> | undefined {
    return this.#finished.get(name) as Built<Result> | undefined;
  }

  /** Runs steps, unless a caller with the same name has begun them. */
  run<Result>(name: string, steps: Steps<Result>): Promise<Built<Result>> {
    const begin = () => runSteps(this.#count(name, steps), this.#options);
    return this.#results.getOrInsertComputed(name, begin) as Promise<Built<Result>>;
  }

  /** Forgets the oldest finished results, until the others have at most a weight. */
  trim(weightMax: number): void {
    for (const [name, { work }] of this.#finished) {
      if (this.#weight <= weightMax) return;
      this.#weight -= work + RESULT_WEIGHT;
      this.#finished.delete(name);
      this.#results.delete(name);
    }
  }

  *#count<Result>(name: string, steps: Steps<Result>): Steps<Built<Result>> {
    let work = 0;
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) {
      work += step.value;
      yield step.value;
    }
    this.trim(WEIGHT_MAX);
    const built = { result: step.value, work };
    this.#finished.set(name, built);
    this.#weight += work + RESULT_WEIGHT;
    return built;
  }
}

/** The results before the newest one have about this size. There are at most 64 of them. */
const WEIGHT_MAX = workOfBytes(16 * 2 ** 20);
const RESULT_WEIGHT = WEIGHT_MAX / 64;
