import { assert, assertEquals } from "@std/assert";
import { ADAPTIVE_TIMING, DEFERRING_FLOW_CONTROL, type NodeId } from "@raftkv/core/raft";
import { Cluster } from "@raftkv/sim";
import { JournalMachine, line } from "../support/core/journal_machine.ts";
import { heavy } from "../support/heavy.ts";

type Fault = (cluster: Cluster<number>, leader: NodeId) => void;

/** Writes the same command at every node that stays up, before and during a fault of the leader. */
function checkWritesOutlast(fault: Fault, { isLeaderUp = true } = {}): void {
  let changes = 0;
  for (let seed = 1; seed <= 10; seed++) {
    const cluster = new Cluster<number>({
      seed,
      size: 3,
      timing: ADAPTIVE_TIMING,
      windows: DEFERRING_FLOW_CONTROL,
      createMachine: () => new JournalMachine(),
    });
    const leader = cluster.runUntilLed();
    cluster.runFor(1_500);
    const { term } = cluster.node(leader).status()!;
    const origins = cluster.nodes.filter(({ id }) => isLeaderUp || id !== leader);
    const requests: number[] = [];
    for (let round = 0; round < 12; round++) {
      if (round === seed) fault(cluster, leader);
      for (const { id } of origins) {
        requests.push(cluster.propose(id, line("x"), { timeoutMs: 20_000 }));
      }
      cluster.runFor(1);
    }
    cluster.runFor(10_000);
    const results = requests.map((id) => cluster.replies.get(id))
      .map((reply) => reply?.kind === "applied" ? reply.result : 0);
    assertEquals(results.toSorted((a, b) => a - b), requests.map((_, at) => at + 1));
    assertEquals(origins[0]!.machine!.revision, requests.length);
    if (origins[0]!.status()!.term > term) changes++;
  }
  assert(changes > 0, "the leader changed");
}

// [P-10]
Deno.test("every write is applied exactly once when the leader is partitioned away", heavy, () => {
  checkWritesOutlast((cluster, leader) => {
    cluster.isolate(leader);
    cluster.queue.after(3_000, () => cluster.network.heal());
  });
});

// [P-10]
Deno.test("every write is applied exactly once when the leader is paused", heavy, () => {
  checkWritesOutlast((cluster, leader) => {
    cluster.node(leader).pause();
    cluster.queue.after(3_000, () => cluster.node(leader).resume());
  });
});

// [P-10]
Deno.test(
  "every write sent to a follower is applied exactly once when the leader crashes",
  heavy,
  () => {
    checkWritesOutlast((cluster, leader) => cluster.crash(leader), { isLeaderUp: false });
  },
);

// [P-12]
Deno.test(
  "writes sent to followers apply exactly once if the leader crashes and restarts at once",
  heavy,
  () => {
    const restart: Fault = (cluster, leader) => {
      cluster.crash(leader);
      cluster.start(leader);
    };
    checkWritesOutlast(restart, { isLeaderUp: false });
  },
);

// [P-11]
Deno.test(
  "a write applies once but reports an unknown outcome if its node catches up past it by snapshot",
  heavy,
  () => {
    for (const isAtLeader of [true, false]) {
      const createMachine = () => new JournalMachine();
      const cluster = new Cluster<number>({
        seed: 1,
        size: 5,
        snapshotLogBytesMin: 200,
        createMachine,
      });
      const leader = cluster.runUntilLed();
      cluster.runFor(1_500);
      const origin = cluster.nodes.find(({ id }) => (id === leader) === isAtLeader)!;
      const others = cluster.nodes.filter((node) => node !== origin);
      const endCut = cluster.network.cutAll(others.map(({ id }) => ({ from: id, to: origin.id })));
      const requestId = cluster.propose(origin.id, line("once"), { timeoutMs: 60_000 });
      cluster.runFor(100);
      if (!isAtLeader) cluster.crash(leader);
      const writer = others.find(({ isUp }) => isUp)!;
      for (let count = 0; count < 100; count++) {
        cluster.propose(writer.id, line("other"));
        cluster.runFor(100);
      }
      endCut();
      cluster.runFor(10_000);
      const { lines } = origin.machine as JournalMachine;
      assertEquals(lines.filter((text) => text === "once").length, 1);
      assertEquals(cluster.replies.get(requestId), {
        kind: "failed",
        requestId,
        reason: "unknown",
      });
    }
  },
);
