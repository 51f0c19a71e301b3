// Repairs the log when a node starts: truncates a torn write at its end and seals segments, as
// planned by recovery_plan.ts. After a crash in any step, the next start makes the same decisions.
// Corrupt entries stay until peers supply copies.

import {
  type DurableState,
  type HardState,
  POSITION_ZERO,
  TERM_ZERO,
  TermIndex,
} from "@raftkv/core/raft";
import { UNFINISHED_APPLIED_RECORD_NAME } from "../directory/applied_record.ts";
import { FrameWriter } from "../wal/frame.ts";
import type { NodeIdentity } from "../identity.ts";
import { addBatchCommitRecord, addSegmentSealRecord } from "../wal/record.ts";
import type { PlannedSegment, RecoveryPlan } from "./recovery_plan.ts";
import { rewriteTail, type RewrittenTail } from "./rewrite_tail.ts";
import { NO_PREVIOUS_SEGMENT_END, UNFINISHED_SEGMENT_NAME } from "../wal/segment.ts";
import { type ActiveSegment, createSegment, type SegmentFile } from "../wal/segment_files.ts";
import type { SegmentScan } from "../wal/segment_scan.ts";
import {
  QUARANTINE_SUFFIX,
  SAVING_SNAPSHOT_NAME,
  STAGED_SNAPSHOT_NAME,
} from "../snapshot/snapshot_header.ts";
import { SnapshotStore } from "../snapshot/snapshot_store.ts";
import { EntryLocations } from "../wal/entry_locations.ts";
import { recoverDurableState } from "./durable_state.ts";
import { NoSpaceError } from "../errors.ts";
import { closeOnFailure, type Directory, type File } from "../vfs/vfs.ts";

/** The files and the state of an opened directory. */
export interface OpenedLogAndSnapshots {
  /** Segments before the active one, in sequence. */
  readonly sealed: readonly SegmentFile[];
  /** The segment to which new batches are appended. */
  readonly active: ActiveSegment;
  /** The state machine version in the header of the active segment. */
  readonly stateVersion?: number | undefined;
  /** Terms of the stored entries. */
  readonly terms: TermIndex;
  /** The locations of the stored entries. */
  readonly locations: EntryLocations;
  /** The last durable term and vote. */
  readonly hardState: HardState;
  /** The stored snapshots. */
  readonly snapshots: SnapshotStore;
  /** The term, vote, snapshot and log that the replica starts with. */
  readonly recovered: DurableState;
  /** Whether the caller must still replace the log with an empty one after the newest snapshot. */
  readonly replacesLog: boolean;
}

/** Creates the first segment of a new directory. */
export async function initializeLog(
  directory: Directory,
  identity: NodeIdentity,
): Promise<OpenedLogAndSnapshots> {
  const hardState: HardState = { term: TERM_ZERO, votedFor: null };
  const header = {
    identity,
    sequence: 1,
    startsAnew: false,
    previous: POSITION_ZERO,
    previousEnd: NO_PREVIOUS_SEGMENT_END,
  };
  return {
    sealed: [],
    active: await createSegment(directory, { header, hardState }),
    terms: new TermIndex(POSITION_ZERO),
    locations: new EntryLocations(),
    hardState,
    snapshots: new SnapshotStore(directory, []),
    recovered: { hardState, snapshot: null, base: POSITION_ZERO, entries: [] },
    replacesLog: false,
  };
}

/**
 * Repairs log and snapshots according to the plan.
 *
 * @throws {NoSpaceError} if the disk is too full to rewrite the last batch
 */
export async function executeRecoveryPlan(
  directory: Directory,
  { plan, segmentBytesMax, logMemoryBytes }: {
    readonly plan: RecoveryPlan;
    readonly segmentBytesMax: number;
    readonly logMemoryBytes: number;
  },
): Promise<OpenedLogAndSnapshots> {
  // The previous process may have been killed before it synced the directory, so file names may not
  // be durable yet.
  await directory.sync();
  for (const name of plan.quarantined) await directory.rename(name, name + QUARANTINE_SUFFIX);
  const older = plan.segments.slice(0, -1);
  for (const segment of older) await repairSegment(directory, segment);
  await resealPreviousSegment(directory, plan.segments);
  const copiedBytesMax = Math.min(WHOLE_SEGMENT_COPY_BYTES_MAX, segmentBytesMax / 8);
  const { active, moved } = await rewriteTailOrReuseIfDiskFull(directory, plan, copiedBytesMax);
  const newest = plan.segments.at(-1)!;
  const { log, hardState, replacesLog } = plan;
  const isSplit = moved !== null;
  if (isSplit) {
    for (const run of moved.runs) log.add(active.name, run);
    log.repair(active.name, moved.repairs);
  }
  const recovered = await closeOnFailure(active.file, async () => {
    if (isSplit) await repairSegment(directory, { ...newest, action: "drop_last_batch" });
    for (const name of plan.obsolete) await directory.remove(name);
    await directory.sync();
    return await recoverDurableState(directory, { plan, logMemoryBytes });
  });
  const sealed = (isSplit ? plan.segments : older).map(({ name, scan }) => {
    const { sequence, previous } = scan.header;
    return { name, sequence, previous };
  });
  const snapshots = new SnapshotStore(directory, plan.snapshots);
  const { stateVersion } = newest.scan.header;
  const { terms, locations } = log;
  return {
    sealed,
    active,
    stateVersion,
    terms,
    locations,
    hardState,
    recovered,
    replacesLog,
    snapshots,
  };
}

/**
 * At a start, the newest segment is copied whole if at most this many bytes, and at most an eighth
 * of `segmentBytesMax`, precede its last batch. Copying this much takes no longer than creating a
 * segment.
 */
const WHOLE_SEGMENT_COPY_BYTES_MAX = 262_144;

/** Removes files that a crash left unfinished. */
export async function removeUnfinishedFiles(
  directory: Directory,
  names: readonly string[],
): Promise<void> {
  for (const name of UNFINISHED_FILE_NAMES) {
    if (names.includes(name)) await directory.remove(name);
  }
}

/** The temporary names of files that are still being written. A start removes such files. */
export const UNFINISHED_FILE_NAMES: readonly string[] = [
  UNFINISHED_SEGMENT_NAME,
  SAVING_SNAPSHOT_NAME,
  STAGED_SNAPSHOT_NAME,
  UNFINISHED_APPLIED_RECORD_NAME,
];

async function repairSegment(
  directory: Directory,
  { name, scan, action }: PlannedSegment,
): Promise<void> {
  const file = await directory.open(name, "write");
  try {
    const { lastBatch, salt } = scan;
    const dropsLastBatch = action === "drop_last_batch" && lastBatch !== null;
    const end = dropsLastBatch ? lastBatch.begin : scan.end;
    if (action !== "keep") await file.truncate(end.offsetBytes);
    // The truncation is synced before anything is written after it. Otherwise a crash could keep
    // both the new bytes and the removed ones.
    await file.syncData();
    if (action === "keep" || action === "truncate") return;
    await writeSealUnlessDiskFull(file, {
      salt,
      end,
      last: dropsLastBatch ? lastBatch.previous : scan.last,
    });
  } finally {
    file.close();
  }
}

/**
 * Rewrites the seal of the second newest segment, unless a later batch proves that the seal is
 * durable. The previous process may have exited because the sync of that seal failed.
 */
async function resealPreviousSegment(
  directory: Directory,
  segments: readonly PlannedSegment[],
): Promise<void> {
  const [newest, sealed] = segments.toReversed();
  if (newest === undefined || sealed?.action !== "keep") return;
  const { lastBatch, startBytes } = newest.scan;
  const hasLaterBatch = lastBatch !== null && lastBatch.begin.offsetBytes > startBytes;
  if (!hasLaterBatch) await repairSegment(directory, { ...sealed, action: "seal" });
}

/**
 * Rewrites the end of the newest segment to a new file. If the disk is too full for that, and all
 * records in the old file are known to be durable, the old file is used until the next batch.
 */
async function rewriteTailOrReuseIfDiskFull(
  directory: Directory,
  { segments, hardState }: RecoveryPlan,
  copiedBytesMax: number,
): Promise<RewrittenTail> {
  const segment = segments.at(-1)!;
  const { name, scan } = segment;
  try {
    return await rewriteTail(directory, { segment, hardState, copiedBytesMax });
  } catch (error) {
    const isProven = scan.lastBatch === null || scan.lastBatch.isEmpty;
    if (!(error instanceof NoSpaceError) || !isProven) throw error;
    const file = await directory.open(name, "write");
    await closeOnFailure(file, () => file.syncData());
    const { salt, startBytes, header: { sequence, previous } } = scan;
    // The final empty batch itself may not be durable, so the next segment continues before it.
    const end = scan.lastBatch?.begin ?? scan.end;
    const active = {
      name,
      sequence,
      previous,
      file,
      salt,
      startBytes,
      end,
      isFromEarlierProcess: true,
    };
    return { active, moved: null };
  }
}

/**
 * Appends the seal record to a segment. On a full disk this is left to the next start instead of
 * failing, because a node that cannot start could not free any space.
 */
async function writeSealUnlessDiskFull(
  file: File,
  { salt, end, last }: Pick<SegmentScan, "salt" | "end" | "last">,
): Promise<void> {
  const { offsetBytes, checksum } = end;
  const frames = new FrameWriter();
  frames.reset({ salt, checksum });
  addSegmentSealRecord(frames);
  addBatchCommitRecord(frames, { durableBytes: offsetBytes, last });
  try {
    file.writeAt(offsetBytes, frames.bytes);
  } catch (error) {
    if (!(error instanceof NoSpaceError)) throw error;
    await file.truncate(offsetBytes);
  }
  await file.syncData();
}
