// The native client and the Deno KV client of the last release at today's nodes. They run the checks that
// stand beside them in that release, over a WebSocket and over HTTP. And today's watches at its nodes.

import { assertEquals, assertGreater } from "@std/assert";
import { denoSocketOpener } from "@raftkv/client/runtime";
import { openKv } from "@raftkv/denokv";
import { runOrThrow } from "../../tools/run.ts";
import { drain } from "../support/client/failed_messages.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { until } from "../support/harness/until.ts";
import { needs } from "../support/needs.ts";
import { historyOf, LAST_RELEASE, withRelease } from "./release.ts";

const PRELUDE = `
  const common = { endpoints: Deno.args, timeoutMs: 60_000 };
  const transports = Object.entries({ socket: common, http: { ...common, webSocket: false } });
  let checks = 0;
`;

const NATIVE = `
  import { connect } from "@raftkv/client";
  import { CASES } from "./tests/client/contract/cases.ts";
  import { CLIENT_CASES } from "./tests/client/contract/client_cases.ts";
  for (const [transport, options] of transports) {
    await using kv = connect(options);
    for (const { name, run } of [...CASES, ...CLIENT_CASES]) {
      await run({ kv, root: kv, prefix: "case/" + checks++ + "/" }).catch((cause) => {
        throw new Error(transport + ": " + name, { cause });
      });
    }
  }
`;

const DENO_KV = `
  import { assertEquals } from "@std/assert";
  import { openKv } from "@raftkv/denokv";
  import { compareDatabases } from "./tests/server/kv_connect/differential.ts";
  for (const [database, options] of transports) {
    using reference = await Deno.openKv(":memory:");
    await using subject = await openKv({ ...options, database });
    checks += (await compareDatabases({ reference, subject }, { seed: 3, steps: 200 })).committed;
    await subject.set(["watched"], 1n);
    for await (const [{ value }] of subject.watch([["watched"]])) {
      if (value === 2n) break;
      assertEquals(value, 1n);
      await subject.set(["watched"], 2n);
    }
    await subject.enqueue("job");
    assertEquals(await new Promise((resolve) => subject.listenQueue(resolve)), "job");
  }
`;

/** Runs a program with the packages of the release, and returns its number of checks. */
async function checksOf(program: string, release: string): Promise<number> {
  await using cluster = await Cluster.startSteady();
  await Deno.writeTextFile(`${release}/program.ts`, `${PRELUDE}${program}console.log(checks);`);
  const args = ["run", "--quiet", "--no-check", "--allow-all", "program.ts", ...cluster.urls];
  return parseInt(await runOrThrow(Deno.execPath(), args, { cwd: release }));
}

Deno.test(
  "[system] the client of the last release passes its contract cases against current nodes",
  needs(historyOf(LAST_RELEASE)),
  () =>
    withRelease(LAST_RELEASE, async ({ directory }) => {
      assertGreater(await checksOf(NATIVE, directory), 20);
    }),
);

Deno.test(
  "[system] the Deno KV client of the last release behaves like Deno's own against current nodes",
  needs(historyOf(LAST_RELEASE)),
  () =>
    withRelease(LAST_RELEASE, async ({ directory }) => {
      assertGreater(await checksOf(DENO_KV, directory), 20);
    }),
);

Deno.test(
  "[system] the watches and listeners of today's Deno KV client work with nodes of the last release",
  needs(historyOf(LAST_RELEASE)),
  () =>
    withRelease(LAST_RELEASE, async ({ main }) => {
      await using cluster = await Cluster.start([], { main });
      const webSocket = denoSocketOpener(undefined, () => ({}));
      await using kv = await openKv({ endpoints: cluster.urls, timeoutMs: 60_000, webSocket });
      await kv.enqueue("job");
      const readers = Array.from({ length: 1_100 }, (_, at) => kv.watch([[at]]).getReader());
      await Promise.all(readers.map((reader) => reader.read()));
      await Promise.all(readers.map((_, at) => kv.set([at], at)));
      const values = readers.map(async (reader) => (await reader.read()).value?.[0]?.value);
      assertEquals(await Promise.all(values), [...readers.keys()]);
      assertEquals(await new Promise((resolve) => kv.listenQueue(resolve)), "job");

      const after = await kv.enqueue("named", { queue: "other" });
      assertEquals(
        await new Promise((resolve) => kv.listenQueue(resolve, { queue: "other" })),
        "named",
      );
      await kv.set(["changed", 1], 1);
      const changes = kv.watchPrefix(["changed"], { after }).getReader();
      assertEquals((await changes.read()).done, false);
      await changes.cancel();
    }),
);

const LISTENER = `
  import { openKv } from "@raftkv/denokv";
  await using kv = await openKv(common);
  const stop = new AbortController();
  const jobs = [];
  await kv.listenQueue((job) => {
    if (jobs.push(job) === 3) stop.abort();
  }, { leaseMs: 100, signal: stop.signal });
  console.log(jobs.sort().join());
`;

Deno.test(
  "[system] a listener of the last release takes today's waiting, retried and abandoned messages",
  needs(historyOf(LAST_RELEASE)),
  () =>
    withRelease(LAST_RELEASE, async ({ directory }) => {
      await using cluster = await Cluster.startSteady();
      const options = { endpoints: cluster.urls, timeoutMs: 60_000 };
      await using kv = await openKv(options);
      await kv.enqueue("claimed", { messageId: "a" });
      await kv.enqueue("retried", { backoffSchedule: [3_600_000] });
      {
        await using dying = await openKv(options);
        const handle = (job: string) =>
          job === "claimed" ? new Promise(() => {}) : Promise.reject("No");
        void dying.listenQueue(handle, { leaseMs: 100, onError() {} });
        await until("the retry", async () => (await kv.queueStats()).delayed === 1);
      }
      await kv.enqueue("waiting", { messageId: "b" });
      await kv.runDelayed({ all: true });
      await Deno.writeTextFile(`${directory}/program.ts`, `${PRELUDE}${LISTENER}`);
      const args = ["run", "--quiet", "--no-check", "--allow-all", "program.ts", ...cluster.urls];
      const jobs = await runOrThrow(Deno.execPath(), args, { cwd: directory });
      assertEquals(jobs.trim(), "claimed,retried,waiting");
      assertEquals(await drain(kv), []);
    }),
);
