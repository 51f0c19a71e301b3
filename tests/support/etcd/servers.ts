// A cluster that speaks etcd's API: RaftKV, or etcd itself as the control of a test.
//
// `deno task test:only FILE -- --control` runs a test of an outside program against etcd.

import {
  parseSubjects,
  writeMissingOrRenewedCredentials,
} from "../../../cli/commands/certs/directory.ts";
import { Cluster, electionTimeout } from "../harness/processes/cluster.ts";
import { EtcdCluster } from "../harness/processes/etcd_cluster.ts";
import type { NodeProcess } from "../harness/processes/node_process.ts";
import type { ProcessCluster } from "../harness/processes/process_cluster.ts";
import { TemporaryDirectory } from "../harness/temporary_directory.ts";

/** etcd 3.5 and its command line, under the names that `.ci/run` gives them. */
export const ETCD = "etcd3.5";
export const ETCDCTL = "etcdctl3.5";

/** Whether etcd takes the place of RaftKV. */
export const IS_CONTROL: boolean = Deno.args.includes("--control");

/** The kind and the size of a cluster. */
export interface ServersOptions {
  /** RaftKV, unless the test runs as its control. */
  readonly isEtcd?: boolean;
  /** Three if not given. */
  readonly size?: number;
  /** Whether clients need TLS and a certificate. */
  readonly hasTls?: boolean;
  /** Whether RaftKV keeps its leader on a busy machine, for programs that do not retry. */
  readonly isSteady?: boolean;
  /** Further flags of each node of RaftKV. */
  readonly flags?: readonly string[];
}

/** The nodes, and the files of `raftkv certs` with the certificates `node` and `client`. */
export class Servers implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();
  readonly #files = this.#owned.use(new TemporaryDirectory());
  #cluster!: ProcessCluster;

  private constructor() {
    const subjects = parseSubjects({ nodes: ["node=127.0.0.1"], clients: ["client"], days: 1 });
    writeMissingOrRenewedCredentials(this.#files.path, { subjects, renews: false });
  }

  /** Starts a new cluster and waits until it serves. */
  static async start({ isEtcd = IS_CONTROL, ...options }: ServersOptions = {}): Promise<Servers> {
    await using owned = new AsyncDisposableStack();
    const servers = owned.use(new Servers());
    const cluster = isEtcd
      ? await servers.#startEtcd(options)
      : await servers.#startRaftKv(options);
    servers.#cluster = servers.#owned.use(cluster);
    owned.move();
    return servers;
  }

  get nodes(): readonly NodeProcess[] {
    return this.#cluster.nodes;
  }

  get urls(): readonly string[] {
    return this.#cluster.urls;
  }

  /** Returns the path of a file, such as `ca.crt`, `client.key` or `root.token`. */
  path(name: string): string {
    return `${this.#files.path}/${name}`;
  }

  read(name: string): string {
    return Deno.readTextFileSync(this.path(name)).trim();
  }

  /** The authority and the certificate of a client. */
  get clientTls(): { ca: string; cert: string; key: string } {
    return { ca: this.read("ca.crt"), cert: this.read("client.crt"), key: this.read("client.key") };
  }

  /** Waits until all running nodes agree on a leader among them; returns it. */
  leader(): Promise<NodeProcess> {
    return this.#cluster.leader();
  }

  /** Ends all processes; fails if a node has reported an internal error. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }

  #startRaftKv(options: ServersOptions): Promise<Cluster> {
    const { size = 3, hasTls = false, isSteady = false, flags = [] } = options;
    const tls = [
      ...["--tls-cert", this.path("node.crt"), "--tls-key", this.path("node.key")],
      ...["--tls-ca", this.path("ca.crt"), "--tls-mode", "mutual"],
    ];
    const all = ["--secret-file", this.path("secret"), ...hasTls ? tls : [], ...flags];
    const settings = {
      size,
      hasTls,
      credentials: hasTls ? { tls: this.clientTls } : {},
      runtimeFlagsOf: () => [`--allow-read=${this.#files.path}`],
    };
    // Tests that kill leaders must be able to wait out an election that fails.
    return isSteady
      ? Cluster.startSteady([...all, ...electionTimeout(20_000)], settings)
      : Cluster.start(all, settings);
  }

  #startEtcd({ size = 3, hasTls = false }: ServersOptions): Promise<EtcdCluster> {
    const files = {
      cert: this.path("node.crt"),
      key: this.path("node.key"),
      ca: this.path("ca.crt"),
    };
    const tls = hasTls ? { files, client: this.clientTls } : undefined;
    return EtcdCluster.start({ program: ETCD, size, tls });
  }
}
