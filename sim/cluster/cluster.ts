// The simulated cluster that tests and seeded runs use. It creates `size` voters and starts them.
// Their storage is a fast model by default, or the production store on simulated files.

import { LIMITS } from "@raftkv/core";
import { configurationOf, type NodeId } from "@raftkv/core/raft";
import { CorruptLogError } from "@raftkv/storage";
import { FileStorage } from "../storage/file_storage.ts";
import { ModelStorage } from "../storage/model_storage.ts";
import { BaseCluster, memberOf } from "./base_cluster.ts";
import type { BaseClusterOptions } from "./options.ts";

/** Options of a simulated cluster. */
export interface ClusterOptions<Result> extends BaseClusterOptions<Result> {
  /** Number of voters; they are called n1, n2, … */
  readonly size: number;
  /**
   * If given, nodes use the production store on simulated files, with log segments of this size in
   * bytes. That store is asynchronous, so the caller that steps the queue must yield to the event
   * loop whenever {@linkcode EventQueue.owesTurn} is set.
   */
  readonly segmentBytesMax?: number | undefined;
}

/** A simulated cluster of voters, which start at once. */
export class Cluster<Result> extends BaseCluster<Result> {
  /** Builds the cluster and starts every node. */
  constructor(options: ClusterOptions<Result>) {
    const {
      size,
      segmentBytesMax,
      logMemoryBytes,
      snapshotChunkBytes = LIMITS.snapshotChunkBytes,
    } = options;
    const ids = Array.from({ length: size }, (_, at) => `n${at + 1}` as NodeId);
    super(options, {
      configuration: configurationOf(ids.map(memberOf)),
      createStorage: (id, parts) =>
        segmentBytesMax === undefined
          ? new ModelStorage(parts)
          : new FileStorage({ ...parts, id, segmentBytesMax, snapshotChunkBytes, logMemoryBytes }),
      isCorruption: (error) => error instanceof CorruptLogError,
    });
    for (const id of ids) this.start(id);
  }
}
