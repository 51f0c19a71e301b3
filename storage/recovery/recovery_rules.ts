// Decision tables for recovery. A start repairs what a crash explains. It refuses other corruption,
// unless peers or an older snapshot can make up for it, and then leaves the files as they are.

import { invariant } from "@raftkv/core";

/** What the scan found out about a segment: the input of `SEGMENT_DECISION_TABLE`. */
export interface SegmentFacts {
  /**
   * How the segment ends. `clean`: with a complete batch. `torn`: with an interrupted write.
   * `corrupt`: with invalid bytes that no crash explains.
   */
  readonly tail: "clean" | "torn" | "corrupt";
  /** Whether the segment ends with a seal record, which says that another segment follows. */
  readonly isSealed: boolean;
  /**
   * How the next segment relates to this one. `none`: there is no next segment. `continues`: it
   * starts at the end of this one. `repeats`: it starts with a copy of this one's last batch.
   * `disconnected`: it has the wrong sequence number or starts elsewhere.
   */
  readonly next: "none" | "continues" | "repeats" | "disconnected";
  /**
   * Whether the last term and vote could be read; `unknown` if they may have been in corrupt bytes.
   */
  readonly vote: "known" | "unknown";
}

/** The decision of recovery not to open the data directory. */
export interface Refusal {
  readonly action: "refuse";
  /**
   * Which error to throw. `damaged` (`CorruptLogError`): a segment has corruption that no crash
   * explains and peers cannot repair. `lost` (`LostLogError`): the end of the log or the last vote
   * may be missing.
   */
  readonly as: "damaged" | "lost";
  /** The reason, as a sentence. */
  readonly reason: string;
}

/**
 * What recovery does with a segment. `keep` leaves the segment as it is. `truncate` removes a torn
 * write at its end. `seal` does the same and adds the missing seal. `drop_last_batch` truncates the
 * batch that the next segment repeats, and seals. Corrupt entries before a later batch are
 * identified, and peers supply them.
 */
type SegmentDecision =
  | { readonly action: "keep" | "truncate" | "seal" | "drop_last_batch" }
  | Refusal;

/**
 * A row of a decision table. It applies if every field of `when` equals that of the observed facts.
 */
export interface DecisionTableRow<Facts, Decision> {
  /** The conditions of the row; a field that is left out matches any value. */
  readonly when: Partial<Facts>;
  readonly decision: Decision;
}

/**
 * The table that decides what recovery does with each segment. The rows follow from the order of a
 * rotation: the next segment is durable before the previous one is sealed, and receives batches
 * only after the seal is durable.
 *
 * A torn write at the end of the last segment is the one undecidable case: a synced last batch that
 * was corrupted afterwards looks the same. It is truncated. After a power cut of the whole cluster
 * several nodes have torn writes, and if they were refused, no leader could be elected.
 */
export const SEGMENT_DECISION_TABLE: readonly DecisionTableRow<SegmentFacts, SegmentDecision>[] = [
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

/** What recovery found out about a snapshot file: the input of `SNAPSHOT_DECISION_TABLE`. */
export interface SnapshotFacts {
  /**
   * State of the file. `sound`: its digest matches. `damaged`: its header is readable, but its
   * content is corrupt. `unreadable`: its header is corrupt. `unloadable`: its digest matches, but
   * the state machine rejects it.
   */
  readonly content: "sound" | "damaged" | "unreadable" | "unloadable";
  /**
   * Where the snapshot's last entry lies relative to the log. `within`: the log holds that entry or
   * begins right after it. `below`: the log begins later. `outside`: the log ends earlier, or holds
   * a different entry at that index.
   */
  readonly place: "within" | "below" | "outside";
  /** Whether the log held the snapshot's last entry when the snapshot was saved. */
  readonly logReached: boolean;
}

/**
 * What recovery does with a snapshot. `use` starts from it. `replace` starts from it and discards
 * the log. `skip` renames it as corrupt and tries an older one. `pass` leaves it in place and tries
 * an older one. If no snapshot is used and the log does not begin at index 1, the node keeps its
 * log and vote, and waits for a snapshot from the leader.
 */
type SnapshotDecision =
  | { readonly action: "use" | "replace" | "skip" | "pass" }
  | Refusal;

const LOG_LOST_COVERED_ENTRIES_REASON = "The log has lost entries that this snapshot covers";

/** The table that decides what recovery does with each snapshot, newest first, until one is used. */
export const SNAPSHOT_DECISION_TABLE: readonly DecisionTableRow<SnapshotFacts, SnapshotDecision>[] =
  [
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
      decision: { action: "refuse", as: "lost", reason: LOG_LOST_COVERED_ENTRIES_REASON },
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
      decision: { action: "refuse", as: "lost", reason: LOG_LOST_COVERED_ENTRIES_REASON },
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
      decision: { action: "refuse", as: "lost", reason: LOG_LOST_COVERED_ENTRIES_REASON },
    },
  ];

/** Looks up `facts` in a decision table, and returns the decision of the only row that matches. */
export function lookUpDecision<Facts extends object, Decision>(
  table: readonly DecisionTableRow<Facts, Decision>[],
  facts: Facts,
): Decision {
  const rows = table.filter((row) => matchesFacts(row.when, facts));
  invariant(rows.length === 1, "exactly one row decides", () => facts);
  return rows[0]!.decision;
}

function matchesFacts<Facts extends object>(when: Partial<Facts>, facts: Facts): boolean {
  for (const name in when) {
    if (when[name] !== facts[name]) return false;
  }
  return true;
}
