// One test of each kind, which gate_test.ts runs and counts.

import { fail } from "@std/assert";
import { heavy } from "../support/heavy.ts";
import { needs, slow } from "../support/needs.ts";

Deno.test("passes", () => {});
Deno.test("fails", () => fail());
Deno.test("passes at a cost", heavy, () => {});
Deno.test("[system] is skipped", needs("no-such-program"), () => fail());
Deno.test("[system] skips a step", slow, async (t) => {
  await t.step({ ...needs("no-such-program").step("is skipped"), fn: () => fail() });
});
