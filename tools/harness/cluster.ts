/**
 * A cluster of real processes with real files, removed at the end of the test.
 *
 * @module
 */

import { assertEquals } from "@std/assert";
import { Ports } from "./ports.ts";
import { ServedNode } from "./served_node.ts";
import { until } from "./until.ts";

/** Runtime and program of the nodes. */
export interface ClusterOptions {
  /** Further flags for the runtime of a node; the port given is free. */
  readonly runtimeFlagsOf?: (port: number) => readonly string[];
  /** The program to start; that of this checkout by default. */
  readonly main?: string;
}

/** Returns the flags for election timeouts from `ms` to a quarter more. */
export function electionTimeout(ms: number): string[] {
  return ["--election-timeout-ms-min", `${ms}`, "--election-timeout-ms-max", `${ms * 1.25}`];
}

/** A cluster that begins with three nodes. */
export class Cluster implements AsyncDisposable {
  #nodes: readonly ServedNode[];
  readonly #ports: Ports;
  readonly #flags: readonly string[];
  readonly #directory: string;

  private constructor(
    flags: readonly string[],
    { runtimeFlagsOf = () => [], main }: ClusterOptions,
  ) {
    this.#ports = new Ports();
    this.#flags = flags;
    this.#directory = Deno.makeTempDirSync({ prefix: "raftkv_" });
    const members = this.#ports.numbers.slice(0, 3).map((port, index) => ({
      id: `n${index + 1}`,
      url: `http://127.0.0.1:${port}`,
    }));
    const cluster = members.map(({ id, url }) => `${id}=${url}`).join(",");
    this.#nodes = members.map(({ id, url }, index) => {
      const dataDir = `${this.#directory}/${id}`;
      return new ServedNode({
        id,
        url,
        dataDir,
        origin: ["--id", id, "--cluster", cluster],
        flags,
        runtimeFlags: runtimeFlagsOf(this.#ports.numbers[index + 3] ?? 0),
        ...main === undefined ? {} : { main },
      });
    });
  }

  get nodes(): readonly ServedNode[] {
    return this.#nodes;
  }

  /** Starts a node that joins the others, as the replacement of `replaces` if given. */
  join(replaces?: ServedNode, flags: readonly string[] = []): ServedNode {
    const taken = new Set(this.urls);
    const url = this.#ports.numbers.map((port) => `http://127.0.0.1:${port}`)
      .find((each) => !taken.has(each)) ?? "";
    const place = replaces === undefined ? [] : ["--replaces", replaces.id];
    const origin = ["--join", this.urls.join(","), ...place];
    const dataDir = Deno.makeTempDirSync({ dir: this.#directory });
    const node = new ServedNode({ id: `at ${url}`, url, dataDir, origin, flags: this.#flags });
    this.#nodes = [...this.#nodes, node];
    node.start(flags);
    return node;
  }

  /** Drops a node that has left the cluster for good. */
  async forget(node: ServedNode): Promise<void> {
    this.#nodes = this.#nodes.filter((each) => each !== node);
    await node[Symbol.asyncDispose]();
  }

  /** Starts three nodes, each with `flags` besides its own, and waits for a leader. */
  static start(flags: readonly string[] = [], options: ClusterOptions = {}): Promise<Cluster> {
    return new Cluster(flags, options).#start(({ nodes }) => {
      for (const node of nodes) node.start();
    });
  }

  /**
   * Starts a cluster that keeps its leader however busy the machine is: its election timeout is
   * longer than any wait of a test. A leader whose process ends is still replaced.
   */
  static startSteady(flags: readonly string[] = []): Promise<Cluster> {
    return new Cluster([...electionTimeout(120_000), ...flags], {}).#start(async (cluster) => {
      // One node wins the first election with a short timeout. Its end starts the second at once.
      const [first, ...others] = cluster.nodes as [ServedNode, ...ServedNode[]];
      for (const node of cluster.nodes) node.start(node === first ? electionTimeout(600) : []);
      // The first node is not asked: on a busy machine it may have stepped down since.
      for (const node of others) await until("a first leader", () => node.client.leader());
      await first.kill();
      first.start();
    });
  }

  async #start(startNodes: (cluster: Cluster) => void | Promise<void>): Promise<Cluster> {
    try {
      await startNodes(this);
      await this.leader();
      return this;
    } catch (error) {
      await this[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** URLs of the nodes. */
  get urls(): readonly string[] {
    return this.nodes.map((node) => node.url);
  }

  /** The nodes that are running. */
  get running(): readonly ServedNode[] {
    return this.nodes.filter((node) => node.isRunning);
  }

  /** Waits until all running nodes agree on a leader among them; returns it. */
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

  /** Ends all processes; fails if any of them wrote a line that was no report. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node[Symbol.asyncDispose]()));
    this.#ports[Symbol.dispose]();
    await Deno.remove(this.#directory, { recursive: true });
    assertEquals(this.nodes.flatMap(({ stray }) => stray), []);
  }
}
