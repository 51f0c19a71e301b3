// A leader that is asked to stop while clients write.

import { assertEquals } from "@std/assert";
import { Cluster } from "../support/harness/processes/cluster.ts";
import type { ServedNode } from "../support/harness/processes/served_node.ts";
import { Load } from "./load.ts";
import { slow } from "../support/needs.ts";
import { heavy } from "../support/heavy.ts";

/** Stops a node. One that waited for its election timeout would outlast `until`. */
async function stopCleanly(node: ServedNode): Promise<void> {
  node.signal("SIGTERM");
  assertEquals(await node.ended(), { code: 0, said: "" });
}

Deno.test(
  "[system] a leader transfers leadership on SIGTERM without waiting for an election timeout, and no write fails",
  slow,
  async () => {
    await using cluster = await Cluster.startSteady();
    const leader = await cluster.leader();
    await using load = new Load({ urls: cluster.urls, prefix: "k", clients: 16, writes: 2_000 });
    await load.acknowledged(500);
    await stopCleanly(leader);
    await load.finished;

    leader.start();
    await cluster.settled();
    for (const node of cluster.nodes) {
      await load.verify(node);
    }
  },
);

// [T-4]
Deno.test(
  "[system] writes sent to followers succeed without retries while two successive leaders shut down",
  slow,
  async () => {
    await using cluster = await Cluster.startSteady();
    const failures: string[] = [];
    for (let round = 1; round <= 2; round++) {
      const leader = await cluster.leader();
      const stop = new AbortController();
      const others = cluster.nodes.filter((node) => node !== leader);
      const writers = others.flatMap(({ url }) =>
        Array.from({ length: WRITERS_PER_NODE }, () => write(url, stop.signal))
      );
      await leader.stop();
      await cluster.leader();
      stop.abort();
      failures.push(...(await Promise.all(writers)).flat());
      leader.start();
      await cluster.settled();
    }
    assertEquals(failures, []);
  },
);

const WRITERS_PER_NODE = 16;

/** Writes continuously without retries; resolves to the failures. */
async function write(url: string, signal: AbortSignal): Promise<string[]> {
  const failures: string[] = [];
  while (!signal.aborted) {
    const response = await fetch(`${url}/kv/hand-over?timeout=60s`, {
      method: "PUT",
      body: '{"value":1}',
      headers: { "content-type": "application/json" },
    });
    const text = await response.text();
    if (!response.ok) failures.push(text);
  }
  return failures;
}

Deno.test(
  "nodes that all get SIGTERM at once exit cleanly without waiting for a leadership transfer",
  heavy,
  async () => {
    await using cluster = await Cluster.startSteady();
    await Promise.all(cluster.nodes.map(stopCleanly));
  },
);
