// A leader that is paused and resumes in the belief that it still leads.

import { assertEquals, assertNotEquals } from "@std/assert";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { Load } from "./load.ts";
import { until } from "../support/harness/until.ts";
import { slow } from "../support/needs.ts";

Deno.test(
  "[system] a paused leader is replaced and serves no stale value to linearizable reads after it resumes",
  slow,
  async () => {
    await using cluster = await Cluster.start();
    const old = await cluster.leader();
    await old.client.put("who", "the old leader");
    // Clients of the paused node wait for a third of this time before they try another node.
    const timeout = { timeoutMs: 15_000 };
    const { urls } = cluster;
    await using load = new Load({ urls, prefix: "k", clients: 6, writes: 1_500, ...timeout });
    await load.acknowledged(300);

    old.pause();
    // These requests are in its socket, and it reads them before any message of a peer when it
    // resumes.
    const early = Array.from({ length: 20 }, () => read(`${old.url}/kv/who`));
    const next = await cluster.leader();
    assertNotEquals(next.id, old.id);
    await next.client.put("who", "the new leader");
    await load.finished;
    old.resume();

    const late = await Promise.all(Array.from({ length: 20 }, () => read(`${old.url}/kv/who`)));
    for (const { status, value } of [...await Promise.all(early), ...late]) {
      if (status !== 503) assertEquals([status, value], [200, "the new leader"]);
    }
    await until("the old leader to follow", async () => (await old.status()).role === "follower");
    await cluster.settled();
    for (const node of cluster.nodes) {
      await load.verify(node);
    }
  },
);

async function read(url: string): Promise<{ readonly status: number; readonly value: unknown }> {
  const response = await fetch(`${url}?timeout=20s`);
  const { value } = await response.json();
  return { status: response.status, value };
}
