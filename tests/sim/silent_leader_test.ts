import { assertEquals } from "@std/assert";
import { ADAPTIVE_TIMING, DEFERRING_FLOW_CONTROL } from "@raftkv/core/raft";
import { Cluster } from "@raftkv/sim";
import { JournalMachine, line } from "../support/core/journal_machine.ts";
import { heavy } from "../support/heavy.ts";

/** A cluster with the timing of a server, whose leader has just committed some writes in a row. */
function busy(
  { seed, size }: { readonly seed: number; readonly size: number },
  isQuick = () => true,
) {
  const cluster = new Cluster<number>({
    seed,
    size,
    timing: ADAPTIVE_TIMING,
    windows: DEFERRING_FLOW_CONTROL,
    createMachine: () => Object.assign(new JournalMachine(), { isQuick }),
  });
  const leader = cluster.runUntilLed();
  cluster.runFor(1_500);
  for (let count = 0; count < seed; count++) {
    const requestId = cluster.propose(leader, line("x"));
    cluster.runUntil("the write has ended", () => cluster.replies.has(requestId), 1_000);
  }
  return { cluster, leader };
}

// [E-18] [E-19]
Deno.test(
  "a leader that is isolated right after writes is replaced within 550 ms, in clusters of 3 and 5",
  heavy,
  () => {
    for (const size of [3, 5]) {
      for (let seed = 1; seed <= 10; seed++) {
        const { cluster, leader } = busy({ seed, size });
        cluster.isolate(leader);
        const isReplaced = () => cluster.leaders().some(({ id }) => id !== leader);
        cluster.runUntil("another node leads", isReplaced, 550);
      }
    }
  },
);

// [E-18]
Deno.test("a single follower that loses contact with the leader causes no change of term or leader", () => {
  const { cluster, leader } = busy({ seed: 1, size: 3 });
  const { term } = cluster.node(leader).status()!;
  cluster.isolate(cluster.nodes.find(({ id }) => id !== leader)!.id);
  cluster.runFor(700);
  cluster.network.heal();
  cluster.runFor(1_000);
  for (const node of cluster.nodes) {
    assertEquals([node.status()?.term, node.status()?.leaderId], [term, leader]);
  }
});

// [E-18]
Deno.test("followers wait for the election timeout while the leader may be applying a slow command", () => {
  for (const isQuick of [true, false]) {
    const { cluster, leader } = busy({ seed: 1, size: 3 }, () => isQuick);
    cluster.runFor(200);
    cluster.propose(leader, line("x"));
    cluster.runUntil(
      "the leader applies it",
      () => cluster.node(leader).machine!.revision === 2,
      1_000,
    );
    cluster.isolate(leader);
    cluster.runFor(900);
    assertEquals(cluster.leaders().some(({ id }) => id !== leader), isQuick);
  }
});
