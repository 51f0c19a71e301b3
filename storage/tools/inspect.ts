/**
 * Reads a data directory without changing or locking it. An inspection gives the state of each file
 * and the result of opening the directory. A dump gives the records of each segment, up to the
 * first invalid one.
 *
 * A node may be using the directory. The lock is not tried, because a node that starts at that
 * time would be refused. A write in progress looks like a torn one, as it would after a crash.
 *
 * @module
 */

import { UnknownFormatError } from "@raftkv/core/codec";
import type { LogPosition } from "@raftkv/core/raft";
import type { StateRestorer } from "@raftkv/core/replica";
import { APPLIED_RECORD_FILE_NAME } from "../directory/applied_record.ts";
import { INCARNATION_FILE_NAME, MISSING_LOG_REASON } from "../directory/incarnation.ts";
import { RESERVE_FILE_NAME, UNFINISHED_RESERVE_FILE_NAME } from "../directory/reserved_space.ts";
import { LostLogError } from "../errors.ts";
import type { NodeIdentity } from "../identity.ts";
import { ProgressMeter, type ReadProgress } from "../read_progress.ts";
import { UNFINISHED_FILE_NAMES } from "../recovery/repair.ts";
import {
  type FoundSegmentsAndSnapshots,
  planRecovery,
  type RecoveryPlan,
} from "../recovery/recovery_plan.ts";
import {
  findAndVerifySnapshots,
  type FoundSnapshot,
  tryLoadingIntoRestorer,
} from "../snapshot/find_snapshots.ts";
import { parseSnapshotFileIndex } from "../snapshot/snapshot_header.ts";
import { denoVfs } from "../vfs/deno_vfs.ts";
import {
  type Directory,
  type File,
  fileSizeBytesOf,
  LOCK_FILE_NAME,
  openExistingDirectory,
  type Vfs,
} from "../vfs/vfs.ts";
import { readFrame } from "../wal/frame.ts";
import { decodeRecord, type LogRecord } from "../wal/record.ts";
import { parseSegmentHeader } from "../wal/segment.ts";
import { type FoundSegment, segmentFilesIn } from "../wal/segment_files.ts";
import { scanSegment } from "../wal/segment_scan.ts";
import {
  type DirectoryReport,
  type OpenForecast,
  type SegmentReport,
  segmentReportOf,
  type SnapshotReport,
  snapshotReportOf,
} from "./inspection_report.ts";

export type {
  DirectoryReport,
  OpenForecast,
  SegmentReport,
  SnapshotReport,
} from "./inspection_report.ts";
export type { LogRecord } from "../wal/record.ts";
export type { ReadProgress } from "../read_progress.ts";

/** Options of {@linkcode inspectDirectory} and {@linkcode dumpDirectory}. */
interface InspectOptions {
  /** The file system to use; the real one by default. */
  readonly vfs?: Vfs;
  /** Reports repeatedly how much has been read. */
  readonly onProgress?: (progress: ReadProgress) => void;
  /**
   * Creates a restorer that checks that a snapshot can be decoded. Without it, a snapshot counts as
   * intact if its digest matches.
   */
  readonly verifier?: () => StateRestorer;
}

/** How often to read a directory at most, if a running node keeps changing it. */
const DIRECTORY_READ_ATTEMPTS_MAX = 5;

/**
 * Reports the state of every file, and the result of opening the directory. Needs memory for the
 * largest segment.
 *
 * @throws {DirectoryUnusableError} if there is no such directory, or it cannot be read
 */
export async function inspectDirectory(
  path: string,
  options: InspectOptions = {},
): Promise<DirectoryReport> {
  const directory = await openExistingDirectory(options.vfs ?? denoVfs, path);
  return await retryIfDirectoryChanged(directory, {
    look: () => buildDirectoryReport(directory, options),
    isPlausible: ({ isDamaged }) => !isDamaged,
  });
}

/**
 * Calls `look` to read a directory. If that fails or gives an implausible result, and the directory
 * has changed meanwhile, calls it again. A running node creates and removes files, which would
 * otherwise look like corruption.
 */
async function retryIfDirectoryChanged<Seen>(
  directory: Directory,
  { look, isPlausible }: {
    readonly look: () => Promise<Seen>;
    readonly isPlausible: (seen: Seen) => boolean;
  },
): Promise<Seen> {
  for (let attempt = 1;; attempt++) {
    const before = await directoryFingerprint(directory);
    const outcome = await look().then(
      (seen) => ({ kind: "seen" as const, seen }),
      (error: unknown) => ({ kind: "failed" as const, error }),
    );
    if (outcome.kind === "seen" && isPlausible(outcome.seen)) return outcome.seen;
    const isUnchanged = before === await directoryFingerprint(directory);
    if (!isUnchanged && attempt < DIRECTORY_READ_ATTEMPTS_MAX) continue;
    if (outcome.kind === "failed") throw outcome.error;
    return outcome.seen;
  }
}

/**
 * Returns the cluster and node that own the files, from the first segment that could be scanned, or
 * else from the first readable snapshot header; null if there is neither.
 */
function owningNodeIdentityOf(
  { segments, snapshots }: FoundSegmentsAndSnapshots,
): NodeIdentity | null {
  for (const { reading } of segments) {
    if (reading.kind === "scanned") return reading.header.identity;
  }
  for (const { header } of snapshots) {
    if (header.kind === "header") return header.fields.identity;
  }
  return null;
}

async function buildDirectoryReport(
  directory: Directory,
  { onProgress = () => {}, verifier }: InspectOptions,
): Promise<DirectoryReport> {
  const names = await directory.list();
  const meter = await ProgressMeter.over(directory, { names, onProgress });
  const segments: FoundSegment[] = [];
  const segmentReports: SegmentReport[] = [];
  for (const { name, sequence } of segmentFilesIn(names)) {
    const bytes = await readLiveSegment(directory, name);
    const found = { name, sequence, reading: scanSegment(bytes) };
    segmentReports.push(segmentReportOf(found, bytes.length));
    segments.push(found);
    meter.done(name);
  }
  const { snapshots, snapshotReports } = await inspectSnapshots(directory, {
    names,
    meter,
    verifier,
  });
  const found = { segments, snapshots };
  const identity = owningNodeIdentityOf(found);
  const outlook = dryRunOpen(found, { path: directory.path, identity, names });
  const marked = segmentReports.map((report, at) =>
    markMendedIfNoEntryIsMissing(report, segments[at]!, outlook)
  );
  const isDamaged = outlook.kind === "refused" ||
    [...marked, ...snapshotReports].some(({ condition }) => condition === "damaged");
  return {
    path: directory.path,
    identity,
    segments: marked,
    snapshots: snapshotReports,
    otherNames: names.filter(isUnknownOrUnfinishedFile).sort(),
    outlook,
    isDamaged,
  };
}

/** Returns the snapshots as their node would find them, and a report of each. */
async function inspectSnapshots(
  directory: Directory,
  { names, meter, verifier }: {
    readonly names: readonly string[];
    readonly meter: ProgressMeter;
    readonly verifier: (() => StateRestorer) | undefined;
  },
): Promise<{ snapshots: FoundSnapshot[]; snapshotReports: SnapshotReport[] }> {
  const snapshots: FoundSnapshot[] = [];
  const snapshotReports: SnapshotReport[] = [];
  for (const found of await findAndVerifySnapshots(directory, { names, meter, readsAll: true })) {
    const tried = verifier === undefined
      ? found
      : await tryLoadingIntoRestorer(directory, { found, restorer: verifier() });
    // A snapshot of a custom state machine is not corrupt just because this verifier cannot read
    // it.
    const isForeign = tried.refusal instanceof UnknownFormatError && tried.refusal.newer === null;
    const snapshot = isForeign ? found : tried;
    const report = snapshotReportOf(snapshot, await fileSizeBytesOf(directory, found.name));
    snapshots.push(snapshot);
    snapshotReports.push({
      ...report,
      isDecoded: verifier !== undefined && !isForeign && report.condition === "sound",
    });
  }
  return { snapshots, snapshotReports };
}

/**
 * Changes the condition of a corrupt segment to `mended` if the directory would open, and the node
 * would have to fetch none of the entries that were in the segment's corrupt ranges.
 */
function markMendedIfNoEntryIsMissing(
  report: SegmentReport,
  { reading }: FoundSegment,
  outlook: OpenForecast,
): SegmentReport {
  if (reading.kind !== "scanned" || reading.corruptRanges.length === 0) return report;
  if (outlook.kind !== "opens" || report.condition !== "damaged") return report;
  const { lost } = outlook;
  const isLost = ({ index, term }: LogPosition) =>
    lost.some((each) => each.index === index && each.term === term);
  const isRepaired = reading.corruptRanges.every((corruptRange) => !corruptRange.lost.some(isLost));
  return isRepaired ? { ...report, condition: "mended" } : report;
}

/**
 * Reads a segment that a running node may be appending to. It first finds where the preallocated
 * zeros begin, and reads only up to there. A single read could see zeros where a batch is about to
 * be written, and then the batch after it, which would look like corruption.
 */
async function readLiveSegment(directory: Directory, name: string): Promise<Uint8Array> {
  const file = await directory.open(name, "read");
  try {
    const bytes = new Uint8Array(await file.sizeBytes());
    await file.readAt(0, bytes.subarray(0, await sizeWithoutTrailingZeros(file, bytes.length)));
    return bytes;
  } finally {
    file.close();
  }
}

/** Returns the size of a file without its trailing zeros. */
async function sizeWithoutTrailingZeros(file: File, sizeBytes: number): Promise<number> {
  const block = new Uint8Array(ZERO_SCAN_BLOCK_BYTES);
  for (let end = sizeBytes; end > 0; end -= ZERO_SCAN_BLOCK_BYTES) {
    const start = Math.max(0, end - ZERO_SCAN_BLOCK_BYTES);
    const count = await file.readAt(start, block.subarray(0, end - start));
    const last = block.subarray(0, count).findLastIndex((byte) => byte !== 0);
    if (last >= 0) return start + last + 1;
  }
  return 0;
}

const ZERO_SCAN_BLOCK_BYTES = 65_536;

function dryRunOpen(
  found: FoundSegmentsAndSnapshots,
  { path, identity, names }: {
    readonly path: string;
    readonly identity: NodeIdentity | null;
    readonly names: readonly string[];
  },
): OpenForecast {
  try {
    // If no header is readable, the result does not depend on the identity, so use a placeholder.
    const anyone = { clusterId: "?", nodeId: "?" as NodeIdentity["nodeId"] };
    const plan = planRecovery(found, { path, identity: identity ?? anyone });
    if (plan !== null) return dryRunResultOf(plan);
    if (!names.includes(INCARNATION_FILE_NAME)) return { kind: "empty" };
    throw new LostLogError({ file: path, offsetBytes: null, reason: MISSING_LOG_REASON });
  } catch (error) {
    if (error instanceof Error) return { kind: "refused", error };
    throw error;
  }
}

function dryRunResultOf(plan: RecoveryPlan): OpenForecast {
  const { segments, obsolete, quarantined, snapshots, replacesLog, log, hardState } = plan;
  const snapshot = snapshots[0]?.meta ?? null;
  const repairs = [
    ...quarantined.map((name) => `${name} is renamed: it is damaged`),
    ...segments.flatMap(({ name, scan, action }) => {
      const at = `${scan.end.offsetBytes}`;
      if (action === "truncate") {
        return `${name} is cut at byte ${at}: what follows is torn`;
      }
      return action === "seal"
        ? `${name} is sealed at byte ${at}: the next segment continues it`
        : [];
    }),
    ...obsolete.map((name) => `${name} is removed: a later segment replaces it`),
    ...(replacesLog ? ["The log starts again after the newest snapshot"] : []),
  ];
  const isVoid = replacesLog && snapshot !== null;
  const { base, last } = isVoid ? { base: snapshot.last, last: snapshot.last } : log;
  const covered = snapshot?.last.index ?? 0;
  const lost = isVoid ? [] : log.lost.filter(({ index }) => index > covered);
  const isStateLost = snapshot === null && base.index > 0;
  return { kind: "opens", hardState, base, last, lost, isStateLost, snapshot, mends: repairs };
}

const AUXILIARY_FILE_NAMES = [
  LOCK_FILE_NAME,
  INCARNATION_FILE_NAME,
  RESERVE_FILE_NAME,
  UNFINISHED_RESERVE_FILE_NAME,
  APPLIED_RECORD_FILE_NAME,
];

function isUnknownOrUnfinishedFile(name: string): boolean {
  if (AUXILIARY_FILE_NAMES.includes(name)) return false;
  return UNFINISHED_FILE_NAMES.includes(name) ||
    (segmentFilesIn([name]).length === 0 && parseSnapshotFileIndex(name) === null);
}

/**
 * Returns the names and sizes of all files as one string, to compare whether a directory has
 * changed.
 */
async function directoryFingerprint(directory: Directory): Promise<string> {
  const names = [...await directory.list()].sort();
  const parts: string[] = [];
  for (const name of names) {
    // The file may have been removed since the list was read.
    const size = await fileSizeBytesOf(directory, name).catch(() => "gone");
    parts.push(`${name} ${size}`);
  }
  return parts.join("\n");
}

/** An item that {@linkcode dumpDirectory} yields: a snapshot, a segment, or a record of a segment. */
export type DumpItem =
  | { readonly kind: "snapshot"; readonly report: SnapshotReport }
  /** A log segment. Its records follow as further items. */
  | { readonly kind: "segment"; readonly report: SegmentReport }
  | {
    readonly kind: "record";
    /** Name of the segment. */
    readonly name: string;
    /** Offset of the record's frame in the segment. */
    readonly offsetBytes: number;
    /** The record. */
    readonly record: LogRecord;
    /**
     * Whether the record's batch could be read up to its commit. If not, the batch is torn or
     * corrupt. Recovery ignores a torn batch, but may keep the intact records of a corrupt one.
     */
    readonly isWhole: boolean;
  };

/**
 * Returns the snapshots, newest first, then each segment and its records, in sequence. Needs memory
 * for the largest segment.
 *
 * @throws {DirectoryUnusableError} if there is no such directory, or it cannot be read
 */
export async function* dumpDirectory(
  path: string,
  { vfs = denoVfs, ...options }: InspectOptions = {},
): AsyncGenerator<DumpItem> {
  const directory = await openExistingDirectory(vfs, path);
  const { names, meter, snapshots } = await retryIfDirectoryChanged(directory, {
    look: () => listFilesAndInspectSnapshots(directory, options),
    isPlausible: () => true,
  });
  for (const report of snapshots) yield { kind: "snapshot", report };
  for (const { name, sequence } of segmentFilesIn(names)) {
    const bytes = await readSegmentUnlessDeleted(directory, name);
    if (bytes === null) continue;
    const reading = scanSegment(bytes);
    yield { kind: "segment", report: segmentReportOf({ name, sequence, reading }, bytes.length) };
    if (reading.kind === "scanned") yield* dumpSegmentRecords(name, bytes);
    meter.done(name);
  }
}

async function listFilesAndInspectSnapshots(
  directory: Directory,
  { onProgress = () => {}, verifier }: InspectOptions,
) {
  const names = await directory.list();
  const meter = await ProgressMeter.over(directory, { names, onProgress });
  const { snapshotReports } = await inspectSnapshots(directory, { names, meter, verifier });
  return { names, meter, snapshots: snapshotReports };
}

/** Reads a segment; null if the node has compacted it meanwhile. */
async function readSegmentUnlessDeleted(
  directory: Directory,
  name: string,
): Promise<Uint8Array | null> {
  try {
    return await readLiveSegment(directory, name);
  } catch (error) {
    if ((await directory.list()).includes(name)) throw error;
    return null;
  }
}

/** Returns the records of a segment up to the first invalid one, batch by batch. */
function* dumpSegmentRecords(name: string, bytes: Uint8Array): Generator<DumpItem> {
  const header = parseSegmentHeader(bytes);
  if (header.kind !== "header") return;
  const salt = header.checksum;
  let at = { offsetBytes: header.sizeBytes, checksum: salt };
  let batch: { readonly offsetBytes: number; readonly record: LogRecord }[] = [];
  for (;;) {
    const { offsetBytes, checksum } = at;
    const frame = offsetBytes < bytes.length
      ? readFrame(bytes, { offsetBytes, link: { salt, checksum } })
      : "It ends here";
    const record = typeof frame === "string" ? frame : decodeRecord(frame);
    if (typeof frame === "string" || typeof record === "string") break;
    batch.push({ offsetBytes, record });
    at = { offsetBytes: frame.endBytes, checksum: frame.checksum };
    if (record.kind !== "commit") continue;
    for (const each of batch) yield { kind: "record", name, ...each, isWhole: true };
    batch = [];
  }
  for (const each of batch) yield { kind: "record", name, ...each, isWhole: false };
}
