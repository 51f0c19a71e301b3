// Tests that need more than Deno, or much time. `deno test` and `deno task test` leave them to
// `deno task test:system`, which skips a test, with the reason, if the machine lacks what it needs.

import { SKIP_SYSTEM_TESTS, SYSTEM_TAG } from "../gate/report.ts";
import { isInstalled } from "./harness/installed.ts";

/** The name of a program, or the result of a {@linkcode probe}. */
export type Need = string | { readonly whyMissing: string | null };

type TestBody = (t: Deno.TestContext) => void | Promise<void>;

/** Registers tests and steps that have the same needs. */
export interface SystemTests {
  test(name: string, fn: TestBody): void;
  /** Runs a step of a system test that needs more than the other steps. */
  step(parent: Deno.TestContext, name: string, fn: TestBody): Promise<boolean>;
}

const isDeferred = Deno.env.get(SKIP_SYSTEM_TESTS) !== "0";

/** Declares what a test needs: `needs("chromium").test(name, fn)`. */
export function needs(...all: readonly Need[]): SystemTests {
  const reason = isDeferred
    ? `${all.length === 0 ? "slow" : "needs more than Deno"}, run by deno task test:system`
    : all.map(whyMissing).find((each) => each !== null);
  const ignore = reason !== undefined;
  const note = ignore ? ` (skipped: ${reason})` : "";
  return {
    test: (name, fn) => Deno.test({ name: `${SYSTEM_TAG} ${name}${note}`, ignore, fn }),
    step: (parent, name, fn) => parent.step({ name: name + note, ignore, fn }),
  };
}

/** Tests that need only time: `slow.test(name, fn)`. */
export const slow: SystemTests = needs();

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
