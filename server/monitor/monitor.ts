// The counters of a node. Its parts write them, and `/metrics` reads them.

import type { ChainExpiry } from "../config/certificate_check.ts";
import { DiskGauge } from "./disk_gauge.ts";
import { Onsets } from "./onsets.ts";
import { Histogram } from "./prometheus.ts";
import { RecentEvents } from "./recent_events.ts";
import { type RequestLog, RouteMonitor } from "./route_monitor.ts";
import { Sampler } from "./sampler.ts";
import type { BackupDirectoryJson, MemoryJson } from "@raftkv/core/api";
import type { MemoryUsage, RetentionPolicy } from "@raftkv/core/kv";
import type { BackupState } from "@raftkv/core/raft";
import type { Clock, Host, MemoryLimits } from "../host/host.ts";

/** The state of the process around a store. */
export interface NodeGauges {
  readonly connections: number;
  readonly connectionsMax: number;
  readonly pendingRequests: number;
  readonly dataDirectory: string | null;
  readonly snapshotLogBytesMin: number;
  readonly retention: RetentionPolicy;
  /** The certificate of the chain that expires first; null without TLS. */
  readonly certificate: ChainExpiry | null;
  /** The credentials whose new files the node cannot use. */
  readonly unusable: readonly string[];
  /** The faults of the credentials that it uses. */
  readonly faults: readonly string[];
  /** Whether other machines can reach the port. */
  readonly isReachable: boolean;
  readonly requiresTls: boolean;
}

/** The state of a store. */
export interface StoreGauges {
  readonly keys: number;
  readonly revision: number;
  readonly compactRevision: number;
  readonly memory: MemoryUsage;
  readonly quota: Pick<MemoryJson, "quotaBytes" | "level">;
  readonly socketWatches: number;
}

/** The quota of a node. */
export interface QuotaGauges {
  /** The quota that it reports. */
  readonly bytes: number;
  /** The quota that fits its memory. */
  readonly fittingBytes: number;
  /** Whether it reports more than that, because of the store's size. */
  readonly isRaised: boolean;
}

/** The counters of one node. */
export class Monitor implements RequestLog {
  readonly fsync = new Histogram();
  readonly apply = new Histogram();
  readonly disk: DiskGauge;
  /** The limits of the process. */
  readonly memoryLimits: MemoryLimits;
  readonly onsets: Onsets;
  readonly recentEvents = new RecentEvents();
  readonly sampler: Sampler = new Sampler(this);
  /** The time of the monotonic clock at which the node last applied an entry; null before the first. */
  appliedAtMs: number | null = null;
  leaderChanges = 0;
  failedProposals = 0;
  streamedWatches = 0;
  onRequest: RequestLog["onRequest"] = null;
  node: (() => NodeGauges) | null = null;
  /** Returns the status of the node's machine as JSON, for its peers. */
  hostReport: (() => string) | null = null;
  store: (() => StoreGauges) | null = null;
  quota: QuotaGauges | null = null;
  /** Null if the node writes no backups. */
  backups: (() => BackupState) | null = null;
  /** Null if the node writes no backups. */
  backupDirectory: (() => BackupDirectoryJson | null) | null = null;
  readonly #routes = new Map<string, Map<string, RouteMonitor>>();
  readonly #clock: Clock;

  constructor(host: Host, memoryLimits = host.resources.memoryLimits()) {
    this.memoryLimits = memoryLimits;
    this.#clock = host.clock;
    this.disk = new DiskGauge(host);
    this.onsets = new Onsets(host.clock);
  }

  /** The routes that have had a request. */
  get routes(): readonly RouteMonitor[] {
    return [...this.#routes.values()].flatMap((all) => [...all.values()]).filter(({ counts }) =>
      counts.size > 0
    );
  }

  /** Returns the monitor of a route. No client chooses its name, so that their number is limited. */
  route(method: string, route: string): RouteMonitor {
    const known = this.#routes.get(method)?.get(route);
    if (known !== undefined) return known;
    const created = new RouteMonitor({ method, route }, { log: this, clock: this.#clock });
    this.#routes.set(method, (this.#routes.get(method) ?? new Map()).set(route, created));
    return created;
  }

  /** The time since the node last applied an entry. */
  get idleMs(): number {
    return this.appliedAtMs === null ? 0 : Math.round(this.#clock.nowMs() - this.appliedAtMs);
  }
}
