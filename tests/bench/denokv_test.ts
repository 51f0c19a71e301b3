// The benchmark of Deno KV reaches each store, and shows the rows that RaftKV loses.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { Samples } from "../../bench/compare/samples.ts";
import { hasMissedAim, tableOf } from "../../bench/compare/table.ts";
import { embeddedRows, remoteRows } from "../../bench/denokv/rounds.ts";
import { BEFORE_RELEASE, LINUX, needs } from "../support/needs.ts";

Deno.test(
  "[system] the Deno KV benchmark gets results from RaftKV and Deno for every embedded and remote workload",
  needs(LINUX, BEFORE_RELEASE),
  async () => {
    const run = { rounds: 1, seconds: 0.01, onStep: () => {} };
    const rows = [...await embeddedRows(run), ...await remoteRows(run)];
    assertEquals(rows.length, 27);
    for (const { work, figures } of rows) {
      assert(figures.RaftKV!.median > 0 && figures.Deno!.median > 0, work);
    }
  },
);

Deno.test("the results table shows a row where RaftKV is slower than Deno, and checks its target ratio to Deno", () => {
  const rates = new Samples();
  rates.add("RaftKV", 40);
  rates.add("Deno", 100);
  const row = rates.row({ work: "Sets", unit: "1/s" });
  assertEquals([0.3, 0.5].map((aim) => hasMissedAim({ ...row, aim })), [false, true]);
  assertMatch(tableOf([{ ...row, aim: 0.5 }]), /100 \| +0\.40 \| +0 of 1 \| missed: 0\.5/);
});
