/**
 * A cluster that speaks etcd's API: RaftKV, or etcd itself as the control of a test.
 *
 * `deno task test:only FILE -- --control` runs a test of an outside program against etcd.
 *
 * @module
 */

import { assertEquals } from "@std/assert";
import { parseSubjects, writeCredentials } from "../../../cli/commands/certs/directory.ts";
import { electionTimeout } from "../../../tools/harness/cluster.ts";
import { Ports } from "../../../tools/harness/ports.ts";
import { Program } from "../../../tools/harness/program.ts";
import { ServedNode } from "../../../tools/harness/served_node.ts";
import { TemporaryDirectory } from "../../../tools/harness/temporary_directory.ts";
import { until } from "../../../tools/harness/until.ts";
import { Gateway } from "./gateway.ts";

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
  /** Further flags of each node. */
  readonly flags?: (servers: Servers) => readonly string[];
}

/** One node, running or not. */
export interface Server extends AsyncDisposable {
  readonly url: string;
  readonly isRunning: boolean;
  /** The internal errors that it has printed. */
  readonly stray: readonly string[];
  /** Starts it; RaftKV takes `flags` in place of its own. */
  start(flags?: readonly string[]): void;
  /** Asks it to stop, and waits until it has ended. */
  stop(): Promise<unknown>;
  kill(): Promise<void>;
}

/** The nodes, and the files of `raftkv certs` with the certificates `node` and `client`. */
export class Servers implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();
  readonly #files = this.#owned.use(new TemporaryDirectory());
  readonly #ports = this.#owned.use(new Ports());
  readonly #gateways = new Map<Server, Gateway>();
  readonly urls: readonly string[];
  readonly nodes: readonly Server[];

  private constructor(options: ServersOptions) {
    const { isEtcd = IS_CONTROL, size = 3, hasTls = false, flags = () => [] } = options;
    const subjects = parseSubjects({ nodes: ["node=127.0.0.1"], clients: ["client"], days: 1 });
    writeCredentials(this.#files.path, { subjects, renews: false });
    this.urls = this.#ports.numbers.slice(0, size)
      .map((port) => `${hasTls ? "https" : "http"}://127.0.0.1:${port}`);
    this.nodes = this.urls.map((url, index) => {
      const place = {
        url,
        index,
        hasTls,
        flags: [...flags(this), ...isSteady(options) ? STEADY : []],
      };
      const node = this.#owned.use(isEtcd ? this.#etcd(place) : this.#raftkv(place));
      const gateway = new Gateway(url, hasTls ? { tls: this.clientTls } : {});
      this.#gateways.set(node, this.#owned.use(gateway));
      return node;
    });
  }

  /** Starts a new cluster and waits until it serves. */
  static async start(options: ServersOptions = {}): Promise<Servers> {
    await using owned = new AsyncDisposableStack();
    const servers = owned.use(new Servers(options));
    const [first, ...others] = servers.nodes;
    // One node wins the first election with a short timeout. Its end starts the second at once.
    first?.start(isSteady(options) ? electionTimeout(1_000) : []);
    for (const node of others) node.start();
    await servers.leader();
    if (isSteady(options)) {
      await first?.kill();
      first?.start();
      await servers.leader();
    }
    owned.move();
    return servers;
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
  leader(): Promise<Server> {
    return until("all running nodes to agree on a leader", async () => {
      const running = this.nodes.filter((node) => node.isRunning);
      const all = await Promise.all(
        running.map((node) => this.#gateways.get(node)?.call("status")),
      );
      const [leader, ...others] = new Set(all.map((status) => status?.leader));
      if (leader === undefined || others.length > 0) return null;
      return running[all.findIndex((status) => status?.header?.member_id === leader)];
    });
  }

  /** Ends all processes; fails if a node has reported an internal error. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#owned.disposeAsync();
    assertEquals(this.nodes.flatMap((node) => node.stray), []);
  }

  #raftkv({ url, index, hasTls, flags }: Place): Server {
    const id = `n${index + 1}`;
    const cluster = this.urls.map((each, at) => `n${at + 1}=${each}`).join(",");
    const tls = [
      ...["--tls-cert", this.path("node.crt"), "--tls-key", this.path("node.key")],
      ...["--tls-ca", this.path("ca.crt"), "--tls-mode", "mutual"],
    ];
    return new ServedNode({
      id,
      url,
      dataDir: this.path(id),
      origin: ["--id", id, "--cluster", cluster],
      runtimeFlags: [`--allow-read=${this.#files.path}`],
      flags: ["--secret-file", this.path("secret"), ...hasTls ? tls : [], ...flags],
    });
  }

  #etcd({ url, index, hasTls, flags }: Place): Server {
    const peers = this.urls.map((_, at) => `http://127.0.0.1:${this.#ports.numbers.at(-1 - at)}`);
    const [name, peer] = [`n${index + 1}`, peers[index] ?? ""];
    const tls = [
      ...["--cert-file", this.path("node.crt"), "--key-file", this.path("node.key")],
      ...["--trusted-ca-file", this.path("ca.crt"), "--client-cert-auth"],
    ];
    return new EtcdProcess(url, [
      ...["--name", name, "--data-dir", this.path(name), "--log-level", "error"],
      ...["--listen-client-urls", url, "--advertise-client-urls", url],
      ...["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer],
      ...["--initial-cluster", peers.map((each, at) => `n${at + 1}=${each}`).join(",")],
      ...hasTls ? tls : [],
      ...flags,
    ]);
  }
}

const STEADY = electionTimeout(20_000);

function isSteady({ isEtcd = IS_CONTROL, isSteady = false }: ServersOptions): boolean {
  return isSteady && !isEtcd;
}

interface Place {
  readonly url: string;
  readonly index: number;
  readonly hasTls: boolean;
  readonly flags: readonly string[];
}

class EtcdProcess implements Server {
  readonly url: string;
  readonly #args: readonly string[];
  #program: Program | undefined;

  constructor(url: string, args: readonly string[]) {
    this.url = url;
    this.#args = args;
  }

  get isRunning(): boolean {
    return this.#program?.hasEnded === false;
  }

  get stray(): string[] {
    return /^panic: (?:.*\n){1,20}/m.exec(this.#program?.stderr ?? "") ?? [];
  }

  start(): void {
    this.#program = new Program(ETCD, this.#args);
  }

  async stop(): Promise<void> {
    this.#program?.signal("SIGTERM");
    await this.#program?.ended;
  }

  async kill(): Promise<void> {
    await this.#program?.kill();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }
}
