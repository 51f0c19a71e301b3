// Predicts what a leader's compaction leaves of the history after a change of many keys. It follows
// `compactionDue` and `memoryUsageOf`, and knows only what `/v1/node` says.

import type { TypeOf } from "../../api/shape.ts";
import { recordBytesOf } from "./key_memory.ts";
import { OVERHEAD_BYTES } from "./overhead.ts";
import { freeBytesOf, historyBytesMaxOf } from "./quota.ts";
import type { MemoryUsage } from "./usage.ts";

/** The history of a node's store, with the leader's limits. */
export interface HistoryState extends Pick<TypeOf<"HistoryRoom">, "retention" | "memory"> {
  /** The number of revisions that it has. */
  readonly revisions: number;
}

/** The effect of writes on the memory. */
export class Footprint {
  /** The revisions that they take. */
  revisions = 0;
  /** The growth of the history, without that for the revisions themselves. */
  historyBytes = 0;
  /** The growth of the present keys and values; negative if they shrink. */
  liveBytes = 0;

  /** Adds the write of a key. A value's size is null where the key does not exist. */
  add(keyBytes: number, values: { readonly before: number | null; readonly after: number | null }) {
    const { string, versionList, version } = OVERHEAD_BYTES;
    const sizeOf = (valueBytes: number | null) =>
      valueBytes === null ? 0 : recordBytesOf(keyBytes, valueBytes);
    this.liveBytes += sizeOf(values.after) - sizeOf(values.before);
    this.historyBytes += keyBytes + string;
    if (values.before !== null) this.historyBytes += sizeOf(values.before) + versionList + version;
  }
}

/** A revision in the change log, and its date. */
const REVISION_BYTES = OVERHEAD_BYTES.revision + Float64Array.BYTES_PER_ELEMENT;

/** The leader compacts by number only a tenth above the limit, so that not each write causes that. */
export const REVISIONS_SLACK = 1.1;

/**
 * The fate of a history. `shortened` loses many of its earlier revisions. A leader halves the revisions
 * until they fit, so that it may lose a change of several revisions, too. `lost` loses the change.
 */
export type HistoryFate = "kept" | "shortened" | "lost";

/** Returns the fate of a history after a change. */
export function fateOf(state: HistoryState, change: Footprint): HistoryFate {
  const { revisions, retention: { revisionsMax }, memory } = state;
  const ownBytes = change.historyBytes + change.revisions * REVISION_BYTES;
  const bytesMax = bytesMaxOf(state, change.liveBytes);
  const isTooLong = revisions + change.revisions > revisionsMax * REVISIONS_SLACK;
  if (ownBytes > bytesMax || (isTooLong && change.revisions > revisionsMax)) return "lost";
  const isShortened = memory.historyBytes + ownBytes > bytesMax ||
    (isTooLong && isMuchShorter(revisionsMax - change.revisions, revisions));
  return isShortened && revisions > 0 ? "shortened" : "kept";
}

/** Whether the revisions that are left of a history are fewer than any write of a busy store may leave. */
export function isMuchShorter(left: number, revisions: number): boolean {
  return left < 0.75 * revisions;
}

/** Whether the leader compacts the history because of its size or length. */
export function isOverLimit(state: HistoryState): boolean {
  return state.revisions > 0 && (state.memory.historyBytes > bytesMaxOf(state, 0) ||
    state.revisions > state.retention.revisionsMax * REVISIONS_SLACK);
}

/** Whether a store is full after a change. */
export function fillsStore(memory: HistoryState["memory"], change: Footprint): boolean {
  return freeBytesOf(usageAfter(memory, change.liveBytes), memory.quotaBytes) <= 0;
}

function bytesMaxOf({ retention, memory }: HistoryState, growthBytes: number): number {
  const usage = usageAfter(memory, growthBytes);
  return Math.min(retention.bytesMax, historyBytesMaxOf(usage, memory.quotaBytes));
}

function usageAfter(memory: HistoryState["memory"], growthBytes: number): MemoryUsage {
  const records = memory.usedBytes - memory.historyBytes + growthBytes;
  return { records, history: 0, replies: 0, leases: 0, auth: 0 };
}
