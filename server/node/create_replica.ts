// Creates the replica of a node from its settings and its stored state.

import type { Instant, Random } from "@raftkv/core";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { DEFERRING_FLOW_CONTROL } from "@raftkv/core/raft";
import { Replica } from "@raftkv/core/replica";
import { snapshotLogBytesMinOf } from "../config/config.ts";
import { timingOf } from "../config/timing.ts";
import { hostStatusOf } from "../service/reports/host_status.ts";
import type { ReportSources } from "../service/reports/sources.ts";
import type { NodeOptions } from "./node_options.ts";

/** The parts of a node that its replica needs. */
interface ReplicaDependencies<Result> extends NodeOptions<Result> {
  readonly now: () => Instant;
  readonly random: Random;
  /** Returns the free space of the data directory's volume; 0 if it is unknown. */
  readonly freeDiskBytes: () => number;
  /**
   * Returns the sources of the status that the replica reports to peers. It is not called before
   * the replica runs.
   */
  readonly reported: () => ReportSources;
}

/** Creates a replica from the state that `parts.store` has recovered. */
export function createReplica<Result>(parts: ReplicaDependencies<Result>): Replica<Result> {
  const { config, incarnation, store, reported } = parts;
  const { machine, hashContents, mayChange, versions } = parts.replicated;
  return new Replica({
    id: parts.nodeId,
    ...incarnation === undefined ? {} : { incarnation },
    machine,
    ...hashContents && { hashContents },
    mayHaveChanged: mayChange,
    random: parts.random,
    now: parts.now(),
    timing: timingOf(config),
    windows: DEFERRING_FLOW_CONTROL,
    initialConfiguration: parts.initialConfiguration,
    recovered: store.recovered,
    lastApplied: store.lastApplied ?? null,
    snapshotLogBytesMin: snapshotLogBytesMinOf(config),
    // An operator who sets the distance may rely on it to bound the log.
    ...config.snapshotLogBytesMin === undefined && { freeDiskBytes: parts.freeDiskBytes },
    logMemoryBytes: parts.logMemoryBytes,
    isStorageInMemory: config.dataDirectory === null,
    reporting: {
      stateVersion: config.clusterVersionMax ?? STATE_VERSIONS.latest,
      get quotaBytes() {
        return reported().quota?.bytes ?? config.quotaBytes ?? 0;
      },
      backups: () => reported().backups?.state ?? null,
      host: () => JSON.stringify(hostStatusOf(reported())),
      machineVersionMax: versions?.versionMax,
    },
  });
}
