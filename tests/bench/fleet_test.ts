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

Deno.test("LeaseLedger counts a client as registered only when it has both a key and a watch", () => {
  const ledger = ledgerOf(["registered 0 a", "watching 1", "registered 2 c", "watching 2"]);
  assertEquals(ledger.registered, 1);
});

Deno.test("LeaseLedger counts a lost lease once, whether the client reports it or an audit finds it", async () => {
  const ledger = ledgerOf(["watching 0", "registered 0 a", "watching 1", "registered 1 b"]);
  await ledger.audit(() => Promise.resolve(new Set(["b"])));
  assertEquals([ledger.lost, ledger.registered], [1, 1]);
  for (const line of ["lost 0 a", "lost 1 b", "registered 0 c"]) ledger.onLine(line);
  assertEquals([ledger.lost, ledger.registered], [2, 1]);
});

Deno.test("LeaseLedger does not count a key as lost if it is written during an audit", async () => {
  const ledger = ledgerOf(["watching 0", "registered 0 a"]);
  await ledger.audit(() => {
    for (const line of ["lost 0 a", "registered 0 b"]) ledger.onLine(line);
    return Promise.resolve(new Set());
  });
  assertEquals([ledger.lost, ledger.registered], [1, 1]);
});

Deno.test("missesOf counts a leader election as a missed target during overload, but not during a rolling restart", () => {
  const figures = { unregistered: 0, leasesLost: 0, elections: 1, bystanderFailures: 0 };
  assertEquals(missesOf({ event: "overload", figures, remarks: [] }), ["no election"]);
  assertEquals(missesOf({ event: "roll", figures, remarks: [] }), []);
});

Deno.test("missesOf fails an overload run for an unrelated client's failed put, not for a low share of requests served", () => {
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

Deno.test("missesOf counts an unmeasured (NaN) metric as a missed target", () => {
  const figures: Figures = {
    unregistered: 0,
    leasesLost: 0,
    elections: NaN,
    bystanderFailures: NaN,
  };
  assertEquals(missesOf({ event: "overload", figures, remarks: [] }).length, 2);
});

Deno.test("the load generator is flagged as the bottleneck if it is never idle or uses most of a saturated machine", () => {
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

Deno.test("--events adds the prerequisite scenarios and puts all of them in run order", () => {
  const options = parseOptions(["--events", "overload,kill"]);
  assert(options !== "help");
  assertEquals(options.events, ["start", "kill", "capacity", "overload"]);
});

Deno.test(
  "[system] the fleet benchmark registers all clients on slowed nodes and leaves no temporary files",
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
