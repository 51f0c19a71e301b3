// A cluster of etcd itself, to compare with and to import from.

import type { SecureClientSessionOptions } from "node:http2";
import { GrpcClient } from "../protocols/grpc_client.ts";
import type { NodeAddresses } from "./network.ts";
import { NodeProcess } from "./node_process.ts";
import { ProcessCluster } from "./process_cluster.ts";
import type { Program } from "../program.ts";
import { until } from "../until.ts";

/** The certificates of a cluster. Its nodes use TLS with clients and with each other. */
export interface EtcdTls {
  /** The paths of the certificate of all nodes, of its key and of the CA. */
  readonly files: { readonly cert: string; readonly key: string; readonly ca: string };
  /** The CA and the certificate of a client, in PEM. With a `cert`, every client needs one. */
  readonly client: SecureClientSessionOptions;
}

/** The program and the settings of a cluster. */
export interface EtcdOptions {
  /** The name or the path of etcd. */
  readonly program: string;
  /** Three by default. */
  readonly size?: number;
  readonly tls?: EtcdTls | undefined;
}

/** Nodes of etcd with their defaults. */
export class EtcdCluster extends ProcessCluster<EtcdNode> {
  readonly nodes: readonly EtcdNode[];

  private constructor({ program, size = 3, tls }: EtcdOptions) {
    super({ size, hasTls: tls !== undefined, hasPeerPorts: true });
    const { founders, founderList } = this.network;
    this.nodes = founders.map((place) =>
      new EtcdNode(place, { program, tls, founderList, dataDir: this.path(place.id) })
    );
  }

  /** Starts the nodes and waits for a leader. */
  static start(options: EtcdOptions): Promise<EtcdCluster> {
    return new EtcdCluster(options).launch();
  }

  leader(): Promise<EtcdNode> {
    return untilEtcdLeader(this);
  }
}

/** Waits until all running nodes agree on a leader among them; returns it. */
export function untilEtcdLeader<Node extends EtcdNode>(
  cluster: ProcessCluster<Node>,
): Promise<Node> {
  return until("all running nodes of etcd to agree on a leader", async () => {
    const { running } = cluster;
    const statuses = await Promise.all(running.map(({ client }) => client.call("status", {})));
    const leader = statuses[0]?.leader;
    if (statuses.some((status) => status.leader !== leader)) return null;
    return running[statuses.findIndex(({ header }) => header?.memberId === leader)];
  });
}

/** The settings of one node. */
export interface EtcdNodeOptions extends Omit<EtcdOptions, "size"> {
  readonly founderList: string;
  readonly dataDir: string;
}

/** One node of etcd. */
export class EtcdNode extends NodeProcess {
  readonly #place: NodeAddresses;
  readonly #options: EtcdNodeOptions;
  #client: GrpcClient | null = null;

  constructor(place: NodeAddresses, options: EtcdNodeOptions) {
    super(place);
    this.#place = place;
    this.#options = options;
  }

  /** A client of this node. It is a new one if the last has lost its connection. */
  get client(): GrpcClient {
    if (this.#client === null || this.#client.session.closed || this.#client.session.destroyed) {
      this.#client = new GrpcClient(this.url, this.#options.tls?.client);
    }
    return this.#client;
  }

  start(): void {
    const { id, url, listenUrl, peerUrl } = this.#place;
    const { program, founderList, dataDir, tls } = this.#options;
    this.spawn(program, [
      ...["--name", id, "--log-level", "error"],
      ...["--initial-cluster", founderList, "--data-dir", dataDir],
      ...tls === undefined ? [] : tlsFlagsOf(tls),
      ...["--listen-client-urls", url, "--advertise-client-urls", url],
      ...["--listen-peer-urls", listenUrl, "--initial-advertise-peer-urls", peerUrl],
    ]);
  }

  protected override onEnded({ stderr }: Program): void {
    this.#client?.session.destroy();
    this.stray = /^panic: (?:.*\n){1,20}/m.exec(stderr) ?? [];
  }
}

function tlsFlagsOf({ files: { cert, key, ca }, client }: EtcdTls): string[] {
  return [
    ...["--cert-file", cert, "--key-file", key, "--peer-cert-file", cert, "--peer-key-file", key],
    ...["--peer-trusted-ca-file", ca],
    ...client.cert === undefined ? [] : ["--client-cert-auth", "--trusted-ca-file", ca],
  ];
}
