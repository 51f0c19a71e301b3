// What the benchmark of a fleet counts, and how it judges that.

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { missesOf } from "../../bench/fleet/aims.ts";
import { LeaseLedger } from "../../bench/fleet/lease_ledger.ts";
import { parseOptions } from "../../bench/fleet/options.ts";
import type { Figures } from "../../bench/fleet/outcome.ts";
import { limitRemarksOf, type Sample } from "../../bench/fleet/usage_meter.ts";
import { run } from "../../tools/run.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { BEFORE_RELEASE, LINUX, needs } from "../support/needs.ts";

function ledgerOf(lines: readonly string[]): LeaseLedger {
  const ledger = new LeaseLedger();
  for (const line of lines) ledger.onLine(line);
  return ledger;
}

Deno.test("A client of a fleet is registered when it has both a key and a watch", () => {
  const ledger = ledgerOf(["registered 0 a", "watching 1", "registered 2 c", "watching 2"]);
  assertEquals(ledger.registered, 1);
});

Deno.test("A lost lease counts once, whether its client or the store tells of it", async () => {
  const ledger = ledgerOf(["watching 0", "registered 0 a", "watching 1", "registered 1 b"]);
  await ledger.audit(() => Promise.resolve(new Set(["b"])));
  assertEquals([ledger.lost, ledger.registered], [1, 1]);
  for (const line of ["lost 0 a", "lost 1 b", "registered 0 c"]) ledger.onLine(line);
  assertEquals([ledger.lost, ledger.registered], [2, 1]);
});

Deno.test("A key that is written while the store lists its keys is not lost", async () => {
  const ledger = ledgerOf(["watching 0", "registered 0 a"]);
  await ledger.audit(() => {
    for (const line of ["lost 0 a", "registered 0 b"]) ledger.onLine(line);
    return Promise.resolve(new Set());
  });
  assertEquals([ledger.lost, ledger.registered], [1, 1]);
});

Deno.test("An election misses the aim of an overload, but not that of a restart", () => {
  const figures = { unregistered: 0, leasesLost: 0, elections: 1, bystanderFailures: 0 };
  assertEquals(missesOf({ event: "overload", figures, remarks: [] }), ["no election"]);
  assertEquals(missesOf({ event: "roll", figures, remarks: [] }), []);
});

Deno.test("An overload misses its aim by a bystander's failed put, not by the share served", () => {
  const figures = {
    unregistered: 0,
    leasesLost: 0,
    elections: 0,
    servedPercent: 1,
    bystanderFailures: 1,
  };
  assertEquals(missesOf({ event: "overload", figures, remarks: [] }), [
    "no failed put of a bystander",
  ]);
});

Deno.test("A figure that could not be measured misses its aim", () => {
  const figures: Figures = {
    unregistered: 0,
    leasesLost: 0,
    elections: NaN,
    bystanderFailures: NaN,
  };
  assertEquals(missesOf({ event: "overload", figures, remarks: [] }).length, 2);
});

Deno.test("A generator is the limit if it never rests, or takes most of a full machine", () => {
  const full = {
    ms: 5_000,
    nodeCores: 1.5,
    generatorCores: 0.5,
    generatorBusyShare: 0.5,
    idleShare: 0,
  };
  const isLimit = (change: Partial<Sample>) => limitRemarksOf([{ ...full, ...change }]).length > 0;
  assert(!isLimit({}));
  assert(isLimit({ generatorBusyShare: 1 }));
  assert(isLimit({ nodeCores: 0.8, generatorCores: 1.2 }));
  assert(!isLimit({ nodeCores: 0.3, idleShare: 0.6 }));
});

Deno.test("The events of a fleet run in their order, with those that they depend on", () => {
  const options = parseOptions(["--events", "overload,kill"]);
  assert(options !== "help");
  assertEquals(options.events, ["start", "kill", "capacity", "overload"]);
});

Deno.test(
  "[system] The bench registers a fleet on slowed nodes, and leaves no file",
  needs(LINUX, BEFORE_RELEASE),
  async () => {
    using directory = new TemporaryDirectory();
    const flags = ["--runs=1", "--clients=ts", "--size=3", "--events=start", "--slow=90"];
    const { code, stdout, stderr } = await run(
      Deno.execPath(),
      ["run", "-A", "bench/fleet.ts", ...flags],
      { cwd: CHECKOUT, env: { TMPDIR: directory.path } },
    );
    assertMatch(stdout, /start: clients that stay unregistered +\| +\| +0 \|/, stderr);
    // A busy machine may cause an election.
    assertStringIncludes(stdout, code === 0 ? "has met the aims" : "start: no election");
    assertEquals([...Deno.readDirSync(directory.path)], []);
  },
);
