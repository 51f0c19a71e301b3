// The benchmark of a member's calls.

import { assertEquals, assertGreater } from "@std/assert";
import { measure } from "../../bench/member/measure.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";

Deno.test(
  "[system] the member benchmark has a figure for each load",
  needs(BEFORE_RELEASE),
  async () => {
    const figures = Object.entries(await measure(CHECKOUT, 0.05));
    assertGreater(figures.length, 10);
    assertEquals(figures.filter(([, figure]) => !Number.isFinite(figure)), []);
  },
);
