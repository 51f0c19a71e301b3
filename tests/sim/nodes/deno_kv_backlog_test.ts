// Deno KV beside an import and through an outage, on each of its transports.

import { assertEquals, assertGreater, assertLess, assertRejects } from "@std/assert";
import { KvConnectClient } from "@raftkv/client/kv-connect";
import { type DenoKv, KvError } from "@raftkv/denokv";
import { openKvWithClient } from "../../../client/denokv/open_kv.ts";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import type { Storm } from "../../../sim/nodes/storm.ts";
import { heavy } from "../../support/heavy.ts";
import { embeddedOptionsOf, OWN_NODE_TRANSPORTS, withThreeNodes } from "./three_nodes.ts";

const LEASE_MS = 1_000;
const TIMEOUT_MS = 1_000;
const KEYS = 800;
const TRANSPORTS = ["HTTP", "WebSocket", ...OWN_NODE_TRANSPORTS] as const;

/** Returns a client of the leader, with a function that opens a further handle on it. */
function clientOf(
  site: VirtualCluster,
  { operator }: Storm,
  { transport, timeoutMs = 20_000 }: { transport: typeof TRANSPORTS[number]; timeoutMs?: number },
) {
  const leader = site.leader!;
  const options = transport === "HTTP" || transport === "WebSocket"
    ? connectOptionsOf(operator.programFor([leader.url]), transport)
    : embeddedOptionsOf(leader, operator, transport);
  const client = new KvConnectClient({ ...options, timeoutMs });
  const reference = () => ({ client, caller: {}, release: () => Promise.resolve() });
  return { nowMs: () => client.timers.nowMs(), open: () => openKvWithClient("default", reference) };
}

function importOn(handles: readonly DenoKv[], length = KEYS): Promise<unknown> {
  return Promise.all(Array.from({ length }, (_, at) => handles[at % handles.length]!.set([at], 1)));
}

for (const transport of TRANSPORTS) {
  for (const importer of ["its own handle", "other handles of its client"] as const) {
    Deno.test(
      `Deno KV, ${transport}: a queue job keeps its claim during an import on ${importer}`,
      heavy,
      () =>
        withThreeNodes(async (site, storm) => {
          const { open, nowMs } = clientOf(site, storm, { transport });
          const kv = open();
          const importers = importer === "its own handle" ? [kv] : Array.from({ length: 40 }, open);
          const runs: string[] = [];
          const done = Promise.withResolvers<number>();
          void kv.listenQueue(async (_, { signal }) => {
            const startMs = nowMs();
            await importOn(importers);
            runs.push(signal.aborted ? "lost" : "kept");
            done.resolve(nowMs() - startMs);
          }, { leaseMs: LEASE_MS, onError: (error) => void runs.push(`${error}`) });
          await kv.enqueue("job");
          assertGreater(await done.promise, 1.5 * LEASE_MS, "The import must outlast the lease");
          await site.world.sleep(3 * LEASE_MS);
          assertEquals(runs, ["kept"]);
        }, { latencyMs: 50 }),
    );
  }

  Deno.test(
    `Deno KV, ${transport}: a job that arrives during an import runs once, and a read of its last key outlasts the timeout`,
    heavy,
    () =>
      withThreeNodes(async (site, storm) => {
        const { open, nowMs } = clientOf(site, storm, { transport, timeoutMs: TIMEOUT_MS });
        const [kv, other] = [open(), clientOf(site, storm, { transport }).open()];
        await Promise.all([kv.set(["first"], 1), other.set(["first"], 1)]);
        const runs: string[] = [];
        void kv.listenQueue((_, { signal }) => void runs.push(signal.aborted ? "lost" : "kept"), {
          leaseMs: LEASE_MS,
          onError: (error) => void runs.push(`${error}`),
        });
        const startMs = nowMs();
        const [imported, last] = [importOn([kv], 2 * KEYS), kv.get([2 * KEYS - 1])];
        await other.enqueue("job");
        await imported;
        assertGreater(nowMs() - startMs, 2 * TIMEOUT_MS, "The import must outlast the timeout");
        assertEquals([runs, (await last).value], [["kept"], 1]);
        await site.world.sleep(3 * LEASE_MS);
        assertEquals(runs, ["kept"]);
      }, { latencyMs: 50 }),
  );

  Deno.test(
    `Deno KV, ${transport}: without a majority, a listener waits and says why, and a read behind a write times out`,
    heavy,
    () =>
      withThreeNodes(async (site, storm) => {
        const { open, nowMs } = clientOf(site, storm, { transport, timeoutMs: TIMEOUT_MS });
        const kv = open();
        await kv.enqueue("job");
        const followers = [...site.members].filter((each) => each !== site.leader);
        for (const { run } of followers) run!.crash({ isPowerCut: false });
        const errors: unknown[] = [];
        const job = new Promise((resolve, reject) => {
          kv.listenQueue(resolve, { onError: (error) => errors.push(error) }).catch(reject);
        });
        const startMs = nowMs();
        const calls = [kv.set(["a"], 1), kv.get(["a"])];
        await Promise.all(calls.map((call) => assertRejects(() => call, KvError)));
        assertLess(nowMs() - startMs, 1.5 * TIMEOUT_MS);
        await site.world.sleep(10 * TIMEOUT_MS);
        assertEquals(errors.map((error) => error instanceof KvError), [true]);
        for (const member of followers) member.start();
        assertEquals(await job, "job");
      }),
  );
}

Deno.test(
  "a queue job keeps its claim while many sums go at once after a delete of their key",
  heavy,
  () =>
    withThreeNodes(async (site, storm) => {
      const kv = clientOf(site, storm, { transport: "HTTP" }).open();
      const lost = Promise.withResolvers<boolean>();
      void kv.listenQueue(async (_, { signal }) => {
        const sums = () => Array.from({ length: KEYS }, () => kv.atomic().sum(["n"], 1n).commit());
        await Promise.all([kv.delete(["n"]), ...sums()]);
        lost.resolve(signal.aborted);
      }, { leaseMs: LEASE_MS, onError() {} });
      await kv.enqueue("job");
      assertEquals(await lost.promise, false);
    }, { latencyMs: 50 }),
);
