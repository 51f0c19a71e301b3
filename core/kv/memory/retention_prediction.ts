// Predicts how much history the leader's automatic compaction will leave after a bulk change. It
// mirrors `dueCompactionRevision` and `memoryUsageOf`, but uses only the figures that `/v1/node` reports.

import type { TypeOf } from "../../api/shape.ts";
import { estimateIndexedRecordBytes } from "./key_memory.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "./overhead.ts";
import { historyBytesMaxOf, liveHeadroomBytesOf } from "./quota.ts";
import type { MemoryUsage } from "./usage.ts";

/** The size of a store's history, with the retention limits and memory figures that a node reports. */
interface HistorySizeAndLimits extends Pick<TypeOf<"HistoryRoom">, "retention" | "memory"> {
  /** The number of revisions that the history holds. */
  readonly revisions: number;
}

/**
 * Adds up how a planned set of writes would change the store's memory use. The caller sets
 * `revisions`, since one transaction may hold many writes.
 */
export class PlannedWritesFootprint {
  /** The number of revisions that the writes add. */
  revisions = 0;
  /** The growth of the history in bytes, without the fixed overhead of each revision. */
  historyBytes = 0;
  /** The growth of the present keys and values; negative if they shrink. */
  liveBytes = 0;

  /**
   * Accounts for one write. `before` and `after` are the sizes of the key's value, or null if the
   * key does not exist then.
   */
  add(keyBytes: number, values: { readonly before: number | null; readonly after: number | null }) {
    const { string, versionList, version } = HEAP_OVERHEAD_BYTES_BY_ITEM;
    const sizeOf = (valueBytes: number | null) =>
      valueBytes === null ? 0 : estimateIndexedRecordBytes(keyBytes, valueBytes);
    this.liveBytes += sizeOf(values.after) - sizeOf(values.before);
    this.historyBytes += keyBytes + string;
    if (values.before !== null) this.historyBytes += sizeOf(values.before) + versionList + version;
  }
}

/** The fixed memory of one revision: its slot in the change log, and its date. */
const REVISION_OVERHEAD_BYTES = HEAP_OVERHEAD_BYTES_BY_ITEM.revision +
  Float64Array.BYTES_PER_ELEMENT;

/**
 * The leader compacts by count only when the history is 10 % above `revisionsMax`, so that not
 * every write triggers a compaction.
 */
export const REVISION_LIMIT_SLACK_FACTOR = 1.1;

/**
 * What automatic compaction will do to the history after a bulk change. `kept`: little or nothing
 * is lost. `shortened`: many of the earlier revisions are lost. The leader halves the revisions
 * until they fit, so part of a change that spans several revisions may be lost too. `lost`: the
 * history of the change itself does not fit.
 */
export type RetentionEffect = "kept" | "shortened" | "lost";

/**
 * Predicts whether a change will make automatic compaction shorten the history, or drop the
 * change's own revisions.
 */
export function predictRetentionEffect(
  state: HistorySizeAndLimits,
  change: PlannedWritesFootprint,
): RetentionEffect {
  const { revisions, retention: { revisionsMax }, memory } = state;
  const ownBytes = change.historyBytes + change.revisions * REVISION_OVERHEAD_BYTES;
  const bytesMax = historyLimitBytesOf(state, change.liveBytes);
  const isTooLong = revisions + change.revisions > revisionsMax * REVISION_LIMIT_SLACK_FACTOR;
  if (ownBytes > bytesMax || (isTooLong && change.revisions > revisionsMax)) return "lost";
  const isShortened = memory.historyBytes + ownBytes > bytesMax ||
    (isTooLong && isMuchHistoryLost(revisionsMax - change.revisions, revisions));
  return isShortened && revisions > 0 ? "shortened" : "kept";
}

/**
 * Whether only `left` of `revisions` is a real loss of history: fewer than three quarters remain.
 * Any ordinary write to a busy store may cause a smaller loss.
 */
export function isMuchHistoryLost(left: number, revisions: number): boolean {
  return left < 0.75 * revisions;
}

/**
 * Whether the history exceeds its limit on bytes or on revisions, so that the leader will compact
 * it.
 */
export function isHistoryOverLimit(state: HistorySizeAndLimits): boolean {
  return state.revisions > 0 && (state.memory.historyBytes > historyLimitBytesOf(state, 0) ||
    state.revisions > state.retention.revisionsMax * REVISION_LIMIT_SLACK_FACTOR);
}

/**
 * Whether the store would be full after a change: live data would have used up the memory quota,
 * apart from the reserve for history.
 */
export function wouldExhaustQuota(
  memory: HistorySizeAndLimits["memory"],
  change: PlannedWritesFootprint,
): boolean {
  return liveHeadroomBytesOf(memoryUsageAfterGrowth(memory, change.liveBytes), memory.quotaBytes) <=
    0;
}

function historyLimitBytesOf(
  { retention, memory }: HistorySizeAndLimits,
  growthBytes: number,
): number {
  const usage = memoryUsageAfterGrowth(memory, growthBytes);
  return Math.min(retention.bytesMax, historyBytesMaxOf(usage, memory.quotaBytes));
}

function memoryUsageAfterGrowth(
  memory: HistorySizeAndLimits["memory"],
  growthBytes: number,
): MemoryUsage {
  const records = memory.usedBytes - memory.historyBytes + growthBytes;
  return { records, history: 0, replies: 0, leases: 0, auth: 0 };
}
