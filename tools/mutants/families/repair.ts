// Bugs in what is done about damage: naming what is lost, having it again, and promising nothing
// meanwhile. The rows are those of the storage bugs that began this way.

import type { Exempt, Mutant } from "../mutant.ts";

/** All of them. */
export const REPAIR: readonly Mutant[] = [
  {
    row: "S7 a",
    bug: "a vote that may be damaged counts as the one before it",
    file: "storage/wal/segment_scan.ts",
    anchor: "if (heldVote && !",
    replacement: "if (heldVote && heldVote !== true && !",
    killer: {
      harness: "test",
      file: "storage/segment_scan_test.ts",
      name: "scanSegment returns no hard state, rather than an older one",
    },
  },
  {
    row: "S7 b",
    bug: "lost entries get the term before them, though it changes among them",
    file: "storage/wal/corrupt_range.ts",
    anchor: "if (isAppendOnly && (isOneTerm || count === 1)) {",
    replacement: "if (isAppendOnly) {",
    killer: {
      harness: "test",
      file: "storage/corrupt_range_test.ts",
      name: "deduceEntriesLostInGap returns null when the term changes somewhere",
    },
  },
  {
    row: "S7 c",
    bug: "a gap is taken to lead on though a new leader may have replaced entries in it",
    file: "storage/wal/corrupt_range.ts",
    anchor: "(isContiguous || isOneTerm || gap.entryFrames === count)",
    replacement: "true",
    killer: {
      harness: "test",
      file: "storage/corrupt_range_test.ts",
      name: "deduceEntriesLostInGap identifies one corrupt entry at a term change",
    },
  },
  {
    row: "S7 d",
    bug: "a repaired entry is not found again at the next start",
    file: "storage/recovery/recovery_plan.ts",
    anchor: "log.repair(name, scan.repairs);",
    replacement: "void scan.repairs;",
    killer: {
      harness: "test",
      file: "storage/corruption_test.ts",
      name: "a corrupt entry in the last segment is reported as lost",
    },
  },
  {
    row: "S7 e",
    bug: "a repair takes the place of an entry that has replaced the damaged one",
    file: "storage/recovery/recovered_log.ts",
    anchor: " || this.termAt(entry.index) !== entry.term",
    replacement: "",
    also: [{
      file: "storage/wal/read_entries.ts",
      anchor: " || entry.term !== terms.termAt(entry.index)",
      replacement: "",
    }],
    killer: {
      harness: "test",
      file: "storage/corruption_test.ts",
      name: "an entry that is overwritten after its repair stays overwritten",
    },
  },
  {
    row: "S7 f",
    bug: "a repair is written as an entry, so that all behind it is cut off",
    file: "storage/wal/record.ts",
    anchor: "addEntry(frames, { type: FRAME_TYPES.repair, entry, previousTerm });",
    replacement: "addEntry(frames, { type: FRAME_TYPES.entry, entry, previousTerm });",
    killer: {
      harness: "test",
      file: "storage/corruption_sweep_test.ts",
      name: "a flipped bit, anywhere",
    },
  },
  {
    row: "S7 g",
    bug: "a node with a damaged entry campaigns",
    file: "core/raft/election.ts",
    anchor: "lastIntactIndexOf(state) === state.log.lastIndex &&",
    replacement: "",
    killer: {
      harness: "test",
      file: "core/raft/repair_test.ts",
      name: "a node with a corrupt entry",
    },
  },
  {
    row: "S7 h",
    bug: "an append behind a damaged entry is acknowledged",
    file: "core/raft/follower.ts",
    anchor: "previous.index > intactIndex || ",
    replacement: "",
    killer: { harness: "sim", seeds: 100, rules: ["I19"] },
  },
  {
    row: "S7 i",
    bug: "an entry that was had again counts as durable before it is",
    file: "core/raft/durability.ts",
    anchor: "return first === undefined ? this.#written : indexMin",
    replacement: "return first === undefined || true ? this.#written : indexMin",
    killer: { harness: "sim", seeds: 100, rules: ["I19"] },
  },
  {
    row: "S7 j",
    bug: "what another history has at the place of a damaged entry is taken for it",
    file: "core/raft/log/log.ts",
    anchor: "|| this.termAt(entry.index) !== entry.term) return false;",
    replacement: ") return false;",
    killer: {
      harness: "test",
      file: "core/raft/repair_test.ts",
      name: "a corrupt entry is restored from a peer's entry with the same",
    },
  },
  {
    row: "S7 k",
    bug: "a configuration that was had again is not in force",
    file: "core/raft/log/repair.ts",
    anchor: 'if (entry.kind !== "configuration") continue;',
    replacement: "continue;",
    killer: { harness: "test", file: "core/raft/repair_test.ts", name: "a corrupt configuration" },
  },
  {
    row: "S7 l",
    bug: "a node that lost its state does not say that the offered snapshot ends before its log",
    file: "core/raft/snapshot/snapshot_transfer.ts",
    anchor:
      "sendSnapshotResponse(state, from, {\n      last: state.log.base,\n      nextOffsetBytes: 0,\n      installed: false,\n    });",
    replacement: "",
    killer: {
      harness: "test",
      file: "sim/repair_test.ts",
      name: "a node that lost its snapshots recovers from an idle leader",
      why: "of seeds 1 to 20,000 one finds it, 16306",
    },
  },
  {
    row: "S7 m",
    bug: "a snapshot that was made for a node without its state is not given to it",
    file: "core/raft/snapshot/snapshot_demand.ts",
    anchor: "if (isWaitingForSnapshot(progress)) {",
    replacement: "if (false) {",
    killer: {
      harness: "test",
      file: "core/raft/snapshot_demand_test.ts",
      name: "a leader asks for a snapshot that reaches a damaged follower's",
    },
  },
  {
    row: "S7 n",
    bug: "a snapshot for which there was no room is tried again at once",
    file: "core/raft/snapshot/snapshot_demand.ts",
    anchor: "nowMs >= role.snapshotNotBeforeMs;",
    replacement: "true;",
    killer: {
      harness: "test",
      file: "core/raft/snapshot_demand_test.ts",
      name: "after a failed snapshot, a leader waits 16 election timeouts",
    },
  },
  {
    row: "S8",
    bug: "a leader believes an acknowledgement of what has been damaged since",
    file: "core/raft/leader.ts",
    anchor: "if (response.isDamaged) progress.regressMatchIndex(response.hint.index);",
    replacement: "",
    killer: {
      harness: "test",
      file: "core/raft/repair_test.ts",
      name: "a leader resends from a damaged follower's last intact entry",
    },
  },
  {
    row: "S9",
    bug:
      "a node without its state takes a snapshot older than its log, and forgets what it promised",
    file: "core/raft/snapshot/snapshot_transfer.ts",
    anchor: "if (meta.last.index < state.log.base.index) {",
    replacement: "if (false) {",
    killer: {
      harness: "test",
      file: "core/raft/repair_test.ts",
      name: "a node that lost its snapshot installs a snapshot only if it",
    },
  },
  {
    row: "S9 b",
    bug: "a node without its state applies the log behind it",
    file: "core/raft/state.ts",
    anchor: "return isStateLost ? INDEX_ZERO : log.intactIndex;",
    replacement: "return log.intactIndex;",
    killer: {
      harness: "test",
      file: "core/raft/repair_test.ts",
      name: "a node that lost its snapshot rejects every append as damaged",
    },
  },
  {
    row: "S9 c",
    bug:
      "a snapshot of a later term leaves its receiver in the earlier one, whose leader counts it",
    file: "core/raft/snapshot/snapshot_transfer.ts",
    anchor: "  if (meta.last.term > state.term) becomeFollower(state, meta.last.term, null);\n",
    replacement: "",
    killer: {
      harness: "test",
      file: "core/replica/repairs_test.ts",
      name: "a node persists a repair snapshot's later term before installing",
    },
  },
  {
    row: "own 7",
    bug: "a repair asks for every lost entry but the last",
    file: "core/raft/log/repair.ts",
    anchor: "return log.corrupt.slice(0, ENTRIES_PER_REPAIR_REQUEST_MAX);",
    replacement: "return log.corrupt.slice(0, Math.max(1, log.corrupt.length - 1));",
    killer: {
      harness: "test",
      file: "core/raft/repair_test.ts",
      name: "for any set of corrupt entries, a node requests exactly those",
    },
  },
];

/** Rows without a mutant. */
export const REPAIR_EXCUSED: readonly Exempt[] = [];
