// The benchmark of a member's calls.

import { assertEquals } from "@std/assert";
import { LOADS } from "../../bench/member/loads.ts";
import { measure } from "../../bench/member/measure.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";

Deno.test(
  "[system] the member benchmark has a figure for each load",
  needs(BEFORE_RELEASE),
  async () => {
    const results = await measure([CHECKOUT], { rounds: 1, seconds: 0 });
    const isMeasured = [...results.values()].flat(2).map(({ microseconds }) => microseconds > 0);
    assertEquals(isMeasured, Object.keys(LOADS).map(() => true));
  },
);
