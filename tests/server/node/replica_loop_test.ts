/**
 * The event loop of a node: the order of messages and writes, and failures of the disk.
 */

import { assert, assertEquals, assertRejects } from "@std/assert";
import { setImmediate } from "node:timers/promises";
import { pcg32, type Storage, StorageFullError, type Transport } from "@raftkv/core";
import { DecodeError, decodeMessage } from "@raftkv/core/codec";
import {
  configurationOf,
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  type LogIndex,
  type Message,
  type NodeId,
  type PersistBatch,
  POSITION_ZERO,
  type Term,
} from "@raftkv/core/raft";
import { Replica, type Reply, StateDivergedError } from "@raftkv/core/replica";
import { ReplicaLoop } from "../../../server/node/replica_loop.ts";
import { append, position } from "../../support/harness/raft_messages.ts";
import { hostWithClock } from "../../support/host.ts";
import { JournalMachine, line } from "../../support/core/journal_machine.ts";
import { WORK_BETWEEN_POLLS_MS } from "../../../server/scheduler.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { nowWithMonotonicTimestamp } from "../../../server/host/clock.ts";

const recovered = {
  hardState: { term: 0 as Term, votedFor: null },
  snapshot: null,
  base: POSITION_ZERO,
  entries: [],
};

/** A disk whose writes end when the test says so. */
class HeldDisk {
  readonly batches: PersistBatch[] = [];
  #ends: PromiseWithResolvers<void>[] = [];
  #waiting: { count: number; resolve: () => void } | null = null;

  append(batch: PersistBatch): Promise<void> {
    this.batches.push(batch);
    const end = Promise.withResolvers<void>();
    this.#ends.push(end);
    if (this.#waiting !== null && this.batches.length >= this.#waiting.count) {
      this.#waiting.resolve();
    }
    return end.promise;
  }

  /** Resolves once `count` writes have been asked for. */
  asked(count: number): Promise<void> {
    if (this.batches.length >= count) return Promise.resolve();
    return new Promise((resolve) => this.#waiting = { count, resolve });
  }

  finish(at: number): void {
    this.#ends[at]!.resolve();
  }

  fail(at: number, error: Error): void {
    this.#ends[at]!.reject(error);
  }
}

class Harness {
  readonly disk = new HeldDisk();
  readonly sent: Message[] = [];
  readonly replies: Reply<number>[] = [];
  readonly fatal: unknown[] = [];
  /** The index of each entry that was recorded as applied. */
  readonly recorded: number[] = [];
  readonly loop: ReplicaLoop<number>;
  /** Whether the snapshot that is being written is waited for; null if none is. */
  isUrgent: (() => boolean) | null = null;
  /** The slices of that snapshot. */
  slices: Iterable<Uint8Array> | AsyncIterable<Uint8Array> = [];
  /** Lets the store report that snapshot as durable. */
  endSnapshot = () => {};
  /** The argument of each compaction. */
  readonly compacted: number[] = [];
  /** Each compaction ends with this promise. */
  compaction = Promise.resolve();
  #onCycle = () => {};

  constructor(ids: readonly string[], machine = new JournalMachine(), host = systemHost) {
    const unused = () => Promise.reject(new Error("Not part of this test"));
    const store: Storage = {
      recovered,
      append: (batch) => this.disk.append(batch),
      recordApplied: ({ index }) => Promise.resolve(void this.recorded.push(index)),
      isShortOfRoom: false,
      savedBytes: 0,
      readEntries: unused,
      reclaimRoom: unused,
      compact: (through) => {
        this.compacted.push(through);
        return this.compaction;
      },
      saveSnapshot: (point, slices, isUrgent = () => false) => {
        this.slices = slices;
        this.isUrgent = isUrgent;
        return new Promise((resolve) => {
          this.endSnapshot = () => resolve({ ...point, sizeBytes: 0, digest: "0".repeat(64) });
        });
      },
      readSnapshot: unused,
      stageSnapshot: unused,
      installSnapshot: unused,
      close: unused,
    };
    const transport: Transport = {
      setPeers: () => {},
      send: (_to, bytes) => {
        this.sent.push(decodeMessage(bytes) as Message);
        return true;
      },
      isUp: () => true,
      close: () => Promise.resolve(),
    };
    const replica = new Replica<number>({
      id: "n1" as NodeId,
      initialConfiguration: configurationOf(
        ids.map((id) => ({ id: id as NodeId, url: `http://${id}` })),
      ),
      recovered,
      lastApplied: position([1, 1]),
      timing: DEFAULT_TIMING,
      windows: DEFAULT_FLOW_CONTROL,
      random: pcg32(1),
      now: nowWithMonotonicTimestamp(host.clock),
      machine,
      snapshotLogBytesMin: 1 << 20,
      logMemoryBytes: 1 << 20,
    });
    this.loop = new ReplicaLoop({
      replica,
      store,
      transport,
      host,
      abandonsSnapshots: true,
      onReply: (reply) => this.replies.push(reply),
      onCycle: () => this.#onCycle(),
      onFatal: (error) => {
        this.fatal.push(error);
        this.#onCycle();
      },
    });
  }

  /** Resolves after the turn, or the end of the node, in which `condition` became true. */
  until(condition: () => boolean): Promise<void> {
    if (condition()) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onCycle = () => {
        if (condition()) resolve();
      };
    });
  }

  propose(requestId: number, text: string): void {
    const deadlineMs = performance.now() + 60_000;
    this.loop.push({ kind: "propose", requestId, payload: line(text), deadlineMs });
  }
}

const voteRequest = (term: number) => ({
  kind: "message" as const,
  from: "n2" as NodeId,
  message: {
    type: "vote_request" as const,
    term: term as Term,
    last: POSITION_ZERO,
    transfer: true,
  },
});

Deno.test("a node sends its vote only after the vote is durable", async () => {
  const harness = new Harness(["n1", "n2", "n3"]);
  harness.loop.push(voteRequest(3));
  await harness.disk.asked(1);
  assertEquals(harness.sent, []);
  assertEquals(harness.disk.batches[0]!.hardState, { term: 3 as Term, votedFor: "n2" as NodeId });
  harness.disk.finish(0);
  await harness.until(() => harness.sent.length === 1);
  assertEquals(harness.sent[0], { type: "vote_response", term: 3 as Term, granted: true });
  await harness.loop.stop();
});

Deno.test("proposals that arrive during a disk sync are written as one batch", async () => {
  const harness = new Harness(["n1"]);
  harness.loop.push({ kind: "tick" });
  await harness.disk.asked(1);
  // Its vote for itself; then it leads, and writes its first entry.
  harness.disk.finish(0);
  await harness.disk.asked(2);
  for (let requestId = 1; requestId <= 50; requestId++) harness.propose(requestId, "x");
  await harness.until(() => true);
  harness.disk.finish(1);
  await harness.disk.asked(3);
  const commands = harness.disk.batches.map(({ entries }) =>
    entries.filter(({ kind }) => kind === "command").length
  );
  assertEquals(commands, [0, 0, 50]);
  assertEquals(harness.replies, []);
  harness.disk.finish(2);
  await harness.until(() => harness.replies.length === 50);
  assert(harness.replies.every((reply) => reply.kind === "applied"));
  await harness.loop.stop();
});

Deno.test("entries that are slow to apply are each applied in a separate event loop turn", async () => {
  const machine = new JournalMachine();
  const apply = machine.apply.bind(machine);
  machine.apply = (entry) => {
    for (const endMs = performance.now() + WORK_BETWEEN_POLLS_MS; performance.now() <= endMs;);
    return apply(entry);
  };
  const harness = new Harness(["n1"], machine);
  harness.loop.push({ kind: "tick" });
  await harness.disk.asked(1);
  harness.disk.finish(0);
  await harness.disk.asked(2);
  for (const requestId of [1, 2, 3]) harness.propose(requestId, "x");
  harness.disk.finish(1);
  await harness.disk.asked(3);
  harness.disk.finish(2);
  const counts = new Set<number>();
  await harness.until(() => counts.add(harness.replies.length).has(3));
  await harness.loop.stop();
  assertEquals([...counts], [0, 1, 2, 3]);
});

Deno.test("a failed disk write is fatal, and no message that depends on the write is sent", async () => {
  const harness = new Harness(["n1", "n2", "n3"]);
  harness.loop.push(voteRequest(3));
  await harness.disk.asked(1);
  harness.disk.fail(0, new Error("EIO"));
  await harness.until(() => harness.fatal.length + harness.sent.length > 0);
  harness.loop.push(voteRequest(4));
  await harness.loop.stop();
  assertEquals(harness.sent, []);
  assertEquals(harness.fatal.map(String), ["Error: EIO"]);
});

Deno.test("a write to a full disk is retried, and the node acknowledges nothing meanwhile", async () => {
  const harness = new Harness(["n1", "n2", "n3"]);
  harness.loop.push(voteRequest(3));
  await harness.disk.asked(1);
  harness.disk.fail(0, new StorageFullError("No room"));
  await harness.disk.asked(2);
  assertEquals(harness.sent, []);
  assertEquals(harness.disk.batches[1], harness.disk.batches[0]);
  harness.disk.finish(1);
  await harness.until(() => harness.sent.length === 1);
  assertEquals(harness.fatal, []);
  await harness.loop.stop();
});

Deno.test("a node whose state hash differs from all peers sends them its hash and fails with StateDivergedError", async () => {
  const harness = new Harness(["n1", "n2", "n3"]);
  for (const peer of ["n2", "n3"] as NodeId[]) harness.loop.push({ kind: "peer_up", peer });
  for (const from of ["n2", "n3"] as NodeId[]) {
    const message = {
      type: "state_hash",
      index: 0 as LogIndex,
      hash: "another",
      asks: false,
    } as const;
    harness.loop.push({ kind: "message", from, message });
  }
  await harness.until(() => harness.fatal.length > 0);
  await harness.loop.stop();
  assert(harness.fatal[0] instanceof StateDivergedError);
  assertEquals(harness.sent.map(({ type }) => type), ["state_hash", "state_hash"]);
});

Deno.test("a snapshot in progress is marked urgent while the disk is full", async () => {
  const harness = new Harness(["n1", "n2", "n3"]);
  const { loop } = harness;
  loop.push({ kind: "take_snapshot", requestId: 1, deadlineMs: performance.now() + 60_000 });
  await harness.until(() => harness.isUrgent !== null);
  assertEquals(harness.isUrgent?.(), false);
  for (const isShort of [true, false]) {
    let turns = 0;
    loop.push({ kind: "disk_room", isShort });
    await harness.until(() => turns++ > 0);
    assertEquals(harness.isUrgent?.(), isShort);
  }
  void loop.stop();
});

Deno.test("a snapshot in progress is marked urgent once the log has outgrown it", async () => {
  const machine = new JournalMachine();
  const harness = new Harness(["n1", "n2", "n3"], machine);
  const { loop } = harness;
  loop.push({ kind: "take_snapshot", requestId: 1, deadlineMs: performance.now() + 60_000 });
  await harness.until(() => harness.isUrgent !== null);
  for (const [index, isUrgent] of [[1, false], [2, true]] as const) {
    const message = append(1, { previous: [index - 1, index - 1], entries: [1], commit: index });
    const entries = [{ ...message.entries[0]!, payload: line("x".repeat(600_000)) }];
    loop.push({ kind: "message", from: "n2" as NodeId, message: { ...message, entries } });
    await harness.until(() => machine.lines.length === index);
    assertEquals(harness.isUrgent?.(), isUrgent);
  }
  void loop.stop();
});

/** Returns a follower whose snapshot has begun, and has not read a slice yet. */
async function beginningSnapshot(): Promise<Harness> {
  const harness = new Harness(["n1", "n2", "n3"]);
  const deadlineMs = performance.now() + 60_000;
  harness.loop.push({ kind: "take_snapshot", requestId: 1, deadlineMs });
  await harness.until(() => harness.isUrgent !== null);
  return harness;
}

// [S-11]
Deno.test("a stop ends the slices of a snapshot with the error for which a store discards it", async () => {
  const harness = await beginningSnapshot();
  void harness.loop.stop();
  await assertRejects(() => Array.fromAsync(harness.slices), DecodeError);
});

// [S-11]
Deno.test("a stop does not abandon a snapshot that frees a full disk", async () => {
  const harness = await beginningSnapshot();
  harness.loop.push({ kind: "disk_room", isShort: true });
  await harness.until(() => harness.isUrgent!());
  void harness.loop.stop();
  assert((await Array.fromAsync(harness.slices)).length > 0);
});

// [S-11]
Deno.test("a node whose log has failed does not abandon its snapshot", async () => {
  const harness = await beginningSnapshot();
  harness.loop.push(voteRequest(3));
  await harness.disk.asked(1);
  harness.disk.fail(0, new Error("Input/output error"));
  await harness.until(() => harness.fatal.length > 0);
  assert((await Array.fromAsync(harness.slices)).length > 0);
});

Deno.test("a snapshot that ends during a stop is followed by a compaction", async () => {
  const harness = await beginningSnapshot();
  const finished = harness.loop.finish();
  harness.endSnapshot();
  assertEquals([await finished, harness.compacted], [true, [0]]);
});

Deno.test("a batch does not wait for a compaction, but a stop does", async () => {
  const harness = await beginningSnapshot();
  const compaction = Promise.withResolvers<void>();
  harness.compaction = compaction.promise;
  harness.endSnapshot();
  while (harness.compacted.length === 0) await setImmediate();
  harness.loop.push(voteRequest(3));
  await harness.disk.asked(1);
  harness.disk.finish(0);
  const stopped = harness.loop.stop().then(() => "stopped");
  // The replica has begun another snapshot meanwhile.
  harness.endSnapshot();
  assertEquals(await Promise.race([stopped, setImmediate("waits")]), "waits");
  compaction.resolve();
  await stopped;
});

/** Returns a follower that has applied two entries, while its disk writes only the first. */
async function aheadOfItsDisk(): Promise<Harness> {
  const machine = new JournalMachine();
  const harness = new Harness(["n1", "n2", "n3"], machine);
  for (const index of [1, 2]) {
    const message = append(1, { previous: [index - 1, index - 1], entries: [1], commit: index });
    harness.loop.push({ kind: "message", from: "n2" as NodeId, message });
    await harness.until(() => machine.lines.length === index);
  }
  await harness.disk.asked(1);
  return harness;
}

//
Deno.test("a clean stop persists entries that were applied before being synced, then records the applied index", async () => {
  const { loop, disk, recorded } = await aheadOfItsDisk();
  const finished = loop.finish();
  disk.finish(0);
  await Promise.race([disk.asked(2), finished]);
  assertEquals([disk.batches[1]?.entries.map(({ index }) => index), recorded.includes(2)], [
    [2],
    false,
  ]);
  disk.finish(1);
  await finished;
  assertEquals(recorded.at(-1), 2);
});

Deno.test("a clean stop writes nothing more once a disk write has failed", async () => {
  const { loop, disk, recorded } = await aheadOfItsDisk();
  const finished = loop.finish();
  disk.fail(0, new Error("Input/output error"));
  await finished;
  assertEquals([disk.batches.length, recorded.includes(2)], [1, false]);
});

Deno.test("a leaderless node schedules a housekeeping wake-up before its election timeout", async () => {
  const delayMs = Promise.withResolvers<number>();
  const host = hostWithClock({
    nowMs: () => 0,
    setTimer(ms) {
      delayMs.resolve(ms);
      return { cancel() {}, keepAlive() {} };
    },
  });
  const { loop } = new Harness(["n1", "n2", "n3"], new JournalMachine(), host);
  loop.push({ kind: "tick" });
  assertEquals(await delayMs.promise, 500);
  await loop.stop();
});
