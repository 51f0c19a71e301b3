// Bugs in what becomes of a node whose disk fails or fills up.

import type { Exempt, Mutant } from "../mutant.ts";

const CRASHES: Mutant["killer"] = {
  harness: "test",
  file: "storage/crash_states_test.ts",
  name: "the store recovers correctly from every explored post-crash disk state",
};

/** All of them. */
export const FAILING_DISKS: readonly Mutant[] = [
  {
    row: "own 1",
    bug: "a segment is cut when the directory is opened, and sealed before the cut is synced",
    file: "storage/recovery/repair.ts",
    anchor: '    await file.syncData();\n    if (action === "keep"',
    replacement: '    if (action === "keep"',
    killer: CRASHES,
  },
  {
    row: "own 2",
    bug: "batches found after kill -9 are promised although they were never synced",
    file: "storage/recovery/repair.ts",
    anchor: "    return await rewriteTail(",
    replacement: `    const file = await directory.open(name, "write");
    const { salt: x, startBytes: y, end: z, header: h } = scan;
    const old = { ...h, name, file, salt: x, startBytes: y, end: z };
    if (name !== "") return { active: old, isSplit: false };
    return await rewriteTail(`,
    killer: CRASHES,
  },
  {
    row: "own 3",
    bug: "what can be read after a failed sync is synced again, in place, and relied on",
    file: "storage/recovery/repair.ts",
    anchor: "    return await rewriteTail(",
    replacement: `    const file = await directory.open(name, "write");
    await file.truncate(scan.end.offsetBytes);
    await file.syncData();
    const { salt: x, startBytes: y, end: z, header: h } = scan;
    const old = { ...h, name, file, salt: x, startBytes: y, end: z };
    if (name !== "") return { active: old, isSplit: false };
    return await rewriteTail(`,
    killer: {
      harness: "test",
      file: "storage/rewrite_tail_test.ts",
      name: "a restart makes a batch whose fsync failed durable, so later",
    },
  },
  {
    row: "own 4",
    bug: "a full quota ends the node",
    file: "storage/vfs/deno_vfs.ts",
    anchor: "linux: [28, 122, 27],",
    replacement: "linux: [28],",
    killer: {
      harness: "test",
      file: "storage/out_of_space_test.ts",
      name: "isOutOfSpace accepts ENOSPC, EDQUOT and EFBIG errors and rejects others",
    },
  },
  {
    row: "own 5",
    bug: "on a full disk the next snapshot waits for log that nobody may write",
    file: "core/replica/snapshots/snapshot_policy.ts",
    anchor: "isNeeded || this.#freesSpace(monotonicMs)",
    replacement: "isNeeded",
    killer: {
      harness: "test",
      file: "sim/disk_in_proportion_test.ts",
      name: "a disk filled with live data accepts deletes, and then new",
    },
  },
  {
    row: "own 250",
    bug: "a follower installs a snapshot that contradicts its committed entries",
    file: "core/raft/snapshot/snapshot_transfer.ts",
    anchor: 'compareHistories(committed, meta) !== "other"',
    replacement: 'compareHistories(committed, committed) !== "other"',
    killer: {
      harness: "test",
      file: "core/raft/log_history_test.ts",
      name: "a follower throws CommitForgottenError on a snapshot",
    },
  },
  {
    row: "own 251",
    bug: "a term that began twice at one index counts as one history",
    file: "core/identity/history.ts",
    anchor: " && earlierStart.timeMs === start.timeMs",
    replacement: "",
    killer: {
      harness: "test",
      file: "server/backups/history_test.ts",
      name: "a node started from an old copy of its data reports the rollback",
    },
  },
  {
    row: "own 252",
    bug: "a node forgets a lost history when it restarts",
    file: "server/backups/schedule.ts",
    anchor: "await this.#backups.updateMarks();",
    replacement: "",
    killer: {
      harness: "test",
      file: "server/backups/history_test.ts",
      name: "backups from before a rollback are kept as lost even after",
    },
  },
  {
    row: "own 254",
    bug: "a damaged backup satisfies the schedule",
    file: "server/backups/backup_set.ts",
    anchor: "for (const backup of this.intact.toReversed()) {",
    replacement: "for (const backup of this.intact.slice(0, 0)) {",
    killer: {
      harness: "test",
      file: "server/backups/history_test.ts",
      name: "a damaged backup is reported",
    },
  },
  {
    row: "own 6",
    bug: "a member whose disk was set back goes on, and waits for entries that nobody sends again",
    file: "core/raft/follower.ts",
    anchor: "if (to > last) throw new LogSetBackError({ to, last });",
    replacement: "if (to > last) return;",
    killer: {
      harness: "test",
      file: "sim/copied_directory_test.ts",
      name: "under repeated disk rollbacks, affected members halt and are",
      why: "these runs have no other fault, and find it within five seeds instead of 203",
    },
  },
  {
    row: "own 7",
    bug: "a member gives up committed entries that the others lost with a disk that was set back",
    file: "core/raft/follower.ts",
    anchor: "  checkAgreesWithCommitted(state, from, request);\n",
    replacement: "",
    killer: {
      harness: "test",
      file: "core/raft/follower_test.ts",
      name: "a follower stops with CommitForgottenError if the leader's",
      why: "no simulated run loses what was acknowledged",
    },
  },
  {
    row: "own 8",
    bug: "a copy of a member runs beside it for ever, and both count as one voter",
    file: "transport/duplicate_process_detector.ts",
    anchor: '    if (run === this.#barred) return "runs_twice";\n',
    replacement: "",
    killer: { harness: "sim", seeds: 30, rules: ["I36"] },
  },
  {
    row: "own 9",
    bug: "a leader repeats at once, and without end, what a member that was set back refuses",
    file: "core/raft/leader.ts",
    anchor: "  if (!response.isDamaged && response.rejectedIndex <= progress.matchIndex) return;\n",
    replacement: "",
    killer: {
      harness: "test",
      file: "core/raft/leader_test.ts",
      name: "a leader does not immediately resend to a follower that rejects",
      why: "the simulator's clock would hardly go on",
    },
  },
  {
    row: "own 20",
    bug: "an emptied node does not stop when a member with data answers",
    file: "core/identity/stop_decision.ts",
    anchor: "  if (isFromMember && provesLoss(",
    replacement: "  if (false && provesLoss(",
    killer: {
      harness: "test",
      file: "core/replica/second_store_guard_test.ts",
      name: "an empty node is fenced, and gets no more messages",
    },
  },
  {
    row: "own 21",
    bug: "a second store serves on when a member with data returns",
    file: "core/identity/stop_decision.ts",
    anchor: "if (!isOnPurpose && provesLoss",
    replacement: "if (isOnPurpose && provesLoss",
    killer: {
      harness: "test",
      file: "core/replica/second_store_guard_test.ts",
      name: "peers with conflicting incarnation ids never connect, and only",
    },
  },
  {
    row: "own 120",
    bug: "healing nodes found a second store while the member with the data is silent",
    file: "core/identity/stop_decision.ts",
    anchor: "if (answer === null) unknown ??= member;",
    replacement: "if (answer === null) continue;",
    killer: {
      harness: "test",
      file: "core/replica/healing_test.ts",
      name: "a node with an empty disk bootstraps a cluster only if no",
    },
  },
  {
    row: "own 121",
    bug: "an empty node replaces a member that still answers",
    file: "core/raft/membership/membership_change.ts",
    anchor: "if (healingReplacesLiveMember(state, role, change))",
    replacement: "if (change.add.length < 0 && healingReplacesLiveMember(state, role, change))",
    killer: {
      harness: "test",
      file: "core/raft/membership_change_test.ts",
      name: "a replacement node may replace an unresponsive member but not",
    },
  },
  {
    row: "own 122",
    bug: "the learner of an interrupted healing blocks the next one",
    file: "core/replica/members/healing.ts",
    anchor: "former.filter((id) => learners.includes(id))",
    replacement: "former.filter((id) => learners.includes(id) && voters.includes(id))",
    killer: {
      harness: "test",
      file: "core/replica/healing_test.ts",
      name: "healingChange gives a wiped node's new identity its old role",
    },
  },
];

/** Rows without a mutant. */
export const FAILING_DISKS_EXCUSED: readonly Exempt[] = [];
