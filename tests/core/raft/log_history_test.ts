// Snapshots record recent terms, by which a follower recognizes another history.

import { assertEquals, assertThrows } from "@std/assert";
import { decodeMessage, encodeMessage } from "@raftkv/core/codec";
import { CommitForgottenError, type NodeId, type SnapshotMeta } from "@raftkv/core/raft";
import { RECORDED_TERMS_MAX } from "../../../core/raft/log/log_history.ts";
import { type HarnessOptions, RaftHarness } from "../../support/harness/raft_harness.ts";
import { append, chunk, heartbeat, snapshot } from "../../support/harness/raft_messages.ts";

const TERM = 1_000;

/** Returns a follower that has committed its whole log. */
function follower(options: HarnessOptions): RaftHarness {
  const harness = new RaftHarness({ term: TERM, ...options });
  return harness.receive("n2", heartbeat(TERM, { commit: harness.node.lastIndex })).quiet();
}

function snapshotOf(options: HarnessOptions): SnapshotMeta {
  const { node } = follower(options);
  const index = node.commitIndex;
  return { ...snapshot([index, node.termAt(index)!]), history: node.historyAt(index)! };
}

function startsIn({ history }: SnapshotMeta): number[][] {
  return history!.terms.map(({ index, term }) => [index, term]);
}

Deno.test("a snapshot's term history extends that of the previous snapshot, or starts anew if there is none", () => {
  const first = snapshotOf({ log: [1, 1, 1, 2, 4, 4] });
  const second = snapshotOf({ snapshot: first, log: [4, 7] });
  assertEquals(startsIn(second), [[1, 1], [4, 2], [5, 4], [8, 7]]);
  assertEquals(startsIn(snapshotOf({ snapshot: snapshot([6, 4]), log: [4, 7] })), [[8, 7]]);
});

Deno.test("a full term history drops its oldest term, keeps its start time, and round-trips through encodeMessage", () => {
  const log = Array.from({ length: RECORDED_TERMS_MAX + 1 }, (_, at) => at + 2);
  const first = { ...snapshot([1, 1]), history: { sinceMs: 77, terms: [] } };
  const meta = snapshotOf({ snapshot: first, log });
  assertEquals(startsIn(meta), log.slice(1).map((term) => [term, term]));
  assertEquals(meta.history?.sinceMs, 77);
  const request = chunk(TERM, { meta });
  assertEquals(decodeMessage(encodeMessage(request)), request);
});

Deno.test("a follower throws CommitForgottenError on a snapshot that contradicts its committed entries", () => {
  const own = { log: [1, 1, 1] };
  for (const options of [own, { snapshot: snapshotOf(own) }]) {
    for (const log of [[1, 2], [1, 1, 2], [1, 1, 2, 2]]) {
      const request = chunk(TERM, { meta: snapshotOf({ log }) });
      const harness = follower(options);
      assertThrows(() => harness.receive("n2", request), CommitForgottenError, "another history");
    }
  }
});

Deno.test("a follower throws CommitForgottenError if the leader's entries conflict with its compacted entries", () => {
  const receive = (entries: number[]) =>
    follower({ snapshot: snapshotOf({ log: [1, 2, 2, 3, 3] }) })
      .receive("n2", append(TERM, { previous: [0, 0], entries }));
  assertEquals(receive([1, 2, 2, 3]).take(), [`n2 <- append_accepted t${TERM} match=5`]);
  for (const entries of [[1, 1], [1, 2, 3], [1, 2, 2, 4]]) {
    assertThrows(() => receive(entries), CommitForgottenError);
  }
});

Deno.test("a repair snapshot that contradicts committed entries throws CommitForgottenError and is not installed", () => {
  const { node } = follower({ log: [1, 1, 1] });
  const meta = snapshotOf({ log: [1, 1, 2, 2] });
  const staged = { meta, nextOffsetBytes: meta.sizeBytes };
  assertThrows(() => node.onChunkStaged("n3" as NodeId, staged), CommitForgottenError);
  assertEquals(node.isInstalling, false);
});

Deno.test("a follower starts receiving a snapshot that has no term history or conflicts only with uncommitted entries", () => {
  const cases = [[snapshot([4, 2]), 3], [snapshotOf({ log: [1, 1, 2, 2] }), 2]] as const;
  for (const [meta, commit] of cases) {
    const harness = new RaftHarness({ term: TERM, log: [1, 1, 1] });
    harness.receive("n2", heartbeat(TERM, { commit }), chunk(TERM, { meta }));
    assertEquals(harness.tasks.map(({ kind }) => kind), ["stage_chunk"]);
  }
});
