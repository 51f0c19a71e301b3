/**
 * etcd with its defaults, and without authentication. Clients use gRPC.
 *
 * @module
 */

import { isInstalled } from "../../tools/harness/installed.ts";
import { Program } from "../../tools/harness/program.ts";
import { until } from "../../tools/harness/until.ts";
import { callOf, type ClientTls, GrpcClient, putAllCall, putCall, rangeCall } from "./grpc.ts";
import { closedLoop, connectionRate, requestOf } from "./h2load.ts";
import { keyOf, type Load, type LoadResult, VALUE } from "./load.ts";
import { Network, type Place } from "./network.ts";
import { ProcessNode, timeProgram } from "./process_node.ts";
import type { Deployment } from "./setup.ts";
import type { Pairs, System, SystemNode } from "./system.ts";

/** The program: etcd 3.5 as `.ci/run` installs it beside an older one, or else the machine's own. */
export const ETCD: string = isInstalled("etcd3.5") ? "etcd3.5" : "etcd";

const ETCDCTL = ETCD.replace("etcd", "etcdctl");

/** Starts three nodes. */
export async function startEtcd(deployment: Deployment): Promise<System> {
  await using owned = new AsyncDisposableStack();
  const network = await Network.open(deployment, { hasPeerPorts: true });
  const system = owned.use(new EtcdSystem(deployment, network));
  await Promise.all(system.nodes.map((node) => node.start()));
  await system.leader();
  owned.move();
  return system;
}

class EtcdSystem implements System {
  readonly name = "etcd";
  readonly nodes: readonly EtcdNode[];
  readonly #network: Network;

  constructor({ isSecure, hasClientCertificates, site }: Deployment, network: Network) {
    this.#network = network;
    const places = network.places.slice(0, 3);
    const [cert, key, ca] = [site.path("n1.crt"), site.path("n1.key"), site.path("ca.crt")];
    const tls = [
      ...["--cert-file", cert, "--key-file", key, "--peer-cert-file", cert, "--peer-key-file", key],
      ...["--peer-trusted-ca-file", ca],
      ...hasClientCertificates ? ["--client-cert-auth", "--trusted-ca-file", ca] : [],
    ];
    this.nodes = places.map((place) =>
      new EtcdNode(place, {
        tls: hasClientCertificates ? site.certificates("client") : { ca: site.read("ca.crt") },
        flags: [
          ...["--initial-cluster", places.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join()],
          ...["--data-dir", network.path(place.name), ...isSecure ? tls : []],
        ],
      })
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

  async load({ operation, ...load }: Load): Promise<LoadResult> {
    const call = operation === "put" ? putCall(keyOf(1), VALUE) : rangeCall(keyOf(1));
    return await closedLoop((await this.leader()).url, { ...load, request: requestOf(call) });
  }

  async connect(): Promise<number> {
    return await connectionRate((await this.leader()).url, requestOf(rangeCall(keyOf(1))));
  }

  command(args: readonly string[]): Promise<number> | undefined {
    if (!isInstalled(ETCDCTL)) return undefined;
    return this.leader().then(({ url }) => timeProgram(ETCDCTL, ["--endpoints", url, ...args]));
  }

  async compact(revisionsKept: number): Promise<void> {
    const leader = await this.leader();
    const revision = (await leader.status()).revision - revisionsKept;
    if (revision > 0) await leader.client.send(callOf("compact", { revision }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    await this.#network[Symbol.asyncDispose]();
  }
}

class EtcdNode extends ProcessNode implements SystemNode {
  readonly name: string;
  readonly url: string;
  readonly client: GrpcClient;
  readonly #args: readonly string[];

  constructor(
    { name, url, listenUrl, peerUrl }: Place,
    { tls, flags }: { readonly tls: ClientTls; readonly flags: readonly string[] },
  ) {
    super();
    this.name = name;
    this.url = url;
    this.client = new GrpcClient(url, tls);
    this.#args = [
      ...["--name", name, "--log-level", "error", ...flags],
      ...["--listen-client-urls", url, "--advertise-client-urls", url],
      ...["--listen-peer-urls", listenUrl, "--initial-advertise-peer-urls", peerUrl],
    ];
  }

  protected spawn(): Program {
    return new Program(ETCD, this.#args);
  }

  protected override disconnect(): void {
    this.client.close();
  }

  /** Whether a linearizable read succeeds, for which it must have caught up. */
  async isHealthy(): Promise<boolean> {
    await this.client.send(rangeCall(keyOf(1)));
    return true;
  }

  async put(key: string, value: string): Promise<void> {
    await this.client.send(putCall(key, value));
  }

  async putAll(pairs: Pairs): Promise<void> {
    await this.client.send(putAllCall(pairs));
  }

  /** Returns the current revision, and whether the node reports itself as the leader. */
  async status(): Promise<{ readonly leads: boolean; readonly revision: number }> {
    const { leader, header } = await this.client.ask("status", {});
    return { leads: leader === header?.memberId, revision: Number(header?.revision) };
  }
}
