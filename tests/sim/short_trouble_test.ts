// The virtual time that writes wait after a pause or a stall has ended.

import { assert, assertEquals, assertLessOrEqual } from "@std/assert";
import { ADAPTIVE_TIMING } from "@raftkv/core/raft";
import { heavy } from "../support/heavy.ts";
import { type Setup, TroubledCluster } from "./troubled_cluster.ts";

const TIMINGS = [ADAPTIVE_TIMING, { ...ADAPTIVE_TIMING, leaseDriftMs: 100 }];

function* setupsOf(sizes: readonly number[], seed: number): Generator<Setup> {
  for (const size of sizes) {
    for (const timing of TIMINGS) {
      for (const syncMs of [1, 50, 200]) yield { seed: seed++, size, timing, syncMs };
    }
  }
}

/**
 * Allows a heartbeat and eight syncs: two for a campaign that fails, two for its voters, and two each for
 * the next election and the write. Leases add their length, and the pause before a repeated pre-vote.
 */
function limitMsOf({ size, timing, syncMs }: Setup): number {
  const { heartbeatMs, electionTimeoutMsMin, leaseDriftMs } = timing;
  const isLeased = leaseDriftMs !== undefined && size > 1;
  return heartbeatMs + 8 * syncMs + (isLeased ? electionTimeoutMsMin + 4 * heartbeatMs : 0);
}

function assertWritesGoOn(cluster: TroubledCluster, setup: Setup): void {
  const waitMs = cluster.longestWriteMs(cluster.nodes[0]!.id);
  assertLessOrEqual(waitMs, limitMsOf(setup), `${waitMs} ms with ${JSON.stringify(setup)}`);
}

/** Pauses the leader until a follower has spent this time on its vote. */
function pauseIntoElection(cluster: TroubledCluster, voteMs: number): void {
  cluster.suffer("pause", () => {
    const hasCandidate = () => cluster.nodes.some((node) => node.status()?.role === "candidate");
    cluster.runUntil("a follower campaigns", hasCandidate);
    cluster.runFor(voteMs);
  });
}

for (const trouble of ["pause", "leader's disk", "all disks"] as const) {
  // [E-13] [E-22] [E-23]
  Deno.test(
    `writes resume within a bounded time after a temporary stall ends: ${trouble}`,
    heavy,
    () => {
      for (const durationMs of [500, 1_300, 2_500]) {
        for (const setup of setupsOf([1, 3, 5], durationMs)) {
          const cluster = new TroubledCluster(setup);
          cluster.suffer(trouble, () => cluster.writeFor(durationMs));
          assertWritesGoOn(cluster, setup);
        }
      }
    },
  );
}

// [E-22] [E-23]
Deno.test(
  "writes resume within a bounded time when a paused leader wakes up during an election",
  heavy,
  () => {
    for (const [seed, syncs] of [0, 0.7, 1.5].entries()) {
      for (const setup of setupsOf([3, 5], seed)) {
        const cluster = new TroubledCluster(setup);
        pauseIntoElection(cluster, syncs * setup.syncMs);
        assertWritesGoOn(cluster, setup);
      }
    }
  },
);

// [E-13] [E-22]
Deno.test(
  "a leader whose disk stays slow is replaced by another node in exactly one election",
  heavy,
  () => {
    for (const slowMs of [2_200, 4_000]) {
      for (const setup of setupsOf([3], slowMs)) {
        const cluster = new TroubledCluster(setup);
        const slow = cluster.leaders()[0]!;
        cluster.syncsMs.set(slow.id, slowMs);
        cluster.writeFor(15_000);
        const { id, term } = cluster.leaders()[0]!;
        assertEquals([id === slow.id, term - slow.term], [false, 1], JSON.stringify(setup));
      }
    }
  },
);

// [E-21] [E-22]
Deno.test(
  "all disks becoming slow causes exactly one election, with or without queued writes",
  heavy,
  () => {
    for (const writingMs of [1, 1_000]) {
      for (let seed = 1; seed <= 12; seed++) {
        const setup = { seed, size: seed % 2 === 0 ? 3 : 5, timing: ADAPTIVE_TIMING, syncMs: 5 };
        const cluster = new TroubledCluster(setup);
        const { term } = cluster.leaders()[0]!;
        for (const { id } of cluster.nodes) cluster.syncsMs.set(id, 2_000);
        cluster.writeFor(writingMs);
        // The first slow batch, the queued writes, the candidate's vote and the other votes take a sync each.
        cluster.runFor(4 * 2_000);
        const terms = cluster.leaders().map((leader) => leader.term - term);
        assertEquals(terms, [1], `seed ${seed}, writes for ${writingMs} ms`);
      }
    }
  },
);

// [E-22]
Deno.test("a deposed, isolated leader does not raise its term and sends messages at a bounded rate", () => {
  const cluster = new TroubledCluster({ seed: 1, size: 3, timing: ADAPTIVE_TIMING, syncMs: 50 });
  const former = cluster.node(cluster.runUntilLed());
  pauseIntoElection(cluster, 0);
  cluster.runUntil("the leader is deposed", () => !former.isLeader);
  cluster.isolate(former.id);
  const { term } = former.status()!;
  const send = cluster.network.send.bind(cluster.network);
  let count = 0;
  cluster.network.send = (from, to, bytes) => {
    if (from === former.id) count++;
    send(from, to, bytes);
  };
  cluster.runFor(10_000);
  assertEquals(former.status()!.term, term);
  assert(count > 0 && count <= 100, `${count} messages to two peers`);
});
