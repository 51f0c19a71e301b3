// Majorities of which one member has missed a change, and the others are down: real nodes over real
// files and sockets, in one process.

import { assertEquals } from "@std/assert";
import type { MembersAnswer } from "@raftkv/core/api";
import { loadNodeConfig, type RunningNode, startNode } from "@raftkv/server";
import { Ports } from "../../support/harness/ports.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

type Flags = Readonly<Record<string, string>>;

/** Numbered hosts. Each keeps its directory and its settings, and has a port for each address. */
class Cluster implements AsyncDisposable {
  readonly #files = new TemporaryDirectory();
  readonly #ports = new Ports();
  readonly #flags = new Map<number, Flags>();
  readonly #running = new Map<number, RunningNode>();

  url(address: number): string {
    return `http://127.0.0.1:${this.#ports.numbers[address]}`;
  }

  /** Founds a cluster. Its ids begin with `prefix`, which orders them against those of new members. */
  async found(hosts: readonly number[], prefix = "n"): Promise<void> {
    const cluster = hosts.map((host) => `${prefix}${host}=${this.url(host)}`).join();
    await Promise.all(hosts.map((host) => this.start(host, { id: prefix + host, cluster })));
    for (const host of hosts) await this.untilVoters(host, hosts);
  }

  /** Starts a node with its former settings and these. */
  async start(
    host: number,
    added: Flags = {},
    secret = "the secret of the cluster",
  ): Promise<void> {
    const flags = { listen: new URL(this.url(host)).host, ...this.#flags.get(host), ...added };
    this.#flags.set(host, flags);
    const config = loadNodeConfig({
      flags: {
        data: `${this.#files.path}/${host}`,
        "heartbeat-ms": "50",
        "election-timeout-ms-min": "300",
        "election-timeout-ms-max": "600",
        ...flags,
      },
      env: { RAFTKV_SECRET: secret },
      file: null,
    });
    this.#running.set(host, await startNode(config, { signal: AbortSignal.timeout(60_000) }));
  }

  /** Starts a node at another address. */
  async move(host: number, address: number, added: Flags = {}): Promise<void> {
    const advertise = this.url(address);
    await this.start(host, { listen: new URL(advertise).host, advertise, ...added });
  }

  async stop(...hosts: readonly number[]): Promise<void> {
    await Promise.all(hosts.map((host) => this.#running.get(host)?.close()));
  }

  async wipe(host: number): Promise<void> {
    await this.stop(host);
    await Deno.remove(`${this.#files.path}/${host}`, { recursive: true });
  }

  /** Waits until a node knows these as the only members, each as a voter at its present URL. */
  async untilVoters(asked: number, hosts: readonly number[]): Promise<void> {
    const nodes = hosts.map((host) => this.#running.get(host)!);
    const expected = nodes.map(({ nodeId, url }) => `voter ${nodeId} ${url}`).sort().join();
    await until(`host ${asked} to know ${expected}`, async () => {
      const answer: MembersAnswer = await this.call(asked, "/cluster/members?timeout=1s");
      const met = answer.members.every(({ incarnation }) => incarnation !== undefined);
      const found = answer.members.map(({ role, id, url }) => `${role} ${id} ${url}`).sort().join();
      return answer.committed && met && found === expected;
    });
  }

  /** Waits until each node has taken a write. */
  async untilServing(...hosts: readonly number[]): Promise<void> {
    const init = { method: "PUT", body: '{"value":1}' };
    for (const host of hosts) {
      await until("a write", () => this.call(host, "/v1/kv/k?timeout=1s", init));
    }
  }

  async call<T>(host: number, path: string, init: RequestInit = {}): Promise<T> {
    const node = this.#running.get(host)!;
    const response = await node.fetch(new Request(node.url + path, init));
    const body = await response.json();
    if (!response.ok) throw new Error(body.error.code);
    return body;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop(...this.#running.keys());
    this.#ports[Symbol.dispose]();
    this.#files[Symbol.dispose]();
  }
}

/** Replaces host 2 by host 4 while host 3 is away, and then stops all but host 4. */
async function replaceUnseen(cluster: Cluster, prefix: string): Promise<void> {
  await cluster.found([1, 2, 3], prefix);
  await cluster.stop(3);
  await cluster.start(4, { join: cluster.url(1), replaces: `${prefix}2` });
  await cluster.untilVoters(4, [1, 3, 4]);
  await cluster.stop(1, 2);
}

// [L-1] [L-2]
heavy.test("a member serves with a new one that it has never heard of, whichever id is smaller", async () => {
  await Promise.all(["a", "z"].map(async (prefix) => {
    await using cluster = new Cluster();
    await replaceUnseen(cluster, prefix);
    await cluster.start(3);
    await cluster.untilServing(4, 3);
    await cluster.untilVoters(3, [1, 3, 4]);
  }));
});

// [L-1] [L-2]
heavy.test("a member serves with the successor at an old member's URL, after a snapshot and restarts", async () => {
  await using cluster = new Cluster();
  await cluster.found([1, 2, 3]);
  await cluster.stop(1);
  await cluster.start(4, { join: cluster.url(2) });
  await cluster.untilVoters(4, [1, 2, 3, 4]);
  await cluster.start(5, { join: cluster.url(2) });
  await cluster.untilVoters(5, [1, 2, 3, 4, 5]);
  await cluster.wipe(2);
  await cluster.start(2, { heal: "on", id: "n2" });
  await cluster.untilVoters(2, [1, 2, 3, 4, 5]);
  for (const host of [2, 4]) await cluster.call(host, "/v1/snapshot", { method: "POST" });
  await cluster.stop(2, 3, 4, 5);
  for (const host of [1, 2, 4]) await cluster.start(host);
  await cluster.untilServing(1, 2, 4);
});

// [L-1] [L-2]
heavy.test("a member that has moved, and knows no running one, needs only the URL of a new one", async () => {
  await using cluster = new Cluster();
  await cluster.found([1, 2, 3]);
  await cluster.stop(3);
  await cluster.start(5, { join: cluster.url(1), replaces: "n3" });
  await cluster.untilVoters(5, [1, 2, 5]);
  await cluster.stop(5);
  await cluster.start(4, { join: cluster.url(1), replaces: "n2" });
  await cluster.untilVoters(4, [1, 4, 5]);
  await cluster.stop(1, 2);
  await cluster.move(5, 6, { join: cluster.url(4) });
  await cluster.untilVoters(4, [1, 4, 5]);
});

// [L-1]
heavy.test("a member serves with one that has moved while it was away", async () => {
  await using cluster = new Cluster();
  await cluster.found([1, 2, 3]);
  await cluster.stop(1, 3);
  await cluster.move(3, 6);
  await cluster.untilVoters(3, [1, 2, 3]);
  await cluster.stop(2);
  await cluster.start(1);
  await cluster.untilServing(1, 3);
});

// [L-1]
heavy.test("two members that have moved find each other through a third that cannot lead", async () => {
  await using cluster = new Cluster();
  await cluster.found([1, 2, 3, 4, 5]);
  await cluster.stop(1);
  await cluster.untilServing(4, 5);
  await cluster.stop(2, 3, 4, 5);
  await Promise.all([cluster.start(1), cluster.move(4, 6), cluster.move(5, 7)]);
  await cluster.untilVoters(1, [1, 2, 3, 4, 5]);
});

heavy.test("a new member without a log starts while the cluster has no leader", async () => {
  await using cluster = new Cluster();
  await cluster.found([1, 2]);
  // It is added, and gets no link.
  await cluster.start(3, { join: cluster.url(1) }, "another secret than theirs");
  await cluster.stop(2, 3);
  await cluster.start(3);
  const { members }: MembersAnswer = await cluster.call(3, "/cluster/members?consistency=stale");
  assertEquals(members, []);
  await cluster.start(2);
  await cluster.untilVoters(3, [1, 2, 3]);
});
