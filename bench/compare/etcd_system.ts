// etcd with its defaults, and without authentication. Clients use gRPC.

import {
  EtcdNode,
  type EtcdTls,
  untilEtcdLeader,
} from "../../tests/support/harness/processes/etcd_cluster.ts";
import { isInstalled } from "../../tests/support/harness/installed.ts";
import { ProcessCluster } from "../../tests/support/harness/processes/process_cluster.ts";
import { runOrThrow } from "../../tools/run.ts";
import { callOf, putAllCall, putCall, rangeCall, send } from "./grpc.ts";
import { closedLoop, connectionRate, requestOf } from "./h2load.ts";
import { keyOf, type Load, type LoadResult, timeOf, VALUE } from "./load.ts";
import { startRelay } from "./relay.ts";
import type { Deployment } from "./setup.ts";
import type { Pairs, System, SystemNode } from "./system.ts";

/** The program: etcd 3.5 as `.ci/run` installs it beside an older one, or else the machine's own. */
export const ETCD: string = isInstalled("etcd3.5") ? "etcd3.5" : "etcd";

const ETCDCTL = ETCD.replace("etcd", "etcdctl");

/** Starts three nodes. */
export function startEtcd(deployment: Deployment): Promise<System> {
  return new EtcdSystem(deployment).launch();
}

class EtcdSystem extends ProcessCluster<EtcdSystemNode> implements System {
  readonly name = "etcd";
  readonly nodes: readonly EtcdSystemNode[];
  readonly #delayMs: number;

  constructor(deployment: Deployment) {
    const { isSecure, delayMs } = deployment;
    super({ hasTls: isSecure, hasPeerPorts: true, hasRelays: delayMs > 0 });
    this.#delayMs = delayMs;
    const { founders, founderList } = this.network;
    const tls = isSecure ? tlsOf(deployment) : undefined;
    this.nodes = founders.map((place) =>
      new EtcdSystemNode(place, { program: ETCD, tls, founderList, dataDir: this.path(place.id) })
    );
  }

  protected override async startNodes(): Promise<void> {
    if (this.#delayMs > 0) this.owned.use(await startRelay(this.network.founders, this.#delayMs));
    await super.startNodes();
  }

  leader(): Promise<EtcdSystemNode> {
    return untilEtcdLeader(this);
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
    return this.leader().then(({ url }) =>
      timeOf(() => runOrThrow(ETCDCTL, ["--endpoints", url, ...args]))
    );
  }

  async compact(revisionsKept: number): Promise<void> {
    const { client } = await this.leader();
    const { header } = await client.call("status", {});
    const revision = Number(header?.revision) - revisionsKept;
    if (revision > 0) await send(client, callOf("compact", { revision }));
  }
}

function tlsOf({ site, hasClientCertificates }: Deployment): EtcdTls {
  return {
    files: { cert: site.path("n1.crt"), key: site.path("n1.key"), ca: site.path("ca.crt") },
    client: hasClientCertificates ? site.certificates("client") : { ca: site.read("ca.crt") },
  };
}

class EtcdSystemNode extends EtcdNode implements SystemNode {
  /** Nothing compacts its history of documents, which would exceed the default quota. */
  protected override spawn(executable: string, args: readonly string[]): void {
    super.spawn(executable, [...args, `--quota-backend-bytes=${8 * 2 ** 30}`]);
  }

  /** Whether a linearizable read succeeds, for which it must have caught up. */
  async isHealthy(): Promise<boolean> {
    await send(this.client, rangeCall(keyOf(1)));
    return true;
  }

  async put(key: string, value: string): Promise<void> {
    await send(this.client, putCall(key, value));
  }

  async putAll(pairs: Pairs): Promise<void> {
    await send(this.client, putAllCall(pairs));
  }
}
