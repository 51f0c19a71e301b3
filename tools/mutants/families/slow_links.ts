// Bugs that take a slow link for a dead one. Random seeds of whole nodes must find them.

import type { Killer, Mutant } from "../mutant.ts";

const killer: Killer = {
  harness: "nodes",
  only: ["slow-catch-up"],
  stormMsMax: 1_000,
  seeds: 30,
  rules: ["I86"],
};

/** All of them. */
export const SLOW_LINKS: readonly Mutant[] = [
  {
    row: "own 340",
    bug: "only whole frames keep a link alive",
    file: "transport/channel.ts",
    anchor: "if (!this.isReceiving) return;\n    this.#keepalive.onReceived();",
    replacement: "if (!this.isReceiving) return;",
    killer,
  },
  {
    row: "own 341",
    bug: "a follower campaigns while a long message of its leader arrives",
    file: "core/raft/timing/slow_link.ts",
    anchor: 'direction === "inbound"',
    replacement: 'direction === "outbound"',
    killer,
  },
  {
    row: "own 342",
    bug: "a leader steps down while its quorum receives a long message",
    file: "core/raft/progress.ts",
    anchor: "this.lastContactMs = nowMs;",
    replacement: "",
    killer,
  },
  {
    row: "own 343",
    bug: "a leader fills a slow link with copies of a snapshot's chunk",
    file: "core/raft/progress.ts",
    anchor: "state.awaitingSinceMs = nowMs;",
    replacement: "return;",
    killer,
  },
  {
    row: "own 480",
    bug: "a hand-over ignores distance",
    file: "core/raft/timing/successor.ts",
    anchor: ".sort((a, b) => a.roundTripMs - b.roundTripMs)",
    replacement: ".sort(() => 0)",
    killer: {
      harness: "test",
      file: "core/raft/distance_test.ts",
      name: "a leader transfers leadership to the voter with the lowest",
    },
  },
  {
    row: "own 481",
    bug: "a hand-over waits for a near voter whose disk hangs",
    file: "core/raft/timing/successor.ts",
    anchor: " && lagMs <= best.roundTripMs",
    replacement: "",
    killer: { harness: "test", file: "core/raft/distance_test.ts", name: "only if it keeps up" },
  },
  {
    row: "own 482",
    bug: "a far follower learns of a commit only after its acknowledgement",
    file: "core/raft/timing/deferral.ts",
    anchor: "DISTANT_ROUND_TRIP_MS_MIN = 10",
    replacement: "DISTANT_ROUND_TRIP_MS_MIN = Infinity",
    killer: { harness: "test", file: "core/raft/distance_test.ts", name: "before it acknowledges" },
  },
  {
    row: "own 483",
    bug: "a busy follower counts as far",
    file: "core/raft/progress.ts",
    anchor: "RISE_PER_ACK_MS_MAX = 0.01",
    replacement: "RISE_PER_ACK_MS_MAX = Infinity",
    killer: {
      harness: "test",
      file: "core/raft/distance_test.ts",
      name: "a follower with low or unmeasured latency gets no early commit",
    },
  },
];
