// Repair of corrupt log entries with copies from other nodes. Index and term identify an entry in
// the whole cluster (§5.3, Log Matching), so any node's copy serves, with or without a leader. A
// majority of the logs may be corrupt at different entries and still be repaired.

import { decodeConfiguration } from "../../codec/configuration_codec.ts";
import { type Entry, firstEntriesWithin } from "../entry.ts";
import { indexAfter, type LogPosition, type NodeId } from "../ids.ts";
import { requestEntries } from "./read_back.ts";
import type { SnapshotMeta } from "../snapshot/snapshot.ts";
import {
  intactCommitIndexOf,
  lastIntactIndexOf,
  type NodeState,
  restoreCommitIndex,
} from "../state.ts";

/** Most entries in one request. */
const ENTRIES_PER_REPAIR_REQUEST_MAX = 1_024;

/**
 * Lists and replaces the corrupt entries of a node's log, and supplies intact entries to other
 * nodes.
 */
export interface LogRepair {
  /** Whether the log and the state before it are intact. */
  readonly isWhole: boolean;
  /** Whether the snapshot that the log continues is lost, which only another snapshot can repair. */
  readonly isStateLost: boolean;
  /** The positions of the corrupt entries, at most as many as one request can name. */
  readonly lost: readonly LogPosition[];
  /**
   * Returns those of the entries that `peer` names which are in memory and intact, as many as fit in
   * one message. It also starts a `read_entries` task for the first ones that have left memory.
   */
  supply(peer: NodeId, positions: readonly LogPosition[]): readonly Entry[];
  /** Replaces corrupt entries by the given copies; returns whether any was corrupt. */
  restore(entries: readonly Entry[]): boolean;
  /**
   * Returns the newest snapshot if a peer needs entries that are compacted here, or names none
   * because it has lost its state. Otherwise returns null.
   */
  snapshotFor(positions: readonly LogPosition[]): SnapshotMeta | null;
  /**
   * Whether this node should install a peer's snapshot. It must be a follower without a leader that
   * is not installing another, and the snapshot must reach beyond its commit index and replace
   * corrupt data without dropping entries that the node has acknowledged.
   */
  isHelpedBy(meta: SnapshotMeta): boolean;
}

/** Creates the repair interface of a node. */
export function createLogRepair(state: NodeState<unknown>): LogRepair {
  const { log } = state;
  return {
    get isWhole() {
      return lastIntactIndexOf(state) === log.lastIndex;
    },
    get isStateLost() {
      return state.isStateLost;
    },
    get lost() {
      return log.corrupt.slice(0, ENTRIES_PER_REPAIR_REQUEST_MAX);
    },
    supply: (peer, positions) => supplyEntries(state, peer, positions),
    restore: (entries) => replaceCorruptEntries(state, entries),
    snapshotFor(positions) {
      const isCompacted = positions.some(({ index }) => index <= log.base.index);
      return isCompacted || positions.length === 0 ? state.snapshot : null;
    },
    isHelpedBy({ last }) {
      const { isStateLost, installing, role, leaderId } = state;
      if (role.kind !== "follower" || leaderId !== null || installing !== null) return false;
      if (last.index <= intactCommitIndexOf(state) || last.index < log.base.index) return false;
      const [first] = log.corrupt;
      return isStateLost || (first !== undefined && first.index <= last.index);
    },
  };
}

function supplyEntries(
  state: NodeState<unknown>,
  peer: NodeId,
  positions: readonly LogPosition[],
): readonly Entry[] {
  const { log, role, windows } = state;
  const held = positions.filter((position) =>
    position.index > log.base.index && log.matches(position) && !log.isCorrupt(position.index)
  );
  const unloaded = held.filter(({ index }) => log.entryInMemory(index) === undefined);
  const first = unloaded[0]?.index;
  if (first !== undefined) {
    const last = unloaded.findLast(({ index }, at) => index === first + at)!.index;
    requestEntries(state, { purpose: "repair", peer }, { first, last });
  }
  // The follower has lost compacted entries since it acknowledged them, and needs a snapshot. An idle
  // leader learns that only from the rejection of a probe.
  const progress = role.kind === "leader" ? role.progress.get(peer) : undefined;
  if (
    progress?.state.kind === "replicate" && positions.some(({ index }) => index <= log.base.index)
  ) {
    progress.becomeProbe(indexAfter(progress.matchIndex));
  }
  const entries = held.flatMap(({ index }) => log.entryInMemory(index) ?? []);
  return firstEntriesWithin(entries, windows.appendBytesMax);
}

/** Replaces corrupt entries by the given copies, which the next batch makes durable. */
export function replaceCorruptEntries(
  state: NodeState<unknown>,
  entries: readonly Entry[],
): boolean {
  let hasRestored = false;
  for (const entry of entries) {
    if (!state.log.maybeRestore(entry)) continue;
    hasRestored = true;
    if (entry.kind !== "configuration") continue;
    const configuration = decodeConfiguration(entry.payload);
    state.configurations.restore({ index: entry.index, configuration });
  }
  if (hasRestored) restoreCommitIndex(state);
  return hasRestored;
}
