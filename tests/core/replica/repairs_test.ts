import { assertEquals } from "@std/assert";
import type {
  EntriesRequest,
  LogIndex,
  NodeId,
  SnapshotChunk,
  SnapshotMeta,
  StoredEntry,
  Term,
} from "@raftkv/core/raft";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";
import { append, entries, position, snapshot } from "../../support/harness/raft_messages.ts";

const n2 = "n2" as NodeId;
const n3 = "n3" as NodeId;

/** A node in term 3 that has applied 6 entries; its log holds what follows the fourth. */
function trimmed(): ReplicaHarness {
  const harness = new ReplicaHarness({ term: 3, snapshotLogBytesMin: 280 }).linked();
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3, 3, 3, 3, 3, 3], commit: 6 }));
  harness.step({ kind: "snapshot_saved", meta: snapshot([4, 3]) });
  harness.step({ kind: "snapshot_saved", meta: snapshot([5, 3]) });
  harness.tasks = [];
  harness.sent = [];
  return harness;
}

/** A node in term 3 of whose five entries the second is lost. */
function damaged(): ReplicaHarness {
  const stored = entries(0, [3, 3, 3, 3, 3]).map((entry): StoredEntry =>
    entry.index === 2 ? { kind: "lost", index: entry.index, term: entry.term } : entry
  );
  return new ReplicaHarness({ term: 3, stored }).linked();
}

/** The requests for entries since the last call, with their receivers. */
function questions(harness: ReplicaHarness): string[] {
  const asked = harness.sent.flatMap(({ to, message }) => {
    if (message.type !== "entries_request") return [];
    const { snapshot } = message;
    return `${to} ${snapshot === null ? "-" : `${snapshot.index}+${snapshot.offsetBytes}`}`;
  });
  harness.sent = [];
  return asked;
}

function chunkOf(meta: SnapshotMeta, offsetBytes: number): SnapshotChunk {
  return { meta, offsetBytes, data: new Uint8Array(2) };
}

function lost(index: number, snapshot: EntriesRequest["snapshot"]): EntriesRequest {
  return { type: "entries_request", positions: [position([index, 3])], snapshot };
}

const FIRST = { index: 0 as LogIndex, offsetBytes: 0 };

// [X-3]
Deno.test("any node, leader or not, responds to a repair request for a compacted entry with a snapshot chunk", () => {
  const harness = trimmed();
  const reads = () => {
    const read = harness.tasks.map((task) =>
      task.kind === "read_chunk" ? task.offsetBytes : task.kind
    );
    harness.tasks = [];
    return read;
  };
  harness.receive("n3", lost(2, null));
  harness.receive("n3", lost(6, FIRST));
  assertEquals(reads(), [], "nobody asked for it, or an entry was enough");
  harness.receive("n3", lost(2, FIRST)).receive("n3", lost(2, FIRST));
  assertEquals(reads(), [0], "once at a time");
  const index = 5 as LogIndex;
  harness.sent = [];
  harness.step({ kind: "chunk_read", to: n3, index, chunk: chunkOf(snapshot([5, 3]), 0) });
  assertEquals(harness.sent.map(({ to, message }) => [to, message.type]), [[
    n3,
    "snapshot_supply",
  ]]);
  for (
    const [at, offsetBytes, expected] of [[5, 2, 2], [5, 99, 0], [4, 2, 0]] as const
  ) {
    harness.receive("n3", lost(2, { index: at as LogIndex, offsetBytes }));
    assertEquals(reads(), [expected]);
    harness.step({ kind: "chunk_read", to: n3, index, chunk: null });
  }
});

// [X-3]
Deno.test("a damaged node requests a repair snapshot from one member at a time, moving on if that member is silent", () => {
  const harness = damaged();
  assertEquals(questions(harness), ["n2 0+0"], "the other link was not up yet");
  assertEquals(questions(harness.wait(300)), ["n2 -", "n3 0+0"]);
  const meta = snapshot([4, 3]);
  // Late, but nobody else has begun.
  harness.receive("n2", { type: "snapshot_supply", chunk: chunkOf(meta, 0) });
  harness.receive("n3", { type: "snapshot_supply", chunk: chunkOf(snapshot([3, 3]), 0) });
  assertEquals(harness.tasks.map((task) => task.kind === "stage_chunk" && task.from), [n2]);
  harness.step({ kind: "chunk_staged", from: n2, meta, nextOffsetBytes: 2 });
  assertEquals(questions(harness), ["n2 4+2"]);
  // What a network repeats is not kept twice.
  harness.receive("n2", { type: "snapshot_supply", chunk: chunkOf(meta, 0) });
  assertEquals(harness.tasks.length, 1);
  // It is patient with one that has begun, but not for ever.
  const asked = questions(harness.wait(20_000)).filter((each) => !each.endsWith("-"));
  assertEquals(asked.slice(0, 6), ["n2 4+2", "n2 4+2", "n2 4+2", "n2 4+2", "n3 0+0", "n2 0+0"]);
});

// [X-3]
Deno.test("installing a repair snapshot makes a damaged node intact, keeps later entries, and lets it campaign", () => {
  const harness = damaged();
  const meta = snapshot([4, 3]);
  harness.receive("n2", { type: "snapshot_supply", chunk: chunkOf(meta, 0) });
  harness.step({ kind: "chunk_staged", from: n2, meta, nextOffsetBytes: 4 });
  assertEquals(harness.tasks.map(({ kind }) => kind), ["stage_chunk", "install"]);
  harness.step({ kind: "installed", meta, ok: true });
  const { appliedIndex, lastIndex } = harness.replica.status();
  assertEquals([harness.replica.damage.isWhole, appliedIndex, lastIndex].map(Number), [1, 4, 5]);
  harness.wait(3_000);
  assertEquals(harness.replica.role, "pre_candidate");
});

// [X-3]
Deno.test("a node persists a repair snapshot's later term before installing it, then acknowledges no older leader", () => {
  const harness = damaged();
  harness.diskHangs = true;
  const meta = snapshot([7, 6]);
  harness.receive("n2", { type: "snapshot_supply", chunk: chunkOf(meta, 0) });
  harness.step({ kind: "chunk_staged", from: n2, meta, nextOffsetBytes: 4 });
  assertEquals(harness.tasks.map(({ kind }) => kind), ["stage_chunk"], "the term is not durable");
  harness.sync();
  assertEquals(harness.tasks.map(({ kind }) => kind), ["stage_chunk", "install"]);
  harness.diskHangs = false;
  harness.step({ kind: "installed", meta, ok: true });
  harness.sent = [];
  harness.receive("n3", append(3, { previous: [6, 3], entries: [3], commit: 6 }));
  assertEquals(harness.replica.term, 6 as Term);
  const kinds = harness.sent.filter(({ to }) => to === n3).map(({ message }) => message.type);
  assertEquals(kinds.includes("append_accepted"), false, kinds.join());
});

// [X-3] [X-5]
Deno.test("a node ignores a repair snapshot if it is too old, if nothing is corrupt, or while there is a leader", () => {
  const supply = (last: readonly [number, number]) => ({
    type: "snapshot_supply" as const,
    chunk: chunkOf(snapshot(last), 0),
  });
  const short = damaged().receive("n2", supply([1, 3]));
  assertEquals(short.tasks, [], "the lost entry lies behind it");
  const whole = new ReplicaHarness({ term: 3, log: [3, 3] }).linked();
  assertEquals(whole.receive("n2", supply([2, 3])).tasks, [], "nothing is lost");
  const stateless = new ReplicaHarness({ term: 3, base: position([5, 3]), log: [3] }).linked();
  assertEquals(questions(stateless), ["n2 0+0"]);
  assertEquals(stateless.receive("n2", supply([4, 3])).tasks, [], "its log begins later");
  assertEquals(stateless.receive("n2", supply([5, 3])).tasks.length, 1);
  const led = damaged().receive("n2", append(3, { previous: [5, 3], entries: [] }));
  assertEquals(led.receive("n2", supply([4, 3])).tasks, []);
  led.sent = [];
  assertEquals(questions(led.wait(300)), ["n2 -", "n3 -"]);
});

// [X-3] [L-2]
Deno.test("a damaged node also sends repair requests to connected peers that are not in its configuration", () => {
  const harness = damaged();
  harness.step({ kind: "peer_up", peer: "n4" as NodeId });
  harness.sent = [];
  const asked = questions(harness.wait(300)).map((question) => question.split(" ")[0]);
  assertEquals([...new Set(asked)], ["n2", "n3", "n4"]);
});

// [R-12]
Deno.test("a damaged node does not repeat its repair request while a large message is arriving", () => {
  const harness = damaged();
  questions(harness);
  for (let part = 0; part < 100; part++) {
    harness.wait(100).step({ kind: "part_arrived", peer: n2, direction: "inbound" });
  }
  assertEquals(questions(harness), []);
  assertEquals(questions(harness.wait(300)).length, 2);
});
