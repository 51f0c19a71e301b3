// One test of each kind, which gate_test.ts runs and counts.

import { fail } from "@std/assert";
import { heavy } from "../support/heavy.ts";
import { needs, slow } from "../support/needs.ts";

Deno.test("passes", () => {});
Deno.test("fails", () => fail());
heavy.test("passes at a cost", () => {});
needs("no-such-program").test("is skipped", () => fail());
slow.test("skips a step", async (t) => {
  await needs("no-such-program").step(t, "is skipped", () => fail());
});
