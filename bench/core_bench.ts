// The protocol alone: a leader of three that proposes, syncs, receives responses and commits, and a
// follower that receives what a leader sends. No disk, no network, no state machine.
//
// Run it with `deno bench bench/core_bench.ts`.

import type { AppendRequest, LogIndex } from "@raftkv/core/raft";
import { RaftHarness } from "../tools/harness/raft_harness.ts";
import { accepted, append, snapshot } from "../tools/harness/raft_messages.ts";

const payload = new Uint8Array(280);

/** Entries after which a snapshot truncates the log, as in a store. */
const ENTRIES_PER_SNAPSHOT = 100_000;

/** Clears what the harness has recorded, and compacts the log when it is due. */
function tidyUp({ node, sent, committed }: RaftHarness): void {
  sent.length = 0;
  committed.length = 0;
  const { commitIndex } = node;
  if (commitIndex - node.snapshotIndex < ENTRIES_PER_SNAPSHOT) return;
  node.onSnapshotSaved(snapshot([commitIndex, node.term]));
  node.compact(commitIndex, 0);
}

/** Makes a leader commit `count` commands as one batch. */
function commit(harness: RaftHarness, count: number): void {
  const { node } = harness;
  for (let at = 0; at < count; at++) node.propose(payload);
  harness.drain().sync();
  const answer = accepted(node.term, node.lastIndex);
  harness.receive("n2", answer).receive("n3", answer);
  if (node.commitIndex !== node.lastIndex) throw new Error("Cannot use a round without a commit");
  tidyUp(harness);
}

/** Makes a follower store `count` entries as one batch, synced and committed. */
function take(harness: RaftHarness, request: AppendRequest): void {
  const { node } = harness;
  const { lastIndex } = node;
  const entries = request.entries.map((entry, at) => ({
    ...entry,
    index: lastIndex + 1 + at as LogIndex,
  }));
  const previous = { index: lastIndex, term: request.term };
  harness.receive("n2", { ...request, previous, entries, leaderCommit: lastIndex }).sync();
  if (node.lastIndex === lastIndex) throw new Error("Cannot use a round without entries");
  tidyUp(harness);
}

for (const count of [1, 64, 512]) {
  const leader = new RaftHarness().becomeLeader().sync();
  const terms = Array.from({ length: count }, () => 1);
  const follower = new RaftHarness({ term: 1, log: [1] });
  const request = append(1, { previous: [1, 1], entries: terms });
  Deno.bench(`leader: propose, sync and commit a batch of ${count}`, () => {
    commit(leader, count);
  });
  Deno.bench(`follower: take and sync a batch of ${count}`, () => {
    take(follower, request);
  });
}
