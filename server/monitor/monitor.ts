// The counters of a node. Its parts write them, and `/metrics` reads them.

import { ClientMonitor, type ClientMonitorOptions } from "./client_monitor.ts";
import { DiskGauge } from "./disk_gauge.ts";
import { EventLoopMonitor } from "./event_loop.ts";
import { DiskOperations } from "../flow/disk_operations.ts";
import { createDiskReads, type DiskReads } from "../flow/disk_reads.ts";
import type { NodeEvent } from "./node_events.ts";
import { ProblemStartTimes } from "./problem_start_times.ts";
import { Histogram } from "./prometheus.ts";
import { RecentEvents } from "./recent_events.ts";
import { type RequestLogHook, RouteMonitor } from "./route_monitor.ts";
import { Sampler } from "./sampler.ts";
import { StallDetector } from "./stalls.ts";
import type { Clock, Host, MemoryLimits } from "../host/host.ts";

interface MonitorOptions
  extends Partial<Pick<Monitor, "memoryLimits" | "onRequest" | "diskOperations">> {
  /** Receives the beginning and the end of each stall, and failed reads. */
  readonly onEvent?: (event: NodeEvent) => void;
  /** Returns the name of a client's token if it is valid. Without it, no token counts as valid. */
  readonly tokenNameOf?: ClientMonitorOptions["tokenNameOf"];
}

/** The metrics and other observations of one node, which `/metrics` and the status reports read. */
export class Monitor implements RequestLogHook {
  readonly fsync = new Histogram();
  readonly apply = new Histogram();
  readonly clients: ClientMonitor;
  readonly disk: DiskGauge;
  readonly diskOperations: DiskOperations;
  readonly eventLoop: EventLoopMonitor;
  /** The limits of the process. */
  readonly memoryLimits: MemoryLimits;
  readonly onsets: ProblemStartTimes;
  readonly reads: DiskReads;
  readonly stalls: StallDetector;
  readonly recentEvents = new RecentEvents();
  readonly sampler: Sampler = new Sampler(this);
  /** The time of the monotonic clock at which the node last applied an entry; null before the first. */
  appliedAtMs: number | null = null;
  leaderChanges = 0;
  failedProposals = 0;
  streamedWatches = 0;
  /** The writes that the node has applied since it caught up after its start. */
  writes = 0;
  readonly onRequest: RequestLogHook["onRequest"];
  readonly #routes = new Map<string, Map<string, RouteMonitor>>();
  readonly #clock: Clock;

  constructor(host: Host, options: MonitorOptions = {}) {
    this.memoryLimits = options.memoryLimits ?? host.resources.memoryLimits();
    this.onRequest = options.onRequest ?? null;
    this.#clock = host.clock;
    const { tokenNameOf = () => undefined } = options;
    this.clients = new ClientMonitor({ clock: host.clock, tokenNameOf });
    this.disk = new DiskGauge(host);
    this.diskOperations = options.diskOperations ?? new DiskOperations(host.clock);
    this.eventLoop = new EventLoopMonitor(host.clock, this.diskOperations);
    this.onsets = new ProblemStartTimes(host.clock);
    const onEvent = (event: NodeEvent) => options.onEvent?.(event);
    this.reads = createDiskReads(host.clock, (read) => onEvent({ kind: "read_failed", ...read }));
    this.stalls = new StallDetector(onEvent);
  }

  /** The routes that have had a request. */
  get routes(): readonly RouteMonitor[] {
    return [...this.#routes.values()].flatMap((all) => [...all.values()]).filter(({ counts }) =>
      counts.size > 0
    );
  }

  /**
   * Returns the monitor of a route, and creates it on first use. The name must not come from a
   * client, so that the number of monitors stays bounded.
   */
  route(method: string, route: string): RouteMonitor {
    const known = this.#routes.get(method)?.get(route);
    if (known !== undefined) return known;
    const created = new RouteMonitor({ method, route }, { log: this, clock: this.#clock });
    this.#routes.set(method, (this.#routes.get(method) ?? new Map()).set(route, created));
    return created;
  }

  /** The time since the node last applied an entry; 0 before the first. */
  get idleMs(): number {
    return this.appliedAtMs === null ? 0 : Math.round(this.#clock.nowMs() - this.appliedAtMs);
  }
}
