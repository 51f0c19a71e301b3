// Bugs in the store: its past, watches, leases, and what must be the same on every replica.

import type { Exempt, Mutant } from "../mutant.ts";

/** All of them. */
export const KV: readonly Mutant[] = [
  {
    row: "K1",
    bug: "a snapshot tells an applied index that its data have already gone beyond",
    file: "core/kv/mvcc/store_view.ts",
    anchor: "    this.records = records.view(this);",
    replacement: "    this.records = records;",
    killer: { harness: "sim", seeds: 40, rules: ["I13", "I45", "I26"] },
  },
  {
    row: "K1",
    bug: "a retried request is not compared with what was remembered, and counts again",
    file: "core/kv/apply/execute.ts",
    anchor: "      return { ...cached.result, replayed: true };",
    replacement: "      return applyIfVersionAllows(state, command);",
    killer: { harness: "sim", seeds: 40, rules: ["I22"] },
  },
  {
    row: "K3",
    bug: "a compaction takes the revision back to where it compacted",
    file: "core/kv/apply/compaction.ts",
    anchor: "  state.compactRevision = revision;",
    replacement:
      "  state.compactRevision = revision;\n  state.revision = Math.max(revision, state.revision - 1);",
    killer: { harness: "sim", seeds: 40, rules: ["I26", "I23"] },
  },
  {
    row: "K4",
    bug: "what is left to sweep is forgotten at a restart",
    file: "core/kv/snapshot/snapshot_head.ts",
    anchor: "  writer.varint(head.sweptRevision);",
    replacement: "  writer.varint(head.compactRevision);",
    killer: {
      harness: "test",
      file: "core/kv/history_test.ts",
      name: "a replica restored midway through freeing compacted history",
    },
  },
  {
    row: "K5",
    bug: "what a refused transaction did before it failed stays",
    file: "core/kv/apply/txn.ts",
    anchor: "    execution.undo();\n",
    replacement: "",
    killer: {
      harness: "test",
      file: "core/kv/txn_test.ts",
      name: "a transaction refused at any of its operations leaves the state unchanged",
    },
  },
  {
    row: "K6",
    bug: "a watch that is read too slowly goes on with the present",
    file: "server/service/watches/range_watch.ts",
    anchor: "      const { next: revision } = watch;",
    replacement: `      if (feed.revision - watch.next > 3) watch.next = feed.revision;
      const { next: revision } = watch;`,
    killer: {
      harness: "test",
      file: "server/http/watch_test.ts",
      name: "a watch whose client is not reading does not read ahead",
    },
  },
  {
    row: "K6",
    bug: "a watch that looks too seldom goes on with the present",
    file: "core/kv/mvcc/watch_cursor.ts",
    anchor: "      const { compactRevision } = source;",
    replacement: `      if (source.revision - this.#next > 20) this.#next = source.revision;
      const { compactRevision } = source;`,
    killer: { harness: "sim", seeds: 60, rules: ["I27"] },
  },
  {
    row: "K6",
    bug: "of a revision that takes several turns to read, a watch is told what one turn read",
    file: "core/kv/mvcc/watch_cursor.ts",
    anchor: "      if (this.#steps >= lastStep) return null;",
    replacement: "      if (this.#steps >= lastStep) break;",
    killer: { harness: "sim", seeds: 60, rules: ["I27"] },
  },
  {
    row: "K7",
    bug: "a bookmark overtakes events",
    file: "server/http/watch_stream.ts",
    anchor: "controller.enqueue(bookmark(next - 1))",
    replacement: "controller.enqueue(bookmark(service.events.revision))",
    killer: {
      harness: "test",
      file: "server/http/watch_test.ts",
      name: "a watch from an old revision replays the history and then",
    },
  },
  {
    row: "K7",
    bug: "a bookmark tells of revisions that were not looked at",
    file: "core/kv/mvcc/watch_cursor.ts",
    anchor: '{ kind: "bookmark", revision: this.#next - 1 }',
    replacement: '{ kind: "bookmark", revision }',
    killer: { harness: "sim", seeds: 60, rules: ["I27"] },
  },
  {
    row: "K8",
    bug: "after a snapshot was installed, a watch does not find what changed before it",
    file: "core/kv/snapshot/state_builder.ts",
    anchor: "if (!isChangeAlreadySwept(this.#state, { key, revision }))",
    replacement: "if (isChangeAlreadySwept(this.#state, { key, revision }))",
    killer: { harness: "sim", seeds: 60, rules: ["I27", "I13", "I45"] },
  },
  {
    row: "K8",
    bug: "a watch that is behind is told that what it missed is compacted, though it is not",
    file: "core/kv/mvcc/watch_cursor.ts",
    anchor: "      const { compactRevision } = source;",
    replacement:
      "      const compactRevision = Math.max(source.compactRevision, source.revision - 25);",
    killer: { harness: "sim", seeds: 100, rules: ["I27"] },
  },
  {
    row: "K9",
    bug: "the deletion right after the compacted revision is swept with it",
    file: "core/kv/apply/compaction.ts",
    anchor: "while (left > 0 && state.sweptRevision < state.compactRevision)",
    replacement: "while (left > 0 && state.sweptRevision <= state.compactRevision)",
    killer: {
      harness: "test",
      file: "core/kv/events_test.ts",
      name: "a deletion right after the compacted revision still has its event (K9)",
    },
  },
  {
    row: "K10",
    bug: "a watch of a revision to come tells of earlier ones",
    file: "server/http/watch_stream.ts",
    anchor: "  session.add(watch);",
    replacement: `  watch.next = Math.min(next, service.events.revision + 1);
  session.add(watch);`,
    killer: {
      harness: "test",
      file: "server/http/watch_test.ts",
      name: "a watch from a future revision emits no events before that revision",
    },
  },
  {
    row: "K10",
    bug: "a watch of a revision to come begins with the present on a node that is behind",
    file: "core/kv/mvcc/watch_cursor.ts",
    anchor: "    const lastStep = this.#steps + stepsMax;",
    replacement: `    if (this.#next > source.revision + 1) this.#next = source.revision + 1;
    const lastStep = this.#steps + stepsMax;`,
    killer: { harness: "sim", seeds: 60, rules: ["I27"] },
  },
  {
    row: "K13",
    bug: "a new leader's clock ends leases early",
    file: "core/kv/leases/clock.ts",
    anchor: "term === this.#last.term ? timeMs - this.#last.timeMs : 0",
    replacement: "term >= this.#last.term ? timeMs - this.#last.timeMs : 0",
    killer: { harness: "sim", seeds: 40, rules: ["I28", "I26", "I23", "I52", "I51"] },
  },
  {
    row: "K14",
    bug: "a lease that was revoked or has ended can be kept alive",
    file: "core/kv/apply/lease_commands.ts",
    anchor: '  if (lease === undefined) return "lease_not_found";',
    replacement: `  if (lease === undefined && command.kind === "lease_keep_alive") {
    return { kind: "lease_renewed", lease: command.lease, ttlMs: 1_000, revision: state.revision };
  }
  if (lease === undefined) return "lease_not_found";`,
    killer: { harness: "sim", seeds: 60, rules: ["I28"] },
  },
  {
    row: "K15",
    bug: "each new leader gives all leases their whole time again",
    file: "core/kv/state_machine.ts",
    anchor: "    state.clock.advance(entry);\n",
    replacement: `    const ids = state.clock.knows(entry.term) ? [] : state.leases.ids(0, 1_000);
    state.clock.advance(entry);
    for (const id of ids) {
      const lease = state.leases.get(id)!;
      state.leases.set({ ...lease, expiresMs: state.clock.nowMs + lease.ttlMs });
    }
`,
    killer: { harness: "sim", seeds: 40, rules: ["I28", "I26", "I23", "I52", "I51"] },
  },
  {
    row: "K14",
    bug: "a value is served after its time is over",
    file: "core/kv/state_machine.ts",
    anchor: "    expireLeasesWithoutDeadline(state);\n",
    replacement: "",
    killer: {
      harness: "test",
      file: "core/kv/lease_test.ts",
      name: "no command sees an expired value",
    },
  },
  {
    row: "K20",
    bug: "a payload that is no command throws, on the nodes that meet it",
    file: "core/kv/apply/execute.ts",
    anchor: "    if (error instanceof DecodeError) return null;\n",
    replacement: "",
    killer: {
      harness: "test",
      file: "core/kv/state_machine_test.ts",
      name: "a malformed command payload is refused, and changes only the state hash",
    },
  },
  {
    row: "K20",
    bug: "a command means something else on a node by chance",
    file: "core/kv/leases/clock.ts",
    anchor: "    return this.#nowMs + Math.max(0, passedMs);",
    replacement: "    return this.#nowMs + Math.max(0, passedMs) + Math.floor(Math.random() * 2);",
    killer: { harness: "sim", seeds: 20, rules: ["I13", "I45"] },
  },
  {
    row: "own 308",
    bug: "a node keeps a view of every compaction for a watch that is not read",
    file: "core/kv/mvcc/event_history.ts",
    anchor: "this.#views.length === PRE_COMPACTION_VIEWS_MAX",
    replacement: "false",
    killer: {
      harness: "test",
      file: "server/service/range_watch_test.ts",
      name: "a watcher that does not read pins only a bounded number",
    },
  },
  {
    row: "own 309",
    bug: "a compaction ends a watch that had caught up",
    file: "core/kv/mvcc/event_history.ts",
    anchor: "this.#views.length === PRE_COMPACTION_VIEWS_MAX",
    replacement: "true",
    killer: {
      harness: "test",
      file: "server/service/range_watch_test.ts",
      name: "an up-to-date watch survives a compaction, while a lagging",
    },
  },
];

/** Rows without a mutant. */
export const KV_EXCUSED: readonly Exempt[] = [
  {
    row: "K2",
    why:
      "there is no second file in which the store is rewritten: the state is in memory, and K1 and " +
      "K4 put the same bug into the snapshot",
  },
  {
    row: "K17",
    why:
      "there are no users and rights in the store; that what clients may do stands in snapshots " +
      "is shown with sessions (L11) and members (M11)",
  },
];
