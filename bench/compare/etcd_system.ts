/**
 * etcd from Debian's packages, with its defaults. Clients use gRPC; loads also use its JSON gateway.
 *
 * @module
 */

import { Ports } from "../../tools/harness/ports.ts";
import { Program } from "../../tools/harness/program.ts";
import { until } from "../../tools/harness/until.ts";
import { encodeBase64 } from "./base64.ts";
import { GrpcClient, putAllCall, putCall, rangeCall } from "./grpc.ts";
import { grpcLoop } from "./h2load.ts";
import type { HttpCall } from "./http_call.ts";
import { keyOf, KEYS, type Load, type LoadResult, VALUE } from "./load.ts";
import type { ByColumn, Pairs, System, SystemNode } from "./system.ts";
import { closedLoop } from "./wrk.ts";

/** Starts three nodes of the installed version. */
export async function startEtcd(): Promise<System> {
  const system = new EtcdSystem();
  try {
    await Promise.all(system.nodes.map((node) => node.start()));
    await system.leader();
    return system;
  } catch (error) {
    await system[Symbol.asyncDispose]();
    throw error;
  }
}

class EtcdSystem implements System {
  readonly name = "etcd";
  readonly nodes: readonly EtcdNode[];
  readonly #ports = new Ports();
  readonly #directory = Deno.makeTempDirSync({ prefix: "etcd_" });

  constructor() {
    const ports = this.#ports.numbers;
    const places = [0, 1, 2].map((at) => ({
      name: `e${at + 1}`,
      url: `http://127.0.0.1:${ports[2 * at]}`,
      peerUrl: `http://127.0.0.1:${ports[2 * at + 1]}`,
    }));
    const cluster = places.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(",");
    this.nodes = places.map((place) =>
      new EtcdNode({ ...place, cluster, dataDir: `${this.#directory}/${place.name}` })
    );
  }

  leader(): Promise<EtcdNode> {
    return until("etcd to have a leader", async () => {
      for (const node of this.nodes) {
        if (node.pid !== null && (await node.status()).leads) return node;
      }
      return null;
    });
  }

  async load({ operation, ...load }: Load): Promise<ByColumn<LoadResult>> {
    const leader = await this.leader();
    // Fails unless such calls succeed.
    await leader.put(keyOf(1), VALUE);
    const call = operation === "put" ? putCall(keyOf(1), VALUE) : rangeCall(keyOf(1));
    const etcd = await grpcLoop(leader.url, { ...load, call });
    if (load.inFlight > 1) return { etcd };
    const calls = Array.from({ length: KEYS }, (_, at) => jsonCall(operation, keyOf(at)));
    return { etcd, "etcd, JSON": await closedLoop({ ...load, url: leader.url, calls }) };
  }

  async compact(revisionsKept: number): Promise<void> {
    const leader = await this.leader();
    const { revision } = await leader.status();
    if (revision > revisionsKept) {
      await leader.post("/v3/kv/compaction", { revision: revision - revisionsKept });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    this.#ports[Symbol.dispose]();
    await Deno.remove(this.#directory, { recursive: true });
  }
}

function jsonCall(operation: Load["operation"], key: string): HttpCall {
  const isPut = operation === "put";
  const body = { key: encodeBase64(key), ...isPut ? { value: encodeBase64(VALUE) } : {} };
  const path = isPut ? "/v3/kv/put" : "/v3/kv/range";
  return { method: "POST", path, body: JSON.stringify(body) };
}

interface EtcdPlace {
  readonly name: string;
  readonly url: string;
  readonly peerUrl: string;
  readonly cluster: string;
  readonly dataDir: string;
}

class EtcdNode implements SystemNode {
  readonly name: string;
  readonly url: string;
  readonly #args: readonly string[];
  readonly #client: GrpcClient;
  #program: Program | null = null;

  constructor({ name, url, peerUrl, cluster, dataDir }: EtcdPlace) {
    this.name = name;
    this.url = url;
    this.#client = new GrpcClient(url);
    this.#args = [
      ...["--name", name, "--data-dir", dataDir, "--log-level", "error"],
      ...["--listen-client-urls", url, "--advertise-client-urls", url],
      ...["--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", peerUrl],
      ...["--initial-cluster", cluster],
    ];
  }

  get pid(): number | null {
    return this.#program?.pid ?? null;
  }

  start(): Promise<void> {
    this.#program = new Program("etcd", this.#args);
    return Promise.resolve();
  }

  async kill(): Promise<void> {
    await this.#end("SIGKILL");
  }

  async terminate(): Promise<void> {
    await this.#end("SIGTERM");
  }

  async isHealthy(): Promise<boolean> {
    const response = await fetch(`${this.url}/health`);
    return response.ok && (await response.json()).health === "true";
  }

  put(key: string, value: string): Promise<void> {
    return this.#client.send(putCall(key, value));
  }

  putAll(pairs: Pairs): Promise<void> {
    return this.#client.send(putAllCall(pairs));
  }

  /** Returns the current revision, and whether the node reports itself as the leader. */
  async status(): Promise<{ readonly leads: boolean; readonly revision: number }> {
    const { leader, header } = await this.post("/v3/maintenance/status", {});
    return {
      leads: leader !== undefined && leader === header.member_id,
      revision: Number(header.revision),
    };
  }

  /** Calls the JSON gateway. */
  async post(path: string, request: unknown) {
    const response = await fetch(this.url + path, {
      method: "POST",
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(5_000),
    });
    if (!response.ok) throw new Error(`Cannot call ${path}: ${await response.text()}`);
    return await response.json();
  }

  async #end(signal: Deno.Signal): Promise<void> {
    this.#program?.signal(signal);
    await this.#program?.ended;
    this.#program = null;
    this.#client.close();
  }
}
