// The index by which callers name a configuration, on nodes that have it from a snapshot.

import { assertEquals } from "@std/assert";
import { decodeConfiguration, encodeConfiguration } from "@raftkv/core/codec";
import type { LogIndex, NodeId, SnapshotMeta } from "@raftkv/core/raft";
import { type HarnessOptions, RaftHarness } from "../../support/harness/raft_harness.ts";
import { accepted, chunk, members, snapshot } from "../../support/harness/raft_messages.ts";

const INDEXED: SnapshotMeta = {
  ...snapshot([8, 1]),
  configuration: { ...members(3), index: 3 as LogIndex },
};

function acknowledge(harness: RaftHarness): RaftHarness {
  return harness.receive("n2", accepted(harness.node.term, harness.node.lastIndex)).sync();
}

function leader(options: HarnessOptions): RaftHarness {
  return acknowledge(new RaftHarness({ term: 1, ...options }).becomeLeader().sync());
}

function indexesOf({ node }: RaftHarness): (number | undefined)[] {
  return [node.configurationIndex, node.configuration.index];
}

function addLearner(harness: RaftHarness, expectedIndex: number): string {
  const add = [{ id: "n4" as NodeId, url: "sim://n4", votes: false, replaces: null }];
  const change = { add, remove: [], promote: [], move: [] };
  const result = harness.node.changeMembership(change, expectedIndex);
  acknowledge(harness.drain().sync());
  return result.kind === "refused" ? result.reason : result.kind;
}

// [M-12]
Deno.test("a configuration keeps its index through a restart and a received snapshot", () => {
  const { configuration } = INDEXED;
  assertEquals(decodeConfiguration(encodeConfiguration(configuration)), configuration);
  assertEquals(indexesOf(new RaftHarness({ term: 1, snapshot: INDEXED })), [3, 3]);
  const follower = new RaftHarness({ term: 1 }).receive("n2", chunk(1, { meta: INDEXED }));
  follower.node.onChunkStaged("n2" as NodeId, { meta: INDEXED, nextOffsetBytes: 4 });
  follower.drain().node.onInstalled({ meta: INDEXED, ok: true });
  assertEquals(indexesOf(follower), [3, 3]);
});

// [M-12]
Deno.test("a leader stores the index in the configuration only once all members support that field", () => {
  let isRead = false;
  const harness = leader({ snapshot: snapshot([8, 1]), indexesConfigurations: () => isRead });
  assertEquals(addLearner(harness, 8), "appended");
  assertEquals(indexesOf(harness), [10, undefined]);
  isRead = true;
  acknowledge(harness.drain().sync());
  assertEquals([...indexesOf(harness), harness.node.lastIndex], [11, 11, 11]);
});

// [M-12]
Deno.test("a new configuration gets its own index, even if the leader has not yet applied the cluster version for it", () => {
  const harness = leader({ snapshot: INDEXED });
  assertEquals(addLearner(harness, 8), "configuration_changed");
  assertEquals(addLearner(harness, 3), "appended");
  assertEquals(indexesOf(harness), [10, 10]);
});
