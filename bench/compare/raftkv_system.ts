/**
 * RaftKV run from a checkout, with its defaults. Clients use HTTP, and a WebSocket for many requests
 * on one connection.
 *
 * @module
 */

import { Cluster } from "../../tools/harness/cluster.ts";
import type { ServedNode } from "../../tools/harness/served_node.ts";
import { type HttpCall, send } from "./http_call.ts";
import { keyOf, KEYS, type Load, type LoadResult, VALUE } from "./load.ts";
import { socketLoop } from "./socket_loop.ts";
import type { ByColumn, Pairs, System, SystemNode } from "./system.ts";
import { closedLoop } from "./wrk.ts";

/** Starts three nodes. */
export async function startRaftKv(): Promise<System> {
  return new RaftKvSystem(await Cluster.start());
}

class RaftKvSystem implements System {
  readonly name = "RaftKV";
  readonly nodes: readonly RaftKvNode[];
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.nodes = cluster.nodes.map((node) => new RaftKvNode(node));
  }

  async leader(): Promise<SystemNode> {
    const { id } = await this.#cluster.leader();
    const node = this.nodes.find(({ name }) => name === id);
    if (node === undefined) throw new Error(`Cannot find the leader ${id} among the nodes`);
    return node;
  }

  async load(load: Load): Promise<ByColumn<LoadResult>> {
    const { operation, clients, inFlight, seconds } = load;
    const { url } = await this.leader();
    if (inFlight > 1) return { RaftKV: await socketLoop(url, load) };
    const callOf = operation === "put" ? (key: string) => putCall(key, VALUE) : getCall;
    const calls = Array.from({ length: KEYS }, (_, at) => callOf(keyOf(at)));
    return { RaftKV: await closedLoop({ url, calls, clients, seconds }) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cluster[Symbol.asyncDispose]();
  }
}

class RaftKvNode implements SystemNode {
  readonly #node: ServedNode;

  constructor(node: ServedNode) {
    this.#node = node;
  }

  get name(): string {
    return this.#node.id;
  }

  get url(): string {
    return this.#node.url;
  }

  get pid(): number | null {
    return this.#node.pid;
  }

  kill(): Promise<void> {
    return this.#node.kill();
  }

  async terminate(): Promise<void> {
    await this.#node.stop();
  }

  start(): Promise<void> {
    this.#node.start();
    return Promise.resolve();
  }

  async isHealthy(): Promise<boolean> {
    const response = await fetch(`${this.url}/health`);
    await response.body?.cancel();
    return response.ok;
  }

  put(key: string, value: string): Promise<void> {
    return send(this.url, putCall(key, value));
  }

  putAll(pairs: Pairs): Promise<void> {
    const success = pairs.map(([key, value]) => ({ put: { key, value } }));
    return send(this.url, { method: "POST", path: "/v1/txn", body: JSON.stringify({ success }) });
  }
}

function putCall(key: string, value: string): HttpCall {
  return { method: "PUT", path: `/v1/kv/${key}`, body: JSON.stringify({ value }) };
}

function getCall(key: string): HttpCall {
  return { method: "GET", path: `/v1/kv/${key}`, body: "" };
}
