import { assert, assertThrows } from "@std/assert";
import { ETCD_CASES } from "../../bench/isolation/etcd_cases.ts";
import { etcdLoads } from "../../bench/isolation/etcd_loads.ts";
import { METHODS } from "../../server/etcd/protocol/methods.ts";
import { allLoads } from "../../bench/isolation/loads.ts";
import { FIXTURES } from "../support/harness/operations/fixtures.ts";

Deno.test("the isolation benchmark has a case for every operation, and throws if one is missing", () => {
  assert(allLoads().some(({ name }) => name === "search, HTTP"));
  const { search: _, ...others } = FIXTURES;
  assertThrows(() => allLoads(others), RangeError, '"search"');
});

Deno.test("the isolation benchmark has a case for every etcd API method, and throws if one is missing", () => {
  const names = allLoads().map(({ name }) => name);
  for (const method of Object.keys(METHODS)) {
    assert(names.some((name) => name.startsWith(`etcd ${method},`) && name.endsWith("gRPC")));
    assertThrows(() => etcdLoads({ ...ETCD_CASES, [method]: [] }), RangeError, `"${method}"`);
  }
});
