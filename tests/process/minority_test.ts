// One node of three: it refuses requests, reports the outcome of each write, and serves
// again once a second node is back.

import { assertEquals } from "@std/assert";
import type { FailureBody } from "@raftkv/core/api";
import { Cluster } from "../support/harness/processes/cluster.ts";
import type { ServedNode } from "../support/harness/processes/served_node.ts";
import { slow } from "../support/needs.ts";

const TIMEOUT_MS = 400;

interface Refusal {
  readonly status: number;
  readonly body: FailureBody;
}

async function refusal(url: string, init: RequestInit = {}): Promise<Refusal> {
  const response = await fetch(`${url}?timeout=${TIMEOUT_MS}ms`, {
    ...init,
    signal: AbortSignal.timeout(60_000),
  });
  const body = await response.json();
  return { status: response.status, body };
}

/**
 * Writes and reads until the node no longer knows a leader; checks that all requests are refused.
 */
async function refuseAll(node: ServedNode): Promise<readonly string[]> {
  const notApplied: string[] = [];
  let code = "";
  for (let number = 0; code !== "no_leader"; number++) {
    const key = `lost-${number}`;
    const write = await refusal(`${node.url}/kv/${key}`, { method: "PUT", body: '{"value":1}' });
    ({ error: { code } } = write.body);
    assertEquals([write.status, write.body.error.retryable], [503, true], code);
    const { outcome } = write.body.error;
    assertEquals(["not_applied", "unknown"].includes(outcome), true, outcome);
    if (outcome === "not_applied") notApplied.push(key);
    const read = await refusal(`${node.url}/kv/kept`);
    assertEquals([read.status, read.body.error.retryable], [503, true]);
  }
  assertEquals((await refusal(`${node.url}/kv`)).status, 503);
  return notApplied;
}

async function testMinority(cluster: Cluster, survivor: ServedNode): Promise<void> {
  const { client } = survivor;
  await client.put("kept", "still here");
  // An acknowledged write may not be applied everywhere yet, and a stale read returns the state of
  // this node.
  await cluster.settled();
  const others = cluster.nodes.filter((node) => node !== survivor);
  await Promise.all(others.map((node) => node.kill()));
  const notApplied = await refuseAll(survivor);
  assertEquals((await client.health()).status, "unavailable");
  assertEquals((await client.get("kept", { consistency: "stale" }))?.value, "still here");

  others[0]?.start();
  await cluster.leader();
  assertEquals((await client.get("kept"))?.value, "still here");
  await client.put("kept", "and after");
  for (const key of notApplied) assertEquals(await client.get(key), null, key);
  assertEquals((await client.health()).status, "ok");
}

Deno.test(
  "[system] a leader without a quorum responds with 503 until a second node restarts",
  slow,
  async () => {
    await using cluster = await Cluster.start();
    await testMinority(cluster, await cluster.leader());
  },
);

Deno.test(
  "[system] a follower without a quorum responds with 503 until a second node restarts",
  slow,
  async () => {
    await using cluster = await Cluster.start();
    const leader = await cluster.leader();
    for (const node of cluster.nodes) if (node !== leader) return await testMinority(cluster, node);
  },
);
