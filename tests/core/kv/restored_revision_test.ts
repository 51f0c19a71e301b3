// The raise of the revision with which the first leader opens a restored store.

import { assert, assertEquals, assertGreater } from "@std/assert";
import {
  encodeCommand,
  idAfterRestore,
  KvStateMachine,
  leapOfRestore,
  REVISION_LEAP,
} from "@raftkv/core/kv";
import type { LogIndex, Term } from "@raftkv/core/raft";
import type { LeaderTime } from "@raftkv/core/replica";
import { put } from "./apply.ts";

const DATE_MS = Date.UTC(2030, 0);
const PUT = encodeCommand({ kind: "commit", operations: [put("a", "1")] });

/** A store, and a leader that applies its own commands at once. */
class Leader {
  readonly machine = new KvStateMachine();
  #index = 0;

  /** @param backup The store from whose snapshot this one is restored. */
  constructor(backup?: Leader) {
    if (backup === undefined) return;
    const restorer = this.machine.restorer();
    for (const slice of backup.machine.snapshot()) restorer.push(slice);
    restorer.finish();
    this.machine.bumpRevision(leapOfRestore(this.machine.revision), (id) => id);
    this.#index = backup.#index + 1_000;
  }

  apply(payload: Uint8Array): this {
    const index = ++this.#index as LogIndex;
    this.machine.apply({ index, term: 1 as Term, kind: "command", timeMs: 0, payload });
    return this;
  }

  /** Applies at most `count` maintenance commands. The leader's own clock is always wrong. */
  maintain(timeMs: number, changes: Partial<LeaderTime> = {}, count = 4): this {
    const time = { term: 1, timeMs: 0, stateVersion: 11, random: Math.random };
    const known = { hasAppliedEarlierTerms: true, quorumTime: { timeMs, revision: 0 } };
    for (let applied = 0; applied < count; applied++) {
      const payload = this.machine.maintenance({ ...time, ...known, ...changes });
      if (payload !== null) this.apply(payload);
    }
    return this;
  }
}

function original(): Leader {
  return new Leader().maintain(DATE_MS).apply(PUT);
}

Deno.test("revisions grow across restores that follow within a millisecond, whichever backup they use", () => {
  const stores = [original()];
  for (const [step, from] of [0, 0, 2, 2, 4, 0, 5].entries()) {
    const restored = new Leader(stores[from]).maintain(DATE_MS + step);
    assertEquals([restored.machine.revision, restored.machine.isOpening], [
      (DATE_MS + step) * 1_000,
      false,
    ]);
    assertGreater(restored.machine.revision, stores.at(-1)!.machine.revision);
    stores.push(restored.apply(PUT).apply(PUT));
  }
});

Deno.test("a restored store stays closed until the leader has the date and all earlier entries", () => {
  for (const unknown of [{ quorumTime: null }, { hasAppliedEarlierTerms: false }]) {
    const { machine } = new Leader(original()).maintain(DATE_MS, unknown);
    assertEquals([machine.isOpening, machine.revision], [true, REVISION_LEAP + 2]);
  }
});

Deno.test("a new store, and a restored one that has served, keep their revision", () => {
  assertEquals(original().maintain(DATE_MS).machine.revision, 2);
  const opened = new Leader(original()).maintain(DATE_MS);
  assertEquals(opened.maintain(DATE_MS + 60_000).machine.revision, DATE_MS * 1_000);
  // The leader of an earlier release takes writes without a raise, and before the store has an id.
  const served = new Leader(original()).apply(PUT).maintain(DATE_MS);
  assertEquals(served.machine.revision, REVISION_LEAP + 3);
});

Deno.test("the revision leaps if the clocks are far behind it, and stays safe if they are far ahead", () => {
  const raised = new Leader(original()).maintain(DATE_MS);
  assertGreater(new Leader(raised).maintain(0).machine.revision, DATE_MS * 1_000 + REVISION_LEAP);
  const ahead = new Leader(original()).maintain(Date.UTC(9999, 0));
  const again = new Leader(ahead).maintain(Date.UTC(9999, 0));
  assertEquals(again.machine.revision, ahead.machine.revision + REVISION_LEAP);
  assert(Number.isSafeInteger(again.machine.revision) && !again.machine.isOpening);
});

Deno.test("ids rise to the date, differ by cluster where no date helps, and stay below 2^53", () => {
  const [low, high] = ["0".repeat(32), "f".repeat(32)];
  assertEquals(idAfterRestore(7, { dateMs: DATE_MS, clusterId: high }), DATE_MS * 1_000);
  for (
    const [last, dateMs] of [[7, 0], [7, 1_000], [DATE_MS * 1_000, DATE_MS], [4e15, 9e15]] as const
  ) {
    const [a, b] = [low, high].map((clusterId) => idAfterRestore(last, { dateMs, clusterId }));
    assertEquals(a, last + REVISION_LEAP);
    assertGreater(b!, a! + REVISION_LEAP);
  }
  let id = idAfterRestore(7, { dateMs: 9e15, clusterId: high });
  for (let left = 1_000; left > 0; left--) {
    id = idAfterRestore(id, { dateMs: 9e15, clusterId: high });
  }
  assert(Number.isSafeInteger(id));
});

Deno.test("writeCount includes neither the writes of a backup nor the raise that opens its store", () => {
  const backup = original().apply(PUT);
  const restored = new Leader(backup).maintain(DATE_MS);
  assertEquals([backup.machine.writeCount, restored.machine.writeCount], [2, 0]);
  assertEquals(restored.apply(PUT).machine.writeCount, 1);
});
