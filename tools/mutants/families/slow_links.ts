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
    file: "core/raft/slow_link.ts",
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
];
