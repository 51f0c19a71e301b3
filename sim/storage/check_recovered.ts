// Checks the state that the production store recovers when a node starts. `FileStorage` and the
// simulator in `sim/nodes` compare that state with the ledger: their own record, kept outside the
// files, of what the store has made durable.
//
// - I31: A start recovers all that was durable, nothing that was never written, and no gap.
// - I32: The recovered term and vote belong to the same moment as the recovered log.
// - I57: The recovered record of the last applied entry is at least as new as the durable one.
//
// A violation:
// 1. A node writes a batch with a new term and an entry of that term.
// 2. The power fails during the write.
// 3. The next start finds the entry, but the old term. That breaks I32.
//
// Exceptions:
// - The one batch or snapshot that was being written may be there or not, but only as a whole.
// - The record of the last applied entry may be missing, as on a full disk.

import { invariant } from "@raftkv/core";
import {
  type DurableState,
  type HardState,
  isStateLost,
  type LogIndex,
  type LogPosition,
  type PersistBatch,
  type SnapshotMeta,
} from "@raftkv/core/raft";
import type { SimulatedDisk } from "./disk.ts";

/**
 * Marks in `ledger`, the simulator's record of the durable state, the entries and snapshots that
 * the store found corrupt at a start. It also restores entries that `ledger` lists as lost but the
 * store found intact, since a batch of repairs may have reached the disk before the crash.
 */
export function syncLedgerWithFoundCorruption(
  ledger: SimulatedDisk,
  recovered: DurableState,
): void {
  const { entries } = recovered;
  ledger.isStateLost = isStateLost(recovered);
  for (const entry of entries) {
    const { kind, index } = entry;
    if (kind !== "lost") ledger.restore(entry);
    else if (index > ledger.baseIndex && !ledger.isLost(index)) ledger.lose(index);
  }
}

/**
 * Checks the position of the last applied entry that the store found on disk at a start, and copies
 * it to `ledger`, the simulator's record of the durable state.
 *
 * @throws {InvariantViolation} if it is older than a position that was reported as durable
 */
export function checkAndRecordLastApplied(ledger: SimulatedDisk, found: LogPosition | null): void {
  const durable = ledger.durableApplied;
  invariant(
    found === null || found.index >= (durable?.index ?? 0),
    "I57 no going back: a start finds no outdated record of the last applied entry",
    () => ({ found, durable }),
  );
  ledger.lastApplied = found;
  if (found === null) ledger.durableApplied = null;
}

/** The writes that were in progress when a node crashed. */
interface InFlightWrites {
  /** The batch that was being written. */
  readonly writing: PersistBatch | null;
  /** The snapshot that was being installed. */
  readonly installing: SnapshotMeta | null;
  /**
   * Whether a fault may have corrupted the files, and so destroyed the snapshot that was being
   * installed.
   */
  readonly isDamaged: boolean;
}

/**
 * Compares the state that the store recovered at a start with `ledger`, the simulator's record of
 * what was durable. If the snapshot that was being installed has reached the disk, `ledger` adopts
 * it.
 *
 * @returns The batch that was being written, if it has reached the disk
 * @throws {InvariantViolation} if durable state is missing, or state is there that was never
 * written
 */
export function checkRecoveredAndAdoptSnapshot(
  ledger: SimulatedDisk,
  recovered: DurableState,
  { writing, installing, isDamaged }: InFlightWrites,
): { readonly batch: PersistBatch | null } {
  if (installing !== null) {
    const isInstalled = hasRecoveredSnapshot(recovered, installing) ||
      (isDamaged && isInstalledSnapshotLost(recovered, installing));
    if (isInstalled) ledger.adopt(installing);
  }
  if (describeLedgerMismatch(ledger, recovered, null) === null) return { batch: null };
  const difference = writing === null ? null : describeLedgerMismatch(ledger, recovered, writing);
  invariant(
    writing !== null && difference === null,
    "I31 I32 what a start finds is what was durable, and at most what was on its way",
    () => ({
      difference: difference ?? describeLedgerMismatch(ledger, recovered, null),
      durable: { hardState: ledger.hardState, lastIndex: ledger.lastIndex },
      recovered: {
        hardState: recovered.hardState,
        base: recovered.base,
        last: recovered.entries.at(-1)?.index ?? recovered.base.index,
        snapshot: recovered.snapshot?.last ?? null,
      },
    }),
  );
  return { batch: writing };
}

function hasRecoveredSnapshot({ snapshot }: DurableState, meta: SnapshotMeta): boolean {
  return snapshot?.last.index === meta.last.index && snapshot.digest === meta.digest;
}

/**
 * Whether the snapshot was installed and then destroyed by corruption. The log then begins right
 * after the snapshot's last entry.
 */
function isInstalledSnapshotLost(recovered: DurableState, { last }: SnapshotMeta): boolean {
  const { base } = recovered;
  return isStateLost(recovered) && base.index === last.index && base.term === last.term;
}

/**
 * Describes how the recovered state differs from the ledger with `batch` appended. Returns null if
 * they agree.
 */
function describeLedgerMismatch(
  ledger: SimulatedDisk,
  { hardState, base, entries }: DurableState,
  batch: PersistBatch | null,
): string | null {
  const expected = batch?.hardState ?? ledger.hardState;
  if (!isSame(hardState, expected)) return `term and vote, not ${JSON.stringify(expected)}`;
  const first = batch?.entries[0]?.index ?? Infinity;
  const last = batch?.entries.at(-1)?.index ?? ledger.lastIndex;
  const found = base.index + entries.length;
  if (found !== last) return `the log ends at ${found}, not ${last}`;
  for (const { index, term } of entries) {
    const wanted = index < first
      ? termUnlessCompacted(ledger, index)
      : batch?.entries[index - first]?.term;
    if (wanted !== null && wanted !== term) {
      return `entry ${index} is of term ${term}, not ${wanted}`;
    }
  }
  return null;
}

function termUnlessCompacted(ledger: SimulatedDisk, index: LogIndex): number | null {
  return ledger.isCompacted(index) ? null : ledger.termAt(index);
}

function isSame(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.votedFor === b.votedFor;
}
