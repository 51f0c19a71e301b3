// Nodes that were started with a wrong list of members, and what becomes of them once it is corrected.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { ConfigError } from "@raftkv/server";
import {
  electionTimeout,
  InProcessCluster,
  type InProcessOptions,
} from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

const OPTIONS: InProcessOptions = {
  security: "none",
  flags: { "heartbeat-ms": "50", ...electionTimeout(300, 600) },
};

async function put(url: string, key: string): Promise<boolean> {
  const response = await fetch(`${url}/kv/${key}`, { method: "PUT", body: '{"value":1}' });
  await response.body?.cancel();
  return response.ok;
}

async function has(url: string, key: string): Promise<boolean> {
  const response = await fetch(`${url}/kv/${key}?consistency=stale`);
  await response.body?.cancel();
  return response.ok;
}

Deno.test(
  "a node first started with a missing or mistyped --cluster list joins once the list is corrected",
  heavy,
  async () => {
    for (const slip of ["none", "typo"]) {
      await using site = new InProcessCluster(OPTIONS);
      const cluster = site.list().replace(site.url("n2"), site.url("vacant"));
      const third = await site.startAt("n3", { id: "n3", ...slip === "typo" && { cluster } });
      if (slip === "none") {
        await until("it to commit its members, version and quota", async () => {
          const response = await fetch(`${site.url("n3")}/cluster/status`);
          return (await response.json()).nodes[0].commitIndex >= 4;
        });
      }
      await third.close();
      const first = await site.startMember("n1");
      await site.startMembers(["n2", "n3"]);
      await until("a write to be committed", () => put(first.url, "a"));
      await until("the third to have it", () => has(site.url("n3"), "a"));
    }
  },
);

Deno.test(
  "a node with data of a different cluster than --cluster fails to start, names both, and keeps its data",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    const alone = await site.startAt("n3", { id: "n3" });
    await until("it to take a write", () => put(alone.url, "own"));
    await alone.close();
    const first = await site.startMember("n1");
    await site.startMember("n2");
    const founder = await site.startMember("n3", { data: site.path("founder") });
    await until("the others to have data", () => put(first.url, "theirs"));
    await founder.close();
    const clusterOf = async (url: string): Promise<string> =>
      (await (await fetch(`${url}/cluster/members?consistency=stale`)).json()).clusterId;
    const theirs = await clusterOf(first.url);
    const { message } = await assertRejects(() => site.startMember("n3"), ConfigError);
    const again = await site.startAt("n3", { id: "n3" });
    for (const id of [theirs, await clusterOf(again.url)]) assert(message.includes(id), message);
    assert(message.includes("keep this directory") && message.includes("--join"), message);
    await until("its data to be there", () => has(again.url, "own"));
    await until(
      "it to say whom it turns away",
      () =>
        site.events.some((event) =>
          event.kind === "peer_down" && event.reason.startsWith("Refused the peer: wrong_cluster")
        ),
    );
  },
);

Deno.test(
  "a node with data of a different cluster shuts down even if the listed members start after it",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    // Nobody dials the smallest id, so that no link tells it of the others.
    const alone = await site.startAt("n1", { id: "n1" });
    await until("it to take a write", () => put(alone.url, "own"));
    await alone.close();
    const founder = await site.startMember("n1", { data: site.path("founder") });
    const others = [founder, ...await site.startMembers(["n2", "n3"])];
    for (const { url } of others) await until("the others to have data", () => put(url, "theirs"));
    for (const other of others) await other.close();
    const { finished } = await site.startMember("n1");
    await site.startMember("n2");
    await site.startMember("n3");
    const { message } = await assertRejects(() => finished, ConfigError);
    assert(message.includes("belongs to cluster"), message);
  },
);

Deno.test(
  "a member restarted with an outdated --cluster list stays in its cluster",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    const first = await site.startMember("n1");
    await site.startMember("n2");
    const third = await site.startMember("n3");
    await until("a write to be committed", () => put(first.url, "a"));
    await until("the third to have it", () => has(third.url, "a"));
    await third.close();
    const outdated = site.list().replace(site.url("n2"), site.url("vacant"));
    await site.startMember("n3", { cluster: outdated });
    assertEquals(await put(first.url, "b"), true);
    await until("it to follow", () => has(site.url("n3"), "b"));
  },
);
