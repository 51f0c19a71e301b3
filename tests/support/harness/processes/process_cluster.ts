// A cluster of any store: real processes with real files, removed at the end of their test.

import { assertEquals } from "@std/assert";
import { Network, type NetworkOptions } from "./network.ts";
import type { NodeProcess } from "./node_process.ts";
import { TemporaryDirectory } from "../temporary_directory.ts";

/** Owns nodes, their ports and their directories. A subclass creates the nodes. */
export abstract class ProcessCluster<Node extends NodeProcess = NodeProcess>
  implements AsyncDisposable {
  abstract nodes: readonly Node[];
  /** The resources that end after the nodes. */
  protected readonly owned = new AsyncDisposableStack();
  protected readonly network: Network;
  /** The directory of the nodes' data. */
  protected readonly directory: string = this.owned.use(new TemporaryDirectory()).path;

  constructor(options: NetworkOptions = {}) {
    this.network = this.owned.use(new Network(options));
  }

  /** The URLs of the nodes. */
  get urls(): readonly string[] {
    return this.nodes.map((node) => node.url);
  }

  /** The nodes that are running. */
  get running(): readonly Node[] {
    return this.nodes.filter((node) => node.isRunning);
  }

  /** Waits until all running nodes agree on a leader among them; returns it. */
  abstract leader(): Promise<Node>;

  /** Starts the nodes and waits for a leader. If that fails, it ends the cluster. */
  async launch(): Promise<this> {
    try {
      await this.startNodes();
      await this.leader();
      return this;
    } catch (error) {
      await this[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Ends all processes; fails if a node has told of an internal error. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node[Symbol.asyncDispose]()));
    await this.owned.disposeAsync();
    assertEquals(this.nodes.flatMap(({ stray }) => stray), []);
  }

  /** Starts all nodes at once. A subclass adds what must happen before or after that. */
  protected async startNodes(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.start()));
  }

  /** Returns the path of a file or directory that ends with the cluster. */
  protected path(name: string): string {
    return `${this.directory}/${name}`;
  }
}
