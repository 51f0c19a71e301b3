// Bugs in reads, in repeated requests, and in what clients are told.

import type { Exempt, Mutant } from "../mutant.ts";

const CONFIRMED =
  "    const quorumRound = quorumValue(\n      state.configuration,\n      (id) => id === state.id ? Infinity : role.progress.get(id)?.ackedRound ?? 0,\n    );";

/** All of them. */
export const READS: readonly Mutant[] = [
  {
    row: "L1, L5",
    bug: "a leader serves reads without asking anyone",
    file: "core/raft/reads/read_index.ts",
    anchor: CONFIRMED,
    replacement: "    const quorumRound = Infinity;",
    killer: { harness: "sim", seeds: 200, rules: ["I24", "I23"] },
  },
  {
    row: "L2",
    bug: "a new leader serves reads before it has committed in its own term",
    file: "core/raft/reads/read_index.ts",
    anchor: "      if (!role.reads.hasWaiting || !hasCommittedInTerm(state)) return;",
    replacement: "      if (!role.reads.hasWaiting) return;",
    killer: { harness: "sim", seeds: 100, rules: ["I24", "I23", "I57"] },
  },
  {
    row: "L3",
    bug: "the number of a read round is used again, so that old answers confirm a new round",
    file: "core/raft/reads/pending_reads.ts",
    anchor: "round: ++this.#last as ReadRound",
    replacement: "round: Math.min(++this.#last, 2) as ReadRound",
    killer: { harness: "sim", seeds: 200, rules: ["I24", "I23"] },
  },
  {
    row: "L3",
    bug: "a late answer to an earlier question serves the reads of the present one",
    file: "core/replica/requests/read_index_requests.ts",
    anchor: "this.#queries.findIndex((query) => query.requestId === requestId)",
    replacement: "this.#queries.length - 1",
    killer: { harness: "sim", seeds: 200, rules: ["I24", "I23", "who asks for a quorum gets one"] },
  },
  {
    row: "L4",
    bug: "reads that were begun are served when the leadership ends",
    file: "core/raft/roles.ts",
    anchor:
      '  if (state.role.kind === "leader") state.outbox.abandoned.push(...state.role.reads.abandon());',
    replacement: `  if (state.role.kind === "leader") {
    const index = state.commitIndex;
    state.outbox.grants.push(...state.role.reads.abandon().map((token) => ({ token, index, proof: "quorum" as const })));
  }`,
    killer: { harness: "sim", seeds: 100, rules: ["I24", "I23"] },
  },
  {
    row: "L5",
    bug: "a read joins a round that has begun before it",
    file: "core/raft/reads/pending_reads.ts",
    anchor: "    this.#waiting.push(token);",
    replacement:
      "    if (this.#current !== null) (this.#current.tokens as Token[]).push(token);\n    else this.#waiting.push(token);",
    killer: { harness: "sim", seeds: 200, rules: ["I24", "I23"] },
  },
  {
    row: "L6",
    bug: "one answer is enough to confirm a leadership, in clusters of any size",
    file: "core/raft/reads/read_index.ts",
    anchor: CONFIRMED,
    replacement:
      `    const rounds = [...role.progress.values()].map(({ ackedRound }) => ackedRound);
    const asked = (id: NodeId) =>
      id === state.id ? Infinity : role.progress.get(id)?.ackedRound ?? 0;
    const quorumRound = Math.max(quorumValue(state.configuration, asked), ...rounds);`,
    killer: { harness: "sim", seeds: 600, plan: ["5 nodes", "split"], rules: ["I24", "I23"] },
  },
  {
    row: "L7",
    bug: "a leader relies on promises for longer than clocks may be trusted",
    file: "core/raft/reads/leader_lease.ts",
    anchor: "    sentAtMs + withheldMs - leaseDriftMs,",
    replacement: "    state.nowMs + 2 * withheldMs,",
    killer: { harness: "sim", seeds: 60, rules: ["I25"] },
  },
  {
    row: "L7",
    bug: "a voter forgets its promise when it restarts",
    file: "core/raft/state.ts",
    anchor: "    leaseUntilMs: earliestVoteAfterStartMs(options),",
    replacement: "    leaseUntilMs: -Infinity,",
    killer: { harness: "sim", seeds: 200, rules: ["I25"] },
  },
  {
    row: "L7",
    bug: "a voter does not keep its promise",
    file: "core/raft/reads/leader_lease.ts",
    anchor: "  return state.nowMs < state.leaseUntilMs;",
    replacement: "  return false;",
    killer: { harness: "sim", seeds: 200, rules: ["I25"] },
  },
  {
    row: "L8",
    bug: "a read is answered before the state machine has reached its index",
    file: "core/replica/requests/read_index_requests.ts",
    anchor: "      if (granted.index > index) continue;",
    replacement: "",
    killer: { harness: "sim", seeds: 50, rules: ["I24", "I25", "I23", "I57"] },
  },
  {
    row: "own 6",
    bug: "a command at which an installed snapshot ends counts as under way for ever",
    file: "core/replica/requests/pending_entries.ts",
    anchor: "at > index ? []",
    replacement: "at >= index ? []",
    killer: {
      harness: "test",
      file: "core/replica/proposals_test.ts",
      name: "pending commands whose indexes an installed snapshot covers",
    },
  },
  {
    row: "L10",
    bug: "a command that a network repeats is proposed twice",
    file: "core/replica/requests/forwarding_queue.ts",
    anchor: "    if (!this.#received.isFirst(`${from}/${sender}`, requestId)) return;",
    replacement: "",
    killer: { harness: "sim", seeds: 100, rules: ["I22"] },
  },
  {
    row: "L10",
    bug: "a client repeats a write in a new session although the first may have happened",
    file: "client/request/retry.ts",
    anchor: 'if (!mayBeApplied && writeOutcomeOf(failure) === "not_applied") {',
    replacement: 'if (writeOutcomeOf(failure) === "not_applied") {',
    killer: {
      harness: "test",
      file: "client/request/failover_test.ts",
      name: "session_expired after an attempt without a response makes",
    },
  },
  {
    row: "L10",
    bug: "a refusal is not remembered, so that another copy of the request may act later",
    file: "core/kv/commands/result.ts",
    anchor: "      return refusalDependsOnState(result.reason);",
    replacement: "      return false && refusalDependsOnState(result.reason);",
    killer: {
      harness: "test",
      file: "core/kv/idempotency_test.ts",
      name: "a refused request replays its refusal when retried with the same",
      why:
        "of two copies one must be refused and the other come when it can act: one seed in ten thousand",
    },
  },
  {
    row: "L11",
    bug: "what is remembered of sessions is not in the snapshot",
    file: "core/kv/sessions/session.ts",
    anchor: "    return new SessionTableSnapshot([...this.#sessions.values()]);",
    replacement: "    return new SessionTableSnapshot([]);",
    killer: { harness: "sim", seeds: 60, rules: ["I22", "I13", "I26", "I45"] },
  },
  {
    row: "own 306",
    bug: "an idempotency key is kept for ever",
    file: "core/kv/sessions/idempotency.ts",
    anchor: "clockMs - atMs > LIMITS.idempotencyAgeMsMax",
    replacement: "false",
    killer: {
      harness: "test",
      file: "core/kv/idempotency_test.ts",
      name: "an idempotency key expires one day of replicated time after",
    },
  },
  {
    row: "own 520",
    bug: "an idempotency key is forgotten with its response",
    file: "core/kv/sessions/idempotency.ts",
    anchor: "    const bare = { ...kept, encoded: null };\n",
    replacement:
      "    if (kept.encoded !== null) return this.#forget(kept);\n    const bare = kept;\n",
    killer: { harness: "sim", seeds: 60, plan: ["tight"], rules: ["I22"] },
  },
  {
    row: "own 307",
    bug: "a request of an expired session is executed",
    file: "core/kv/apply/execute.ts",
    anchor: 'return refusedResult("session_expired");',
    replacement: "return applyIfVersionAllows(state, command);",
    killer: {
      harness: "test",
      file: "core/kv/session_test.ts",
      name: "a sequence number 64 or more behind the newest is refused as",
    },
  },
];

/** Rows without a mutant. */
export const READS_EXCUSED: readonly Exempt[] = [];
