// Tests that need more than Deno, or much time. `deno test` and `deno task test` leave them to
// `deno task test:system`, which skips a test, with the reason, if the machine lacks what it needs.

import { RUN_BY_SYSTEM_TASK, SKIP_SYSTEM_TESTS, SYSTEM_TAG } from "../gate/report.ts";
import { isInstalled } from "./harness/installed.ts";
import { TestOptions } from "./test_options.ts";

/** The name of a program, or the result of a {@linkcode probe}. */
export type Need = string | { readonly whyMissing: string | null };

const isDeferred = Deno.env.get(SKIP_SYSTEM_TESTS) !== "0";

/**
 * Returns the options of a system test: `Deno.test("[system] …", needs("chromium"), fn)`. The task
 * selects these tests by that prefix of their names.
 */
export function needs(...all: readonly Need[]): TestOptions {
  const reason = isDeferred
    ? `${all.length === 0 ? "slow" : "needs more than Deno"}, ${RUN_BY_SYSTEM_TASK}`
    : all.map(whyMissing).find((each) => each !== null);
  return new TestOptions(reason ?? null, `${SYSTEM_TAG} `);
}

/** The options of a system test that needs only time: `Deno.test("[system] …", slow, fn)`. */
export const slow: TestOptions = needs();

/** The need for Linux. */
export const LINUX: Need = { whyMissing: Deno.build.os === "linux" ? null : "needs Linux" };

/** The need of a test that takes too long for the gate. `deno task test:only` meets it. */
export const BEFORE_RELEASE: Exclude<Need, string> = {
  whyMissing: Deno.env.get("RELEASE_TESTS") === "1" ? null : "long, run by .ci/run --release",
};

/** Tries a feature of the machine; `attempt` returns why it is missing, or null. */
export async function probe(attempt: () => Promise<string | null>): Promise<Need> {
  return { whyMissing: isDeferred ? null : await attempt() };
}

function whyMissing(need: Need): string | null {
  if (typeof need !== "string") return need.whyMissing;
  return isInstalled(need) ? null : `${need} is not installed`;
}
