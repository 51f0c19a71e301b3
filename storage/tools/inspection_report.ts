// The report of an inspection.

import { UnknownFormatError } from "@raftkv/core/codec";
import type { HardState, LogPosition, SnapshotMeta } from "@raftkv/core/raft";
import type { NodeIdentity } from "../identity.ts";
import type { FoundSegment } from "../wal/segment_files.ts";
import type { FoundSnapshot } from "../snapshot/find_snapshots.ts";

/**
 * State of a file. `sound`: as it was written. `torn`: it ends with an interrupted or running
 * write. `damaged`: other bytes are wrong. `mended`: damaged, but the lost entries were written
 * again or are not needed. `newer`: a later release wrote it.
 */
export type FileState = "sound" | "torn" | "damaged" | "mended" | "newer";

/** A segment of the log. */
export interface SegmentReport {
  /** Its file name. */
  readonly name: string;
  /** Size of the file. */
  readonly sizeBytes: number;
  /** State of the file. */
  readonly condition: FileState;
  /** Its content; null if its header or first batch is unreadable. */
  readonly content: {
    /** Sequence number, from 1. */
    readonly sequence: number;
    /** Whether it makes the log before it void. */
    readonly startsAnew: boolean;
    /** Position before its first entry. */
    readonly previous: LogPosition;
    /** Position of the last entry in a complete batch. */
    readonly last: LogPosition;
    /** Last term and vote in it; null if they may be damaged. */
    readonly hardState: HardState | null;
    /** Number of entries, including replaced ones. */
    readonly entryCount: number;
    /** Whether a seal says that another segment follows. */
    readonly isSealed: boolean;
    /** Offset after its last complete batch, without the seal. */
    readonly endBytes: number;
  } | null;
  /** The damage and its location, or null. */
  readonly damage: { readonly offsetBytes: number; readonly reason: string } | null;
}

/** A snapshot. */
export interface SnapshotReport {
  /** Its file name. */
  readonly name: string;
  /** Size of the file. */
  readonly sizeBytes: number;
  /** State of the file; never `torn`, because it gets its name when it is complete. */
  readonly condition: FileState;
  /** Its header; null if it is unreadable. */
  readonly meta: SnapshotMeta | null;
  /** The damage, or null. */
  readonly reason: string | null;
  /** Whether the verifier has read the whole state. It cannot read that of another state machine. */
  readonly isDecoded?: boolean;
}

/** Result of opening the directory. */
export type OpenForecast =
  /** The directory is empty: a new log would begin. */
  | { readonly kind: "empty" }
  /** The directory would open. */
  | {
    readonly kind: "opens";
    /** Term and vote. */
    readonly hardState: HardState;
    /** Position before the first entry. */
    readonly base: LogPosition;
    /** Position of the last entry. */
    readonly last: LogPosition;
    /** Positions of corrupt entries, which the other members supply. */
    readonly lost: readonly LogPosition[];
    /** Whether the leader must send a snapshot, because none here reaches the log. */
    readonly isStateLost: boolean;
    /** The snapshot in use. */
    readonly snapshot: SnapshotMeta | null;
    /** Repairs at the start, one sentence each. */
    readonly mends: readonly string[];
  }
  /** The directory would be refused and left as it is. */
  | { readonly kind: "refused"; readonly error: Error };

/** A data directory. */
export interface DirectoryReport {
  /** Its path. */
  readonly path: string;
  /** The node that it belongs to; null if no header is readable. */
  readonly identity: NodeIdentity | null;
  /** In sequence. */
  readonly segments: readonly SegmentReport[];
  /** Newest first. */
  readonly snapshots: readonly SnapshotReport[];
  /** Names of other files, except the lock: unfinished, renamed or unknown ones. */
  readonly otherNames: readonly string[];
  /** Result of opening it. */
  readonly outlook: OpenForecast;
  /** Whether a file is damaged or the directory would be refused. */
  readonly isDamaged: boolean;
}

/** Describes a segment. */
export function segmentReportOf({ name, reading }: FoundSegment, sizeBytes: number): SegmentReport {
  if (reading.kind === "newer") {
    return { name, sizeBytes, condition: "newer", content: null, damage: null };
  }
  if (reading.kind === "unreadable") {
    const { offsetBytes, reason } = reading;
    const damage = { offsetBytes, reason };
    return { name, sizeBytes, condition: "damaged", content: null, damage };
  }
  const { header, last, hardState, runs, isSealed, end, corruptRanges } = reading;
  const [corruptRange] = corruptRanges;
  const damage = reading.damage ?? corruptRange ?? null;
  const { sequence, startsAnew, previous } = header;
  const entryCount = runs.reduce((sum, run) => sum + run.entries.length, 0);
  return {
    name,
    sizeBytes,
    condition: damage === null
      ? "sound"
      : corruptRange === undefined && reading.damage?.couldBeTorn
      ? "torn"
      : "damaged",
    content: {
      sequence,
      startsAnew,
      previous,
      last,
      hardState,
      entryCount,
      isSealed,
      endBytes: end.offsetBytes,
    },
    damage: damage === null ? null : { offsetBytes: damage.offsetBytes, reason: damage.reason },
  };
}

/** Describes a snapshot whose content was read. */
export function snapshotReportOf(found: FoundSnapshot, sizeBytes: number): SnapshotReport {
  const { name, header, index, refusal } = found;
  if (header.kind === "newer") {
    return { name, sizeBytes, condition: "newer", meta: null, reason: null };
  }
  if (header.kind === "damaged") {
    return { name, sizeBytes, condition: "damaged", meta: null, reason: header.reason };
  }
  const { meta } = header.fields;
  if (refusal !== undefined) {
    const condition = refusal instanceof UnknownFormatError ? "newer" : "damaged";
    return { name, sizeBytes, condition, meta, reason: refusal.message };
  }
  const reason = found.content === "damaged"
    ? "Size or digest of the state does not match"
    : meta.last.index !== index
    ? `Its header has the log index ${meta.last.index}, unlike its name`
    : null;
  return { name, sizeBytes, condition: reason === null ? "sound" : "damaged", meta, reason };
}
