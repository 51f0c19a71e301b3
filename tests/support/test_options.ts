// The options with which a test says when it runs: `Deno.test(name, heavy, fn)`. The call stays in the
// test's own file, with a literal name, so that editors offer to run it and failures point at it.

import { SKIP_NOTICE } from "../gate/report.ts";

/** The second argument of `Deno.test`. It skips the test if it has a reason, and prints that. */
export class TestOptions {
  declare readonly ignore: boolean;
  readonly #reason: string | null;
  readonly #prefix: string;

  constructor(reason: string | null, prefix = "") {
    this.#reason = reason;
    this.#prefix = prefix;
    // Deno has no option for the reason. It reads this property once for each test.
    const get = () => {
      if (reason !== null) console.log(`${SKIP_NOTICE} ${callerOfTest()}: ${reason}`);
      return reason !== null;
    };
    Object.defineProperty(this, "ignore", { get, enumerable: true });
  }

  /** The text with which the test's name must begin, for a test whose options vary. */
  get prefix(): string {
    return this.#prefix;
  }

  /** Returns the options of a step that needs more than its test: `t.step({ ...x.step(name), fn })`. */
  step(name: string): { readonly name: string; readonly ignore: boolean } {
    const reason = this.#reason;
    return {
      name: reason === null ? name : `${name} (skipped: ${reason})`,
      ignore: reason !== null,
    };
  }
}

/** The options of a test that always runs, for a test whose options vary. */
export const quick: TestOptions = new TestOptions(null);

/** Returns the file and line of the running call of `Deno.test`. */
function callerOfTest(): string {
  const places = new Error().stack?.match(/file:.*:\d+(?=:\d+)/g) ?? [];
  const place = places.find((each) => !each.startsWith(import.meta.url)) ?? "a test";
  return place.replace(new URL("../../", import.meta.url).href, "");
}
