// The report of an inspection.

import { UnknownFormatError } from "@raftkv/core/codec";
import type { HardState, LogPosition, SnapshotMeta } from "@raftkv/core/raft";
import type { NodeIdentity } from "../identity.ts";
import type { FoundSegment } from "../wal/segment_files.ts";
import type { FoundSnapshot } from "../snapshot/find_snapshots.ts";

/**
 * The condition of a file. `sound`: intact. `torn`: it ends with an interrupted or running write.
 * `damaged`: corrupt in another way. `mended`: corrupt, but the lost entries were written again or
 * are not needed. `newer`: a later release wrote it.
 */
type FileState = "sound" | "torn" | "damaged" | "mended" | "newer";

/** What an inspection found in one segment file of the log. */
export interface SegmentReport {
  /** The name of the segment file. */
  readonly name: string;
  /** Size of the file. */
  readonly sizeBytes: number;
  /** Whether the file is intact, torn, corrupt, repaired or of a later format. */
  readonly condition: FileState;
  /**
   * A summary of the segment's content; null if its header or first batch is unreadable, or a later
   * release wrote it.
   */
  readonly content: {
    /** Sequence number, from 1. */
    readonly sequence: number;
    /**
     * Whether the segment starts a new log after a snapshot, so that all earlier segments are
     * obsolete.
     */
    readonly startsAnew: boolean;
    /** Where the log ended before this segment, whose entries may overwrite earlier ones. */
    readonly previous: LogPosition;
    /** Position of the last entry in a complete batch. */
    readonly last: LogPosition;
    /** The last term and vote in the segment; null if they may have been in corrupt bytes. */
    readonly hardState: HardState | null;
    /** Number of entries, including replaced ones. */
    readonly entryCount: number;
    /** Whether the segment ends with a seal record, which says that another segment follows. */
    readonly isSealed: boolean;
    /** Offset after its last complete batch, without the seal. */
    readonly endBytes: number;
  } | null;
  /** Where the segment is torn or corrupt, and in what way; null if no such place was found. */
  readonly damage: { readonly offsetBytes: number; readonly reason: string } | null;
}

/** What an inspection found in one snapshot file. */
export interface SnapshotReport {
  /** The name of the snapshot file. */
  readonly name: string;
  /** Size of the file. */
  readonly sizeBytes: number;
  /**
   * The condition of the file. It is never `torn`, because a snapshot gets its name only when
   * complete.
   */
  readonly condition: FileState;
  /** The last entry, members, size and digest from the file's header; null if that is unreadable. */
  readonly meta: SnapshotMeta | null;
  /** Why the snapshot is corrupt or cannot be decoded; null if no such reason was found. */
  readonly reason: string | null;
  /**
   * Whether the `verifier` option decoded the whole state. False for a snapshot of a state machine
   * that the verifier does not know.
   */
  readonly isDecoded?: boolean;
}

/** What would happen if a node opened the data directory now. */
export type OpenForecast =
  /** The directory has no log, snapshot or incarnation: a new log would begin. */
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
    /** Positions of the corrupt entries after the snapshot, which other members must supply. */
    readonly lost: readonly LogPosition[];
    /**
     * Whether the node needs a snapshot from the leader, because its log is compacted and no usable
     * snapshot covers the entries before it.
     */
    readonly isStateLost: boolean;
    /** The snapshot that the node would start from; null if there is none. */
    readonly snapshot: SnapshotMeta | null;
    /** The repairs that a start would make, one sentence each. */
    readonly mends: readonly string[];
  }
  /** The directory would be refused and left as it is. */
  | { readonly kind: "refused"; readonly error: Error };

/** The result of {@linkcode inspectDirectory}: the condition of each file of a data directory. */
export interface DirectoryReport {
  /** The path of the data directory. */
  readonly path: string;
  /** The cluster and node that own the directory; null if no segment or snapshot is readable. */
  readonly identity: NodeIdentity | null;
  /** The log segments, ordered by sequence number. */
  readonly segments: readonly SegmentReport[];
  /** The snapshots, newest first. */
  readonly snapshots: readonly SnapshotReport[];
  /**
   * Names of unfinished, renamed or unknown files. The lock, the incarnation, the reserve and the
   * record of the last applied entry are not listed.
   */
  readonly otherNames: readonly string[];
  /** What would happen if a node opened the directory now. */
  readonly outlook: OpenForecast;
  /**
   * Whether a segment or snapshot is `damaged`, or the directory would be refused. `torn` and
   * `mended` files do not count.
   */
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
  const entryCount = runs.reduce((sum, run) => sum + run.count, 0);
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
