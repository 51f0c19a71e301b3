// The values that a program has set on a registration. The newest is written, unless the store
// refuses it.

import { valueFields } from "../txn/value.ts";
import { RawValue, rawValueOf } from "../wire/raw_json.ts";

/** A value that the program passed to `register` or `Registration.set`, and the state of its write. */
interface RegisteredValue {
  /** A copy of the value, which later changes by the program do not affect. */
  readonly raw: RawValue;
  /** Resolves when `result` is set. */
  readonly settled: PromiseWithResolvers<void>;
  /**
   * `written` once this value or a newer one is in the store, the error if the store refused it,
   * and undefined until then.
   */
  result: "written" | Error | undefined;
  /** Whether the `set` call that added the value has stopped waiting for it. */
  isAbandoned: boolean;
}

/**
 * The values of one registration, oldest first: the last one that the store accepted (or the
 * initial one), followed by the newer ones that are not written yet.
 */
export class RegisteredValues {
  #values: RegisteredValue[] = [];

  constructor(first: unknown) {
    this.add(first);
  }

  /** The most recently set value, which is the one to write. */
  get newest(): RegisteredValue {
    return this.#values.at(-1)!;
  }

  /** @throws {TypeError} if JSON cannot express the value */
  add(value: unknown): RegisteredValue {
    const fields = valueFields(value);
    const raw = fields.value instanceof RawValue ? fields.value : rawValueOf(fields);
    // Drop values that nobody waits for, so that an outage does not pile them up. The last such
    // value is kept, as the fallback if the newer ones are refused.
    while (this.#values[1]?.isAbandoned && this.#values[2]?.isAbandoned) this.#values.splice(1, 1);
    this.#values.push({
      raw,
      settled: Promise.withResolvers<void>(),
      result: undefined,
      isAbandoned: false,
    });
    return this.newest;
  }

  /** Records that a value is in the store. Older values count as written too, and are dropped. */
  onWritten(value: RegisteredValue): void {
    const end = Math.max(1, this.#values.indexOf(value) + 1);
    for (const each of this.#values.splice(0, end, value)) setResultAndResolve(each, "written");
  }

  /**
   * Drops a value that the store has refused, unless there is no older value to fall back to.
   * Returns whether it dropped it.
   */
  maybeRefuse(value: RegisteredValue, refusal: Error): boolean {
    if (value === this.#values[0]) return false;
    this.#values = this.#values.filter((each) => each !== value);
    setResultAndResolve(value, refusal);
    return true;
  }
}

function setResultAndResolve(value: RegisteredValue, result: RegisteredValue["result"]): void {
  value.result = result;
  value.settled.resolve();
}
