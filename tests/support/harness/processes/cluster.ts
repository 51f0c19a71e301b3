// A cluster of RaftKV in real processes.

import { ProcessCluster } from "./process_cluster.ts";
import { NODE_MAIN, ServedNode, type ServedNodeOptions } from "./served_node.ts";
import { until } from "../until.ts";

/** The size of a cluster, and how its nodes start. */
export interface ClusterOptions extends Pick<ServedNodeOptions, "main" | "credentials"> {
  /** The number of nodes at the start; three by default. */
  readonly size?: number;
  /** Whether the URLs begin with `https`. The flags must then name certificates. */
  readonly hasTls?: boolean;
  /** Further flags for the runtime of a node; the port given is free. */
  readonly runtimeFlagsOf?: (port: number) => readonly string[];
}

/** Returns the flags for election timeouts from `ms` to a quarter more. */
export function electionTimeout(ms: number): string[] {
  return ["--election-timeout-ms-min", `${ms}`, "--election-timeout-ms-max", `${ms * 1.25}`];
}

/** Nodes of this checkout or of an earlier release. */
export class Cluster extends ProcessCluster<ServedNode> {
  nodes: readonly ServedNode[];
  readonly #flags: readonly string[];
  readonly #isSteady: boolean;

  private constructor(flags: readonly string[], options: ClusterOptions, isSteady: boolean) {
    super(options);
    this.#flags = flags;
    this.#isSteady = isSteady;
    this.nodes = this.network.founders.map(({ id, url }) =>
      new ServedNode({
        id,
        url,
        dataDir: this.path(id),
        origin: ["--id", id, "--cluster", this.network.founderList],
        flags,
        runtimeFlags: options.runtimeFlagsOf?.(this.network.reservePort()) ?? [],
        main: options.main,
        credentials: options.credentials,
      })
    );
  }

  /** Starts the nodes, each with `flags` besides its own, and waits for a leader. */
  static start(flags: readonly string[] = [], options: ClusterOptions = {}): Promise<Cluster> {
    return new Cluster(flags, options, false).launch();
  }

  /**
   * Starts a cluster that keeps its leader however busy the machine is: its election timeout is
   * longer than any wait of a test, unless `flags` set one. A leader whose process ends is still
   * replaced.
   */
  static startSteady(
    flags: readonly string[] = [],
    options: ClusterOptions = {},
  ): Promise<Cluster> {
    return new Cluster([...electionTimeout(120_000), ...flags], options, true).launch();
  }

  protected override async startNodes(): Promise<void> {
    if (!this.#isSteady) return await super.startNodes();
    // One node wins the first election with a short timeout. Its end starts the second at once.
    const [first, ...others] = this.nodes as [ServedNode, ...ServedNode[]];
    for (const node of this.nodes) node.start(node === first ? electionTimeout(600) : []);
    // The first node is not asked: on a busy machine it may have stepped down since.
    for (const node of others) await until("a first leader", () => node.client.leader());
    await first.kill();
    first.start();
  }

  /** Starts a node that joins the others, as the replacement of `replaces` if given. */
  join(replaces?: ServedNode, flags: readonly string[] = [], main: string = NODE_MAIN): ServedNode {
    const { url } = this.network.vacantPlace(this.nodes);
    const place = replaces === undefined ? [] : ["--replaces", replaces.id];
    const origin = ["--join", this.urls.join(","), ...place];
    const dataDir = Deno.makeTempDirSync({ dir: this.directory });
    const node = new ServedNode({
      id: `at ${url}`,
      url,
      dataDir,
      origin,
      flags: this.#flags,
      main,
    });
    this.nodes = [...this.nodes, node];
    node.start(flags);
    return node;
  }

  /** Drops a node that has left the cluster for good. */
  async forget(node: ServedNode): Promise<void> {
    this.nodes = this.nodes.filter((each) => each !== node);
    await node[Symbol.asyncDispose]();
  }

  leader(): Promise<ServedNode> {
    return until("all running nodes to agree on a leader", async () => {
      const answers = await Promise.all(
        this.running.map((node) => node.client.leader({ timeoutMs: 1_000 })),
      );
      const [first] = answers;
      if (answers.some(({ id, term }) => id !== first?.id || term !== first.term)) return null;
      return this.running.find((node) => node.url === first?.url);
    });
  }

  /**
   * Returns the leader of the highest term that any node knows; other nodes may not know it yet.
   */
  newestLeader(): Promise<ServedNode> {
    return until("some node to know of a leader", async () => {
      const answers = await Promise.allSettled(
        this.running.map((node) => node.client.leader({ timeoutMs: 500 })),
      );
      const [newest] = answers.flatMap((each) => each.status === "fulfilled" ? each.value : [])
        .toSorted((a, b) => b.term - a.term);
      return this.running.find((node) => node.url === newest?.url);
    });
  }

  /** Waits until the running nodes have applied all entries committed so far. */
  async settled(): Promise<void> {
    const leader = await this.leader();
    const { commitIndex = 0 } = await leader.status();
    await until(
      `all running nodes to apply entry ${commitIndex}`,
      async () => {
        const all = await Promise.all(this.running.map((node) => node.status()));
        return all.every(({ appliedIndex = 0 }) => appliedIndex >= commitIndex);
      },
    );
  }
}
