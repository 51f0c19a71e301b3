// A queue listener beside an import, on each transport of Deno KV.

import { assertEquals, assertGreater } from "@std/assert";
import { KvConnectClient } from "@raftkv/client/kv-connect";
import type { DenoKv } from "@raftkv/denokv";
import { openKvWithClient } from "../../../client/denokv/open_kv.ts";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { heavy } from "../../support/heavy.ts";
import { embeddedOptionsOf, withThreeNodes } from "./three_nodes.ts";

const LEASE_MS = 1_000;
const KEYS = 800;

for (const transport of ["HTTP", "WebSocket", "in process"] as const) {
  for (const importer of ["its own handle", "other handles of its client"] as const) {
    Deno.test(
      `Deno KV, ${transport}: a queue job keeps its claim during an import on ${importer}`,
      heavy,
      () =>
        withThreeNodes(async (site, { operator }) => {
          const leader = site.leader!;
          const client = new KvConnectClient(
            transport === "in process" ? embeddedOptionsOf(leader, operator) : connectOptionsOf(
              { ...operator.programFor([leader.url]), timeoutMs: 20_000 },
              transport,
            ),
          );
          const open = (): DenoKv =>
            openKvWithClient("default", () => ({
              client,
              caller: {},
              release: () => Promise.resolve(),
            }));
          const kv = open();
          const importers = importer === "its own handle" ? [kv] : Array.from({ length: 40 }, open);
          const runs: string[] = [];
          const done = Promise.withResolvers<number>();
          void kv.listenQueue(async (_, { signal }) => {
            const startMs = client.timers.nowMs();
            await Promise.all(
              Array.from(
                { length: KEYS },
                (_, at) => importers[at % importers.length]!.set([at], 1),
              ),
            );
            runs.push(signal.aborted ? "lost" : "kept");
            done.resolve(client.timers.nowMs() - startMs);
          }, { leaseMs: LEASE_MS, onError: (error) => void runs.push(`${error}`) });
          await kv.enqueue("job");
          assertGreater(await done.promise, 1.5 * LEASE_MS, "The import must outlast the lease");
          await site.world.sleep(3 * LEASE_MS);
          assertEquals(runs, ["kept"]);
        }, { latencyMs: 50 }),
    );
  }
}
