// One process of a real node, from its start to its exit.

import type { NodeStatus } from "@raftkv/core/raft";
import type { NodeConfig, NodeEvent } from "@raftkv/server";
import type { Host, HostedStartOptions, StoreNode } from "@raftkv/server/internal";
import type { Process } from "../world/process.ts";

/** The way in which a process has ended. */
export type Exit =
  | { readonly kind: "stopped" | "crashed" }
  | { readonly kind: "failed"; readonly error: unknown };

/** All that the start of a node takes. */
export interface NodeStart extends HostedStartOptions {
  readonly host: Host;
  readonly config: NodeConfig;
}

/** Dependencies of a process. */
export interface NodeRunOptions {
  readonly process: Process;
  readonly host: Host;
  readonly config: NodeConfig;
  readonly segmentBytesMax: number;
  readonly start: (options: NodeStart) => Promise<StoreNode>;
  readonly onEvent: (event: NodeEvent) => void;
  /** Called once, after the process has gone. */
  readonly onExit: (exit: Exit) => void;
}

/** Does for a node what `raftkv serve` does. */
export class NodeRun {
  readonly process: Process;
  /** The node; null while it starts. */
  node: StoreNode | null = null;
  /** The node's status after the last event; null while it starts. */
  status: NodeStatus | null = null;
  /** The last reason that the node has given for waiting. */
  waitsFor: string | null = null;
  /** The peers that it has a link to. */
  readonly peers = new Set<string>();
  /** The peers whose clocks it reports as different from its own. */
  readonly skewedPeers = new Set<string>();
  /** Its reports of stalls, and of the end of its own leaderships. */
  readonly troubles: NodeEvent[] = [];
  /** Whether it has reported damaged data, and no repair yet. */
  lacksData = false;
  /** Whether it has reported a failure of its disk. */
  hasDiskFailed = false;
  /** The time in which it was not paused and had a sound disk and processor. */
  healthyMs = 0;
  /** The number of snapshots that it has received. */
  installs = 0;
  /** The times of the writes of plain clients that it has acknowledged. */
  readonly plainWrites: { readonly startMs: number; readonly endMs: number }[] = [];
  /** Whether it has served a stale read. */
  hasServedState = false;
  /** The last time at which it was seen running. */
  seenMs = 0;
  /** Whether it was told to stop, or is about to exit for a failure. */
  isStopping = false;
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

  /** The settings with which it has started. */
  get config(): NodeConfig {
    return this.#options.config;
  }

  /** Resolves once the process has gone. */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  /** Sends SIGTERM, and resolves once the process has gone. */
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
    const { host, config, segmentBytesMax, start, onEvent } = this.#options;
    const storeSizes = { segmentBytesMax, reserveBytes: RESERVE_BYTES };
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

const RESERVE_BYTES = 4_096;
