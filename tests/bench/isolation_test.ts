import { assert, assertThrows } from "@std/assert";
import { CASES } from "../../bench/isolation/cases.ts";
import { allLoads } from "../../bench/isolation/loads.ts";

Deno.test("the benchmark of expensive requests needs a case for every operation, and has one", () => {
  assert(allLoads().some(({ name }) => name === "search, HTTP"));
  const { search: _, ...others } = CASES;
  assertThrows(() => allLoads(others), RangeError, '"search"');
});
