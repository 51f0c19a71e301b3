// What a node does and tells when its machine has slept, or a trouble lasts.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import type { Client } from "@raftkv/client";
import { findingsOf } from "@raftkv/core/api/findings";
import { defineStateMachine } from "@raftkv/embed";
import {
  loadNodeConfig,
  type NodeEvent,
  startMachine,
  startNodeOn,
  systemHost,
} from "@raftkv/server";
import { describeReport, eventToReport } from "@raftkv/server/log";
import { joinCluster } from "../../../server/membership/join.ts";
import { AuthStartupTasks } from "../../../server/node/auth_tasks.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { hostWithClock } from "../../support/host.ts";
import { clientOf, foundStore, withTls } from "../membership/volumes.ts";
import { heavy } from "../../support/heavy.ts";
import { FLAG_NAMES } from "../../../server/config/setting_names.ts";

const [HOUR_MS, MIB] = [3_600_000, 2 ** 20];
const flags = { data: ":memory:", listen: "127.0.0.1:0" };
const CONFIG = loadNodeConfig({ flags, env: {}, file: null });

Deno.test("a custom machine's apply gets the leader's wall-clock time, even after the clock jumps", async () => {
  let dateMs = Date.now();
  const host = hostWithClock({ dateMs: () => dateMs });
  const definition = defineStateMachine({
    initial: () => 0,
    apply: (state, _: number, { timeMs }) => ({ state, result: timeMs }),
    query: (state) => state,
  });
  const { node, propose } = await startMachine(definition.create(), CONFIG, { host });
  await using _ = { [Symbol.asyncDispose]: () => node.close() };
  for (const hours of [0, 8, -20]) {
    dateMs += hours * HOUR_MS;
    const outcome = await propose(definition.encode(0), { timeoutMs: 60_000 });
    assertEquals(outcome.kind === "applied" && outcome.result, dateMs);
  }
});

/** Starts a node with 512 MiB, whose process has 500 of the machine's 4,096. */
async function startLarge(found: { readonly foundMemoryBytes?: number }) {
  const heap = { usedBytes: MIB };
  const resources = {
    ...systemHost.resources,
    collectGarbage: () => void (heap.usedBytes = MIB),
    memoryLimits: () => ({ memoryBytes: 4_096 * MIB, heapBytes: 1_024 * MIB }),
    usage: () => ({ residentBytes: 500 * MIB, heapUsedBytes: heap.usedBytes, bufferBytes: 0 }),
  };
  const config = { ...CONFIG, ...found, memoryBytes: 512 * MIB };
  const node = await startNodeOn({ ...systemHost, resources }, config);
  const get = (path: string) => node.fetch(new Request(node.url + path));
  await until("readiness", async () => (await get("/readyz")).ok);
  return { url: node.url, get, heap, [Symbol.asyncDispose]: () => node.close() };
}

Deno.test("a process near its memory limit gets a health warning but fails no probe", async () => {
  await using node = await startLarge({ foundMemoryBytes: 4_096 * MIB });
  const health = (...flags: string[]) => raftkv(["health", "--node", node.url, ...flags]);
  const { code, stdout } = await health("--fail-on", "critical");
  assertMatch(stdout, /warning: The process of n1 uses 500 of its 512 MiB of memory/);
  assertEquals([code, (await health("--strict")).code], [0, 1]);
  for (const path of ["/livez", "/readyz", "/health"]) assert((await node.get(path)).ok, path);
  const metrics = await (await node.get("/metrics")).text();
  assertMatch(metrics, /^raftkv_process_memory_limit_bytes 536870912$/m);
  assertMatch(metrics, /^raftkv_process_heap_limit_bytes 1073741824$/m);
});

Deno.test("a served node collects garbage near its own memory limit, although the machine has more", async () => {
  await using node = await startLarge({ foundMemoryBytes: 4_096 * MIB });
  node.heap.usedBytes = 100 * MIB;
  await until("a collection", () => node.heap.usedBytes === MIB);
});

Deno.test("the memory used by an embedding program raises no health finding against its node's memory limit", async () => {
  await using node = await startLarge({});
  assertEquals(findingsOf(await (await node.get("/cluster/status")).json()), []);
});

Deno.test("a node emits snapshot_installed when it catches up from a snapshot", heavy, async () => {
  await using site = new InProcessCluster(withTls({ "snapshot-log-bytes-min": "1" }));
  await foundStore(site, "a", ["n1", "n2", "n3"]);
  await site.stop("n3");
  const clients = ["n1", "n2"].map((id) => clientOf(site, id) as Client);
  for (let round = 0; round < 4; round++) {
    await clients[0]!.put("a", new Uint8Array(500_000));
    for (const client of clients) {
      await client.takeSnapshot();
    }
  }
  await site.startMember("n3");
  const event = await until(
    "an installed snapshot",
    () => site.events.find(({ kind }) => kind === "snapshot_installed"),
  );
  assertMatch(
    describeReport(eventToReport(event), { node: "n3" }),
    /^installed a snapshot .* up to entry \d+$/,
  );
});

Deno.test("joinCluster reports a repeated failure only once per URL", async () => {
  const ended = new AbortController();
  const events: NodeEvent[] = [];
  let requests = 0;
  const fetch = () => {
    if (++requests === 20) ended.abort();
    return Promise.reject(new Error("Refused"));
  };
  const host = hostWithClock({ setTimer: (_, ring) => systemHost.clock.setTimer(0, ring) });
  const urls = ["http://a.test", "http://b.test"];
  await assertRejects(() =>
    joinCluster({
      config: { names: FLAG_NAMES },
      host: { ...host, network: { ...host.network, fetch } },
      run: "1",
      urls,
      url: "http://c.test",
      replaces: null,
      signal: ended.signal,
      onEvent: (event) => events.push(event),
    })
  );
  assertEquals(events, urls.map((url) => ({ kind: "joining", url, problem: "Refused" })));
});

Deno.test("a failing attempt to enable authentication is retried once per heartbeat interval", () => {
  let attempts = 0;
  const service = {
    guard: { hasRootToken: true, auth: { isEnabled: false } },
    status: () => ({ leaderId: "n1" }),
    readThen(_read: unknown, _limit: unknown, { reject }: { reject(): void }) {
      attempts++;
      reject();
    },
  };
  const options = { config: CONFIG, startEntries: [] };
  const tasks = new AuthStartupTasks(service as never, options as never);
  for (let nowMs = 0; nowMs < 10 * CONFIG.timing.heartbeatMs; nowMs++) tasks.onCycle(nowMs);
  assertEquals(attempts, 10);
});
