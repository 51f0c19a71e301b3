// One process of a real node, from its start to its exit. `Machine` creates one for each start. The
// object also collects what the simulator observes of that process, for the checks.

import type { NodeStatus } from "@raftkv/core/raft";
import type { Host, HostedStartOptions, NodeConfig, NodeEvent, StoreNode } from "@raftkv/server";
import type { MajorityReportChecker } from "../checks/majority_reports.ts";
import type { Process } from "../world/process.ts";

/** The way in which a process has ended. */
export type Exit =
  | { readonly kind: "stopped" | "crashed" }
  | { readonly kind: "failed"; readonly error: unknown };

/** Everything that is needed to start a node. */
export interface NodeStartOptions extends HostedStartOptions {
  readonly host: Host;
  readonly config: NodeConfig;
}

/** What a `NodeRun` needs to start a node, and the callbacks through which it reports. */
interface NodeRunOptions {
  readonly process: Process;
  readonly host: Host;
  readonly config: NodeConfig;
  readonly segmentBytesMax: number;
  readonly logMemoryBytes: number;
  readonly start: (options: NodeStartOptions) => Promise<StoreNode>;
  readonly onEvent: (event: NodeEvent) => void;
  /** Called once, after the process has exited. */
  readonly onExit: (exit: Exit) => void;
}

/** Starts a node and runs it until it stops or fails, as `raftkv serve` does. */
export class NodeRun {
  readonly process: Process;
  /** The node; null while it starts. */
  node: StoreNode | null = null;
  /** The node's status after the last event of the simulation; null while the node starts. */
  status: NodeStatus | null = null;
  /** The node's state machine; null while it starts. */
  stateMachine: unknown = null;
  /** Whether the node has reported that it ended a read to stay within its memory. */
  hasEndedReads = false;
  /** The cluster of a node that has `--restore`; null for any other, and while it starts. */
  clusterId: string | null = null;
  /** The id of the node's data directory; null while it starts. */
  incarnation: string | null = null;
  /** The last reason that the node has reported for waiting to join or to be promoted. */
  waitsFor: string | null = null;
  /** The peers to which the node has an open link. */
  readonly peers = new Set<string>();
  /** The peers whose clocks the node reports as different from its own. */
  readonly skewedPeers = new Set<string>();
  /** The events in which the node reported a stall, or its reason for stepping down as leader. */
  readonly problemEvents: NodeEvent[] = [];
  /**
   * Checks whether the node correctly reports that it cannot reach a majority; null while it
   * starts.
   */
  majorityReports: MajorityReportChecker | null = null;
  /** Whether the node has reported corrupt data, and has not reported a repair since. */
  lacksData = false;
  /** Whether the node has reported an error that an injected disk fault caused. */
  hasDiskFailed = false;
  /**
   * The total time for which the node has run without a fault of its machine, until it began to
   * stop.
   */
  healthyMs = 0;
  /** The number of snapshots that the node has installed from a leader. */
  installs = 0;
  /**
   * The start and end times of the writes that the node has acknowledged to clients that never
   * retry. It holds only those for which I58 is checked (`../clients/node_checks.ts`).
   */
  readonly plainWrites: { readonly startMs: number; readonly endMs: number }[] = [];
  /** Whether the node has served a stale read to a client that never retries. */
  hasServedState = false;
  /** The last time at which the simulator saw the node running. */
  seenMs = 0;
  /** Whether the node was told to stop, or has failed and is about to exit. */
  isStopping = false;
  /** Called when the node begins to save a snapshot, unless it is already stopping. */
  onSaving: () => void = () => {};
  readonly #options: NodeRunOptions;
  readonly #start = new AbortController();
  readonly #ended = Promise.withResolvers<void>();

  constructor(options: NodeRunOptions) {
    this.#options = options;
    this.process = options.process;
    this.process.after(0, () => {
      this.#serve().then(
        () => this.#exit({ kind: "stopped" }),
        (error) => {
          const isAborted = this.#start.signal.aborted && error === this.#start.signal.reason;
          this.#exit(isAborted ? { kind: "stopped" } : { kind: "failed", error });
        },
      );
    });
  }

  /** The settings with which the node has started. */
  get config(): NodeConfig {
    return this.#options.config;
  }

  /** Resolves once the process has exited. */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  /** Stops the node as SIGTERM does, and resolves once the process has exited. */
  stop(): Promise<void> {
    this.isStopping = true;
    this.process.after(0, () => {
      this.#start.abort();
      void this.node?.close();
    });
    return this.#ended.promise;
  }

  /** Ends the process at once. */
  crash({ isPowerCut }: { readonly isPowerCut: boolean }): void {
    this.#exit({ kind: "crashed" }, isPowerCut);
  }

  async #serve(): Promise<void> {
    const { host, config, segmentBytesMax, logMemoryBytes, start, onEvent } = this.#options;
    const storeSizes = { segmentBytesMax, logMemoryBytes, reserveBytes: DISK_RESERVE_BYTES };
    const { signal } = this.#start;
    this.node = await start({ host, config, onEvent, signal, storeSizes });
    if (signal.aborted) void this.node.close();
    await this.node.finished;
  }

  #exit(exit: Exit, isPowerCut = false): void {
    if (!this.process.isAlive) return;
    this.process.kill({ isPowerCut });
    this.#options.onExit(exit);
    this.#ended.resolve();
  }
}

const DISK_RESERVE_BYTES = 4_096;
