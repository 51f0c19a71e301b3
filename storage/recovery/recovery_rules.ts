// Decision tables for recovery. Only what a crash explains is repaired; other damage is refused and
// left as it is.

import { invariant } from "@raftkv/core";

/** Facts about a segment. */
export interface SegmentFacts {
  /**
   * `clean`: it ends with a complete batch. `torn`: it ends with an interrupted write. `corrupt`:
   * no crash explains its bytes.
   */
  readonly tail: "clean" | "torn" | "corrupt";
  /** Whether a seal says that another segment follows. */
  readonly isSealed: boolean;
  /**
   * `none`: it is the last. `continues`: the next one starts at its end. `repeats`: the next one
   * starts with its last batch. `disconnected`: the next one is out of sequence or starts
   * elsewhere.
   */
  readonly next: "none" | "continues" | "repeats" | "disconnected";
  /** `unknown`: the last term and vote may have been in damaged bytes. */
  readonly vote: "known" | "unknown";
}

/** A refusal to open the directory. */
export interface Refusal {
  /** The kind of operation. */
  readonly action: "refuse";
  /**
   * `damaged`: the files contradict each other. `lost`: the end of the log or the last vote may be
   * missing.
   */
  readonly as: "damaged" | "lost";
  /** The reason, as a sentence. */
  readonly reason: string;
}

/**
 * `keep` leaves the segment as it is. `truncate` removes a torn write at its end. `seal` does the
 * same and adds the missing seal. `drop_last_batch` truncates the batch that the next segment
 * repeats, and seals. Corrupt entries before a later batch are identified, and peers supply them.
 */
export type SegmentDecision =
  | { readonly action: "keep" | "truncate" | "seal" | "drop_last_batch" }
  | Refusal;

/** A row applies if all its fields equal the facts. */
export interface Row<Facts, Decision> {
  /** Facts that the row needs. */
  readonly when: Partial<Facts>;
  /** The decision. */
  readonly decision: Decision;
}

/**
 * Decisions about segments. They follow from the order of a rotation: the next segment is durable
 * before this one is sealed, and takes batches only after the seal is durable.
 *
 * A torn write at the end of the last segment is the one undecidable case: a synced last batch that
 * rotted afterwards looks the same. It is truncated. After a power cut of the whole cluster several
 * nodes have torn writes, and if they were refused, no leader could be elected.
 */
export const SEGMENT_TABLE: readonly Row<SegmentFacts, SegmentDecision>[] = [
  {
    when: { tail: "corrupt" },
    decision: { action: "refuse", as: "damaged", reason: "Synced records are corrupt" },
  },
  {
    when: { tail: "clean", isSealed: false, next: "none", vote: "known" },
    decision: { action: "keep" },
  },
  {
    when: { tail: "torn", isSealed: false, next: "none", vote: "known" },
    decision: { action: "truncate" },
  },
  // A node that forgot its vote could vote again in the same term.
  {
    when: { tail: "clean", isSealed: false, next: "none", vote: "unknown" },
    decision: {
      action: "refuse",
      as: "lost",
      reason: "The last vote may have been in corrupt bytes",
    },
  },
  {
    when: { tail: "torn", isSealed: false, next: "none", vote: "unknown" },
    decision: {
      action: "refuse",
      as: "lost",
      reason: "The last vote may have been in corrupt bytes",
    },
  },
  // The next segment begins with term and vote, so those of this one are not needed.
  {
    when: { tail: "clean", isSealed: true, next: "continues" },
    decision: { action: "keep" },
  },
  // Crash between creating the next segment and the seal. No entry is missing, because the next
  // segment starts here.
  {
    when: { tail: "clean", isSealed: false, next: "continues" },
    decision: { action: "seal" },
  },
  {
    when: { tail: "torn", isSealed: false, next: "continues" },
    decision: { action: "seal" },
  },
  // Crash during a start, after the last batch was copied to the next segment (rewrite_tail.ts).
  {
    when: { tail: "clean", isSealed: false, next: "repeats" },
    decision: { action: "drop_last_batch" },
  },
  {
    when: { tail: "torn", isSealed: false, next: "repeats" },
    decision: { action: "drop_last_batch" },
  },
  {
    when: { tail: "clean", isSealed: true, next: "repeats" },
    decision: {
      action: "refuse",
      as: "lost",
      reason: "The next segment does not start at its end",
    },
  },
  {
    when: { tail: "clean", isSealed: true, next: "none" },
    decision: { action: "refuse", as: "lost", reason: "The segment after it is missing" },
  },
  {
    when: { tail: "clean", next: "disconnected" },
    decision: {
      action: "refuse",
      as: "lost",
      reason: "The next segment does not start at its end",
    },
  },
  {
    when: { tail: "torn", isSealed: false, next: "disconnected" },
    decision: {
      action: "refuse",
      as: "lost",
      reason: "Its end is corrupt, and a later segment exists",
    },
  },
  {
    when: { tail: "torn", isSealed: true },
    decision: {
      action: "refuse",
      as: "damaged",
      reason: "Unexpected data after the end of the segment",
    },
  },
];

/** Facts about a snapshot. */
export interface SnapshotFacts {
  /**
   * `sound`: its digest matches. `damaged`: only its header is readable. `unreadable`: its header
   * is not. `unloadable`: its digest matches, and the state machine refuses it.
   */
  readonly content: "sound" | "damaged" | "unreadable" | "unloadable";
  /**
   * `within`: the log holds its last entry or begins right after it. `below`: the log begins later.
   * `outside`: the log ends earlier or holds another entry there.
   */
  readonly place: "within" | "below" | "outside";
  /** Whether the log held its last entry when it was saved. */
  readonly logReached: boolean;
}

/**
 * `use` takes the snapshot. `replace` takes it instead of the log. `skip` renames it and tries an
 * older one. `pass` leaves it and tries an older one. If none is used and the log does not begin at
 * its first entry, the node keeps log and vote, and waits for a snapshot from the leader.
 */
export type SnapshotDecision =
  | { readonly action: "use" | "replace" | "skip" | "pass" }
  | Refusal;

const LOST_ENTRIES = "The log has lost entries that this snapshot covers";

/** Decisions about snapshots, newest first, until one is used. */
export const SNAPSHOT_TABLE: readonly Row<SnapshotFacts, SnapshotDecision>[] = [
  {
    when: { content: "unreadable" },
    decision: { action: "skip" },
  },
  {
    when: { content: "sound", place: "within" },
    decision: { action: "use" },
  },
  // Received from a leader, or written before this node's own log was synced.
  {
    when: { content: "sound", place: "outside", logReached: false },
    decision: { action: "replace" },
  },
  {
    when: { content: "sound", place: "outside", logReached: true },
    decision: { action: "refuse", as: "lost", reason: LOST_ENTRIES },
  },
  // Entries between the snapshot and the log are missing.
  {
    when: { content: "sound", place: "below" },
    decision: { action: "pass" },
  },
  {
    when: { content: "damaged", place: "within" },
    decision: { action: "skip" },
  },
  {
    when: { content: "damaged", place: "below" },
    decision: { action: "skip" },
  },
  {
    when: { content: "damaged", place: "outside", logReached: false },
    decision: { action: "skip" },
  },
  {
    when: { content: "damaged", place: "outside", logReached: true },
    decision: { action: "refuse", as: "lost", reason: LOST_ENTRIES },
  },
  // The file is as it was written, and a later release may read it.
  {
    when: { content: "unloadable", place: "within" },
    decision: { action: "pass" },
  },
  {
    when: { content: "unloadable", place: "below" },
    decision: { action: "pass" },
  },
  {
    when: { content: "unloadable", place: "outside", logReached: false },
    decision: { action: "pass" },
  },
  {
    when: { content: "unloadable", place: "outside", logReached: true },
    decision: { action: "refuse", as: "lost", reason: LOST_ENTRIES },
  },
];

/** Returns the decision of the one row that applies. */
export function decide<Facts extends object, Decision>(
  table: readonly Row<Facts, Decision>[],
  facts: Facts,
): Decision {
  const rows = table.filter((row) => agrees(row.when, facts));
  invariant(rows.length === 1, "exactly one row decides", () => facts);
  return rows[0]!.decision;
}

function agrees<Facts extends object>(when: Partial<Facts>, facts: Facts): boolean {
  for (const name in when) {
    if (when[name] !== facts[name]) return false;
  }
  return true;
}
