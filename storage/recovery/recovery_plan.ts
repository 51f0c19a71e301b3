// Plans the recovery of a data directory. It changes nothing, so that a refused directory stays as
// it was.

import { UnknownFormatError } from "@raftkv/core/codec";
import { type HardState, type LogPosition, POSITION_ZERO } from "@raftkv/core/raft";
import {
  CorruptLogError,
  DirectoryUnusableError,
  IdentityMismatchError,
  LostLogError,
  UnsupportedFormatError,
} from "../errors.ts";
import { FORMAT_VERSION } from "../wal/file_header.ts";
import { parseSegmentSequence, SEGMENT_VERSION_MAX } from "../wal/segment.ts";
import { isSameNode, type NodeIdentity } from "../identity.ts";
import { RecoveredLog } from "./recovered_log.ts";
import {
  lookUpDecision,
  type Refusal,
  SEGMENT_DECISION_TABLE,
  SNAPSHOT_DECISION_TABLE,
  type SnapshotFacts,
} from "./recovery_rules.ts";
import type { FoundSegment } from "../wal/segment_files.ts";
import type { FramePosition } from "../wal/frame.ts";
import type { SegmentScan } from "../wal/segment_scan.ts";
import type { StoredSnapshot } from "../snapshot/snapshot_store.ts";
import type { SnapshotHeader } from "../snapshot/snapshot_header.ts";
import type { FoundSnapshot } from "../snapshot/find_snapshots.ts";

/** The segments and snapshots that were found in a data directory. */
export interface FoundSegmentsAndSnapshots {
  /** Ordered by sequence number. */
  readonly segments: readonly FoundSegment[];
  /** Newest first. */
  readonly snapshots: readonly FoundSnapshot[];
}

/** A segment that stays part of the log, and what recovery must do to it. */
export interface PlannedSegment {
  readonly name: string;
  readonly scan: SegmentScan;
  /**
   * `keep`: nothing. `truncate`: remove a torn write at its end. `seal`: also add the missing seal
   * record. `drop_last_batch`: remove its last batch, which the next segment repeats, and seal it.
   */
  readonly action: "keep" | "truncate" | "seal" | "drop_last_batch";
}

/** The repairs that opening a data directory needs, and the state that the store then starts with. */
export interface RecoveryPlan {
  /** At least one segment, ordered by sequence number. New batches are appended after the last. */
  readonly segments: readonly PlannedSegment[];
  /** Names of segments to delete, because a later segment starts a new log after a snapshot. */
  readonly obsolete: readonly string[];
  /** Names of corrupt snapshot files, which are renamed and not used. */
  readonly quarantined: readonly string[];
  /** The snapshots to keep, newest first. The node starts from the first. */
  readonly snapshots: readonly StoredSnapshot[];
  /** Whether the newest snapshot replaces the log. */
  readonly replacesLog: boolean;
  /** The entries of all segments, assembled into one log. */
  readonly log: RecoveredLog;
  /** The last durable term and vote. */
  readonly hardState: HardState;
}

/**
 * Plans the recovery; null if the directory holds no log and no snapshot.
 *
 * @param owner The path of the directory, and the identity of the node that opens it.
 * @throws {CorruptLogError} if there is corruption that no crash explains and peers cannot repair
 * @throws {LostLogError} if the end of the log or the last vote may be missing
 * @throws {IdentityMismatchError} if it belongs to another node
 * @throws {DirectoryUnusableError} if another state machine wrote its snapshot
 * @throws {UnsupportedFormatError} if a later release wrote it
 */
export function planRecovery(
  found: FoundSegmentsAndSnapshots,
  { path, identity }: { readonly path: string; readonly identity: NodeIdentity },
): RecoveryPlan | null {
  if (found.segments.length === 0) {
    if (found.snapshots.length === 0) return null;
    const reason = "It holds snapshots but no log";
    throw new LostLogError({ file: path, offsetBytes: null, reason });
  }
  checkHeaderVersionsAndOwner(found, identity);
  checkStateFormats(found, path);
  const start = found.segments.findLastIndex(({ reading }) =>
    reading.kind === "scanned" && reading.header.startsAnew
  );
  const live = found.segments.slice(Math.max(0, start));
  const segments = live.map((_, place) => planSegment(live, place));
  const log = assembleLog(segments);
  return {
    segments,
    obsolete: found.segments.slice(0, Math.max(0, start)).map(({ name }) => name),
    ...planSnapshots(found.snapshots, log),
    log,
    hardState: segments.at(-1)!.scan.hardState!,
  };
}

/**
 * Checks the format version and the owner in each file header. This comes first, so that files of a
 * later release or of another node are not reported as corrupt.
 */
function checkHeaderVersionsAndOwner(
  found: FoundSegmentsAndSnapshots,
  identity: NodeIdentity,
): void {
  const headers = [
    ...found.segments.map(({ name, reading }) => ({ name, header: reading })),
    ...found.snapshots.map(({ name, header }) => ({ name, header })),
  ];
  for (const { name, header } of headers) {
    if (header.kind === "newer") {
      const { version } = header;
      const versionMax = parseSegmentSequence(name) === null ? FORMAT_VERSION : SEGMENT_VERSION_MAX;
      throw new UnsupportedFormatError(name, { version, versionMax });
    }
    const owner = header.kind === "scanned"
      ? header.header.identity
      : header.kind === "header"
      ? header.fields.identity
      : null;
    if (owner !== null && !isSameNode(owner, identity)) {
      throw new IdentityMismatchError({ file: name, expected: identity, found: owner });
    }
  }
}

/**
 * Throws if a snapshot holds the state of a later release or of a different state machine, because
 * this program would misread the log, too.
 */
function checkStateFormats({ snapshots }: FoundSegmentsAndSnapshots, path: string): void {
  for (const { name, refusal } of snapshots) {
    if (!(refusal instanceof UnknownFormatError)) continue;
    throw refusal.newer === null
      ? new DirectoryUnusableError(path, refusal.reason)
      : new UnsupportedFormatError(name, refusal.newer);
  }
}

function planSegment(segments: readonly FoundSegment[], place: number): PlannedSegment {
  const segment = segments[place]!;
  const { name } = segment;
  const scan = requireReadableSegment(segment);
  const next = segments[place + 1];
  const decision = lookUpDecision(SEGMENT_DECISION_TABLE, {
    tail: scan.damage === null ? "clean" : scan.damage.couldBeTorn ? "torn" : "corrupt",
    isSealed: scan.isSealed,
    next: next === undefined ? "none" : relationToNextSegment(next, scan),
    vote: scan.hardState === null ? "unknown" : "known",
  });
  if (decision.action !== "refuse") return { name, scan, action: decision.action };
  throw errorOfRefusal(decision, {
    file: name,
    offsetBytes: scan.end.offsetBytes,
    damage: scan.damage,
  });
}

function errorOfRefusal(
  { as, reason }: Refusal,
  { file, offsetBytes, damage = null }: {
    readonly file: string;
    readonly offsetBytes: number | null;
    readonly damage?: SegmentScan["damage"];
  },
): CorruptLogError {
  const place = damage === null
    ? { file, offsetBytes, reason }
    : { file, offsetBytes: damage.offsetBytes, reason: `${reason}: ${damage.reason}` };
  return as === "lost" ? new LostLogError(place) : new CorruptLogError(place);
}

function requireReadableSegment({ name, sequence, reading }: FoundSegment): SegmentScan {
  if (reading.kind !== "scanned") {
    const offsetBytes = reading.kind === "unreadable" ? reading.offsetBytes : null;
    const reason = reading.kind === "unreadable" ? reading.reason : "Its format is not known";
    throw new LostLogError({ file: name, offsetBytes, reason });
  }
  if (reading.header.sequence === sequence) return reading;
  const reason = `Its header has the sequence number ${reading.header.sequence}, unlike its name`;
  throw new CorruptLogError({ file: name, offsetBytes: null, reason });
}

/**
 * Tells where the next segment starts according to its header: at the end of the scanned segment
 * (`continues`), at the start of its last batch (`repeats`), or elsewhere (`disconnected`).
 */
function relationToNextSegment(
  next: FoundSegment,
  scan: SegmentScan,
): "continues" | "repeats" | "disconnected" {
  const { header } = requireReadableSegment(next);
  const beginsAt = ({ offsetBytes, checksum }: FramePosition, { index, term }: LogPosition) =>
    header.sequence === scan.header.sequence + 1 &&
    header.previousEnd.offsetBytes === offsetBytes &&
    header.previousEnd.checksum === checksum &&
    header.previous.index === index &&
    header.previous.term === term;
  if (beginsAt(scan.end, scan.last)) return "continues";
  const { lastBatch } = scan;
  return lastBatch !== null && beginsAt(lastBatch.begin, lastBatch.previous)
    ? "repeats"
    : "disconnected";
}

function assembleLog(segments: readonly PlannedSegment[]): RecoveredLog {
  const log = new RecoveredLog(segments[0]?.scan.header.previous ?? POSITION_ZERO);
  for (const { name, scan } of segments) {
    for (const run of scan.runs) {
      const fault = log.add(name, run);
      if (fault === null) continue;
      throw new CorruptLogError({ file: name, offsetBytes: null, reason: fault });
    }
  }
  // A repair names index and term of its entry, so it may be added after all entries.
  for (const { name, scan } of segments) log.repair(name, scan.repairs);
  return log;
}

interface SnapshotPlan {
  readonly quarantined: readonly string[];
  readonly snapshots: readonly StoredSnapshot[];
  readonly replacesLog: boolean;
}

function planSnapshots(found: readonly FoundSnapshot[], log: RecoveredLog): SnapshotPlan {
  const quarantined: string[] = [];
  for (const [place, snapshot] of found.entries()) {
    const decision = lookUpDecision(SNAPSHOT_DECISION_TABLE, classifySnapshot(snapshot, log));
    if (decision.action === "refuse") {
      throw errorOfRefusal(decision, { file: snapshot.name, offsetBytes: null });
    }
    if (decision.action === "skip") quarantined.push(snapshot.name);
    if (decision.action === "skip" || decision.action === "pass") continue;
    const rest = found.slice(place).map((older) => ({
      name: older.name,
      kept: storedSnapshotOf(older),
    }));
    for (const { name, kept } of rest) if (kept === null) quarantined.push(name);
    const snapshots = rest.flatMap(({ kept }) => kept ?? []);
    return { quarantined, snapshots, replacesLog: decision.action === "replace" };
  }
  return { quarantined, snapshots: [], replacesLog: false };
}

function classifySnapshot(snapshot: FoundSnapshot, log: RecoveredLog): SnapshotFacts {
  const header = validSnapshotHeaderOf(snapshot);
  if (header === null) return { content: "unreadable", place: "outside", logReached: false };
  const { last } = header.meta;
  const place = last.index < log.base.index
    ? "below"
    : log.termAt(last.index) === last.term
    ? "within"
    : "outside";
  const content = snapshot.refusal !== undefined
    ? "unloadable"
    : snapshot.content === "sound"
    ? "sound"
    : "damaged";
  return { content, place, logReached: header.logReaches };
}

/** Returns the header; null if it is unreadable or does not match the file name. */
function validSnapshotHeaderOf({ header, index }: FoundSnapshot): SnapshotHeader | null {
  if (header.kind !== "header") return null;
  return header.fields.meta.last.index === index ? header.fields : null;
}

/**
 * Describes a snapshot file to keep, from its header alone; null if the header is corrupt. The
 * content of a snapshot that is older than the one in use is not checked.
 */
function storedSnapshotOf(snapshot: FoundSnapshot): StoredSnapshot | null {
  const header = validSnapshotHeaderOf(snapshot);
  if (header === null || snapshot.header.kind !== "header") return null;
  return { meta: header.meta, headerBytes: snapshot.header.sizeBytes };
}
