// What a leader does while its disk hangs in other work than a batch: a read of its log or of a stored
// snapshot, or work for which new entries wait. The host decides when that has stalled. A read stays
// pending, and its result is dropped if nobody needs it by then.
//
// 1. A follower that lacks old entries gets a snapshot in their place.
// 2. If the leader cannot apply or add entries, or a follower still waits, the leader hands over.
// 3. Without a successor it waits for the disk.

import { INDEX_ZERO, indexMin } from "../ids.ts";
import { beginTransfer } from "../leadership_transfer.ts";
import type { Progress } from "../progress.ts";
import { isRecentlyActive, type LeaderState, type NodeState } from "../state.ts";
import { transferTargetOf } from "../timing/successor.ts";
import { APPLYING_READER, type DiskStalls, readerKeyOf } from "./entry_reads.ts";

/**
 * The election timeouts between two attempts to get around a stall. If the disks of all members
 * hang, each attempt costs an election and a snapshot, and helps nobody.
 */
const RETRY_DELAY_ELECTION_TIMEOUTS = 16;

/** Notes which kinds of work have stalled, each time that changes. */
export function onDiskStalled(state: NodeState<unknown>, stalled: DiskStalls): void {
  const hasLogChanged = stalled.log !== state.entryReads.stalled.log;
  state.entryReads.stalled = stalled;
  if (hasLogChanged) skipUnreadableEntries(state);
}

/** Whether new entries, or the next one to apply, wait for disk work that has stalled. */
export function isHeldUpByDisk({ entryReads }: NodeState<unknown>): boolean {
  if (entryReads.stalled.writes) return true;
  if (!entryReads.stalled.log) return false;
  const read = entryReads.byReader.get(readerKeyOf(APPLYING_READER));
  return read !== undefined && read.pendingIndex !== null;
}

/** Hands over if a stall holds up this leader or a follower, and prepares a later snapshot. */
export function avoidStalledDisk<Token>(
  state: NodeState<Token>,
  leader: LeaderState<Token>,
): void {
  const { entryReads, nowMs, timing } = state;
  const { stalled, retryAtMs } = entryReads;
  if (!(stalled.log || stalled.snapshot || stalled.writes) || nowMs < retryAtMs) return;
  const isHeldUp = (progress: Progress) => awaitsStalledRead(state, progress);
  if (!isHeldUpByDisk(state) && !leader.progress.values().some(isHeldUp)) return;
  entryReads.retryAtMs = nowMs + RETRY_DELAY_ELECTION_TIMEOUTS * timing.electionTimeoutMsMin;
  const target = transferTargetOf(state, leader, null);
  // Writes wait during a transfer, so it must not depend on a read itself.
  const canCatchUp = target !== null &&
    leader.progress.get(target)!.expectedIndex >= state.log.unloadedIndex;
  if (canCatchUp) beginTransfer(state, target);
  skipUnreadableEntries(state);
}

/**
 * Sets the entries that a snapshot replaces. That index does not follow the log as it leaves memory,
 * or each snapshot would be too old by the time that it is saved.
 */
function skipUnreadableEntries({ entryReads, log, applyingIndex }: NodeState<unknown>): void {
  entryReads.skippedIndex = entryReads.stalled.log
    ? indexMin(log.unloadedIndex, applyingIndex)
    : INDEX_ZERO;
}

function awaitsStalledRead(state: NodeState<unknown>, progress: Progress): boolean {
  const { entryReads: { stalled, skippedIndex }, log } = state;
  const { state: { kind }, nextIndex } = progress;
  if (!isRecentlyActive(state, progress)) return false;
  if (kind === "snapshot") return stalled.snapshot;
  return stalled.log && kind === "replicate" && nextIndex > skippedIndex &&
    nextIndex <= log.unloadedIndex;
}
