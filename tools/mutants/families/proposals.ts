// Bugs in proposing a write again after a change of leader.

import type { Killer, Mutant } from "../mutant.ts";

const FORWARDED = "core/replica/requests/forwarded_requests.ts";
const QUEUE = "core/replica/requests/forwarding_queue.ts";
const PROPOSALS = "core/replica/requests/proposals.ts";
const TEST = "core/replica/leader_change_test.ts";
const RISE_TEST = "core/replica/version_rise_test.ts";

/** A write took effect twice, or although its client was told otherwise. */
const TWICE = ["I22", "I21"];

const BEHIND_SNAPSHOT: Killer = {
  harness: "test",
  file: "sim/leader_change_test.ts",
  name: "a write applies once but reports an unknown outcome if its node",
  why:
    "A node seldom falls a whole snapshot behind within the timeout of a write without a session.",
};

/** All of them. */
export const PROPOSAL_BUGS: readonly Mutant[] = [
  {
    row: "P-10",
    bug: "a write is proposed again as soon as the link to its leader breaks",
    file: QUEUE,
    anchor: '      request.fallbackFailure ??= "unknown";\n      this.#needsResend = true;',
    replacement: "      this.retry(this.#take(request));",
    killer: { harness: "sim", seeds: 200, rules: TWICE },
  },
  {
    row: "P-10",
    bug:
      "a write is proposed again when its node hears of a later term, before the log has reached it",
    file: QUEUE,
    anchor: "    const { role, leaderId, term } = node;",
    replacement: "    const { role, leaderId, term } = node;\n    this.onTermApplied(term);",
    killer: { harness: "sim", seeds: 200, rules: TWICE },
  },
  {
    row: "P-10",
    bug: "a deposed leader proposes its entries again before the log has decided them",
    file: PROPOSALS,
    anchor: "    this.#nowMs = host.nowMs;",
    replacement: `    this.#nowMs = host.nowMs;
    const early = this.#appended.isBefore(node.term) ? this.#appended.takeUpTo(Infinity) : [];
    for (const request of early) this.#queue.retry(request);`,
    killer: { harness: "sim", seeds: 200, rules: TWICE },
  },
  {
    row: "P-10",
    bug: "a node does not recognize its write in the log",
    file: FORWARDED,
    anchor: "    return this.get(requestId);",
    replacement: "    return undefined;",
    killer: { harness: "sim", seeds: 200, rules: TWICE },
  },
  {
    row: "P-10",
    bug: "a write that the log has passed is never proposed again",
    file: PROPOSALS,
    anchor: "    this.#queue.onTermApplied(term);",
    replacement: "",
    killer: { harness: "sim", seeds: 200, rules: ["I58"] },
  },
  {
    row: "P-10",
    bug: "later writes overtake those that are proposed again",
    file: QUEUE,
    anchor: "    this.#isUnsorted = true;",
    replacement: "",
    killer: { harness: "test", file: TEST, name: "keep their order" },
  },
  {
    row: "P-2",
    bug: "a leader appends a write that was forwarded to it in an earlier term",
    file: QUEUE,
    anchor: "origin.term !== node.term",
    replacement: "origin.term > node.term",
    also: [{ file: PROPOSALS, anchor: "origin.term === term", replacement: "true" }],
    killer: { harness: "sim", seeds: 200, rules: ["a request is appended only in the term"] },
  },
  {
    row: "P-3",
    bug: "a write fails when the link to its leader breaks",
    file: QUEUE,
    anchor: "(this.#isStopping || this.#forwarded.mayBeAppliedUnnoticed(request))",
    replacement: "true",
    killer: { harness: "sim", seeds: 200, rules: ["I58"] },
  },
  {
    row: "P-3",
    bug: "a node believes the process that refuses the second copy of a write",
    file: QUEUE,
    anchor: "    if (request.fallbackFailure !== null && !isOfLeader) return null;",
    replacement: "",
    killer: {
      harness: "test",
      file: TEST,
      name: "a rejection of a resent write leaves it pending, except",
    },
  },
  {
    row: "P-11",
    bug: "a forwarded write is proposed again although a snapshot may contain it",
    file: PROPOSALS,
    anchor: "    this.#queue.onSnapshotInstalled(last.term);",
    replacement: "",
    killer: BEHIND_SNAPSHOT,
  },
  {
    row: "P-11",
    bug: "a deposed leader proposes an entry again although a snapshot may contain it",
    file: PROPOSALS,
    anchor: "this.#appended.takeUpTo(last.index)",
    replacement: "this.#appended.takeUpTo(0)",
    killer: BEHIND_SNAPSHOT,
  },
  {
    row: "P-12",
    bug: "a client's command is appended before the rise to the oldest running version",
    file: PROPOSALS,
    anchor: 'if (isOutdated && origin.kind !== "own")',
    replacement: "if (false)",
    killer: { harness: "test", file: RISE_TEST, name: "a leader holds its own clients'" },
  },
  {
    row: "P-12",
    bug: "the rise to the oldest running version waits for the members' reports",
    file: "core/replica/replica.ts",
    anchor: "      OLDEST_RUNNING_VERSION.state,\n",
    replacement: "",
    killer: { harness: "test", file: RISE_TEST, name: "waits for no report" },
  },
];
