// The values that a program has given to a registration. The newest counts, unless the store refuses it.

import { type Deferred, deferred } from "../time/deferred.ts";
import { valueFields } from "../txn/value.ts";
import { rawOf, RawValue } from "../wire/raw_json.ts";

/** The value of one call. */
export interface RegisteredValue {
  /** A copy, which later changes by the program do not affect. */
  readonly raw: RawValue;
  /** Resolves when it has a result. */
  readonly settled: Deferred;
  /** A value counts as written if a newer one is. */
  result: "written" | Error | undefined;
  /** Whether its caller has stopped waiting. */
  isAbandoned: boolean;
}

/** The last value that the store has taken, or the first one, and those that wait behind it. */
export class RegisteredValues {
  #values: RegisteredValue[] = [];

  constructor(first: unknown) {
    this.add(first);
  }

  /** The value to write. */
  get newest(): RegisteredValue {
    return this.#values.at(-1)!;
  }

  /** @throws {TypeError} if JSON cannot express the value */
  add(value: unknown): RegisteredValue {
    const fields = valueFields(value);
    const raw = fields.value instanceof RawValue ? fields.value : rawOf(fields);
    // An outage must not pile up values. The last abandoned one counts if the newer ones are refused.
    while (this.#values[1]?.isAbandoned && this.#values[2]?.isAbandoned) this.#values.splice(1, 1);
    this.#values.push({ raw, settled: deferred(), result: undefined, isAbandoned: false });
    return this.newest;
  }

  /** Records a write, and forgets the values before it. */
  onWritten(value: RegisteredValue): void {
    const end = Math.max(1, this.#values.indexOf(value) + 1);
    for (const each of this.#values.splice(0, end, value)) settle(each, "written");
  }

  /** Forgets a value that the store has refused, unless there is no older one. Returns whether it did. */
  maybeRefuse(value: RegisteredValue, refusal: Error): boolean {
    if (value === this.#values[0]) return false;
    this.#values = this.#values.filter((each) => each !== value);
    settle(value, refusal);
    return true;
  }
}

function settle(value: RegisteredValue, result: RegisteredValue["result"]): void {
  value.result = result;
  value.settled.resolve();
}
