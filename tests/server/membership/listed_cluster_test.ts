// Nodes that were started with a wrong list of members, and what becomes of them once it is corrected.

import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  ConfigError,
  loadNodeConfig,
  type NodeEvent,
  type RunningNode,
  startNode,
} from "@raftkv/server";
import { Ports } from "../../support/harness/ports.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

/** Three places for nodes, each with a directory and a port. */
class Hosts implements AsyncDisposable {
  readonly events: NodeEvent[] = [];
  readonly #root = Deno.makeTempDirSync({ prefix: "raftkv_" });
  readonly #ports = new Ports();
  readonly #running = new Set<RunningNode>();
  /** The URL of a port that the test reserves and nothing listens on. */
  readonly deadUrl = `http://127.0.0.1:${this.#ports.numbers[8]}`;

  /** The right list. */
  get list(): string {
    return ["n1", "n2", "n3"].map((id) => `${id}=${this.url(id)}`).join(",");
  }

  url(id: string): string {
    return `http://127.0.0.1:${this.#ports.numbers[Number(id[1])]}`;
  }

  async start(id: string, cluster?: string): Promise<RunningNode> {
    const flags = {
      id,
      listen: new URL(this.url(id)).host,
      data: `${this.#root}/${id}`,
      "heartbeat-ms": "50",
      "election-timeout-ms-min": "300",
      "election-timeout-ms-max": "600",
      ...(cluster === undefined ? {} : { cluster }),
    };
    const config = loadNodeConfig({ flags, env: {}, file: null });
    const node = await startNode(config, { onEvent: (event) => void this.events.push(event) });
    this.#running.add(node);
    return node;
  }

  async stop(node: RunningNode): Promise<void> {
    this.#running.delete(node);
    await node.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running].map((node) => node.close()));
    this.#ports[Symbol.dispose]();
    await Deno.remove(this.#root, { recursive: true });
  }
}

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

Deno.test("a mistake in a node's first list is undone by a corrected list", async () => {
  for (const slip of ["none", "typo"]) {
    await using hosts = new Hosts();
    const wrong = slip === "none" ? undefined : hosts.list.replace(hosts.url("n2"), hosts.deadUrl);
    const third = await hosts.start("n3", wrong);
    if (slip === "none") {
      await until("it to commit its members, version and quota", async () => {
        const response = await fetch(`${hosts.url("n3")}/cluster/status`);
        return (await response.json()).nodes[0].commitIndex >= 4;
      });
    }
    await hosts.stop(third);
    const first = await hosts.start("n1", hosts.list);
    await hosts.start("n3", hosts.list);
    // Two of three are a majority only if the third is one of them.
    await until("a write to be committed", () => put(first.url, "a"));
    await until("the third to have it", () => has(hosts.url("n3"), "a"));
  }
});

heavy.test("a node with data of another cluster than its list says which, and keeps the data", async () => {
  await using hosts = new Hosts();
  const alone = await hosts.start("n3");
  await until("it to take a write", () => put(alone.url, "own"));
  await hosts.stop(alone);
  const first = await hosts.start("n1", hosts.list);
  await hosts.start("n2", hosts.list);
  await until("the others to have data", () => put(first.url, "theirs"));
  const clusterOf = async (url: string): Promise<string> =>
    (await (await fetch(`${url}/cluster/members?consistency=stale`)).json()).clusterId;
  const theirs = await clusterOf(first.url);
  const { message } = await assertRejects(() => hosts.start("n3", hosts.list), ConfigError);
  const again = await hosts.start("n3");
  for (const id of [theirs, await clusterOf(again.url)]) assert(message.includes(id), message);
  assert(message.includes("keep this directory") && message.includes("--join"), message);
  await until("its data to be there", () => has(again.url, "own"));
  await until(
    "it to say whom it turns away",
    () =>
      hosts.events.some((event) =>
        event.kind === "peer_down" && event.reason.startsWith("Refused the peer: wrong_cluster")
      ),
  );
});

heavy.test("a node with data of another cluster ends also if those of its list return after it", async () => {
  await using hosts = new Hosts();
  // Nobody dials the smallest id, so that no link tells it of the others.
  const alone = await hosts.start("n1");
  await until("it to take a write", () => put(alone.url, "own"));
  await hosts.stop(alone);
  const others = [await hosts.start("n2", hosts.list), await hosts.start("n3", hosts.list)];
  for (const { url } of others) await until("the others to have data", () => put(url, "theirs"));
  for (const other of others) await hosts.stop(other);
  const { finished } = await hosts.start("n1", hosts.list);
  await hosts.start("n2", hosts.list);
  await hosts.start("n3", hosts.list);
  const { message } = await assertRejects(() => finished, ConfigError);
  assert(message.includes("is of cluster"), message);
});

heavy.test("a member with an outdated list stays in its cluster", async () => {
  await using hosts = new Hosts();
  const first = await hosts.start("n1", hosts.list);
  await hosts.start("n2", hosts.list);
  const third = await hosts.start("n3", hosts.list);
  await until("a write to be committed", () => put(first.url, "a"));
  await until("the third to have it", () => has(third.url, "a"));
  await hosts.stop(third);
  const outdated = hosts.list.replace(hosts.url("n2"), hosts.deadUrl);
  await hosts.start("n3", outdated);
  assertEquals(await put(first.url, "b"), true);
  await until("it to follow", () => has(hosts.url("n3"), "b"));
});
