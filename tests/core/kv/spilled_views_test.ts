// What a view returns does not depend on which of its blocks are spilled, or when.

import { assert, assertEquals, assertThrows } from "@std/assert";
import { InvariantViolation, runRemainingSteps, waitingFor, type WaitingSteps } from "@raftkv/core";
import {
  createEtcdViewReader,
  type EtcdRange,
  EventHistory,
  KEY_FIRST,
  type KvRecord,
  KvStateMachine,
  readEtcdRange,
  STATE_VERSIONS,
} from "@raftkv/core/kv";
import { loadedSlices } from "@raftkv/core/replica";
import * as fc from "fast-check";
import { pcg32 } from "../../../core/random.ts";
import { heavy } from "../../support/heavy.ts";
import { del, joined, keyOf, Log, put } from "./apply.ts";
import { range, under } from "./etcd_commands.ts";

const KEYS = 700;
const EVERYTHING = { start: KEY_FIRST, end: null, limit: Infinity, bytesMax: Infinity };

/** A store with a history, whose retired blocks a test can spill. */
class Store {
  readonly machine = new KvStateMachine();
  readonly log = new Log();
  /** The number of chunks that views have read back. */
  reads = 0;
  readonly #random;

  constructor(seed: number) {
    this.#random = pcg32(seed);
    this.log.apply(this.machine, { kind: "set_version", version: STATE_VERSIONS.latest });
    this.write(2 * KEYS);
  }

  /** Makes random writes and deletions, of which a few have a value with a block of its own. */
  write(count: number): void {
    for (let i = 0; i < count; i++) {
      const key = `k/${Math.floor(this.#random() * KEYS)}`;
      const size = this.#random() < 0.004 ? 140_000 : Math.floor(this.#random() ** 3 * 3_000);
      const value = `${this.machine.revision % 7}`.padStart(size, "v");
      this.log.commit(this.machine, this.#random() < 0.1 ? del(key) : put(key, value));
    }
  }

  /** Writes, drops the history, and spills most of the blocks that only views need. */
  churn(count: number): void {
    const { machine, machine: { views } } = this;
    machine.budgetBytes = 0;
    this.log.apply(machine, { kind: "compact", revision: machine.revision });
    this.write(count);
    for (const block of views.spillable().filter(() => this.#random() < 0.9).toArray()) {
      const [bytes, chunkEnds] = [block.bytes.slice(), block.chunkEnds()];
      const read = (chunks: readonly number[]) => {
        this.reads += chunks.length;
        return Promise.resolve(
          chunks.map((at) => bytes.slice(chunkEnds[at - 1] ?? 0, chunkEnds[at])),
        );
      };
      views.onSpilled(block, { chunkEnds, read, free() {} });
    }
  }

  /** Runs steps, and now and then changes and spills the store between two. */
  async run<Result>(steps: WaitingSteps<Result>): Promise<Result> {
    for (let step = steps.next();; step = steps.next()) {
      if (step.done === true) return step.value;
      if (this.#random() < 0.02) this.churn(20);
      await step.value;
    }
  }

  assertAllReleased(): void {
    const { views } = this.machine;
    assert(this.reads > 0, "something was spilled");
    assertEquals([views.entries().toArray().length, views.keptBytes], [0, 0]);
  }
}

function summaryOf(records: readonly KvRecord[]): string {
  return records.map((
    { key, modRevision, value },
  ) => [key, modRevision, value.length, value.at(-1)])
    .join(" ");
}

Deno.test("a snapshot and a content hash do not depend on what is spilled", heavy, async () => {
  for (let seed = 1; seed <= 4; seed++) {
    const store = new Store(seed);
    const { machine } = store;
    const expected = [joined([...machine.snapshot()]), runRemainingSteps(machine.hashContents())];
    const [slices, steps] = [machine.snapshot(), machine.hashContents()];
    store.churn(seed * KEYS / 2);
    const parts: Uint8Array[] = [];
    for await (const slice of loadedSlices(slices, slices.view)) {
      parts.push(slice);
      store.churn(20);
    }
    const hash = await store.run(waitingFor(steps.view!, steps));
    assert(joined(parts).toHex() === (expected[0] as Uint8Array).toHex(), `seed ${seed}`);
    assertEquals(hash, expected[1]);
    store.assertAllReleased();
  }
});

Deno.test(
  "an etcd range does not depend on what is spilled, whatever it asks for",
  heavy,
  async () => {
    const store = new Store(5);
    const { machine } = store;
    const filter = { modMin: 300, modMax: 1_200, createMin: 0, createMax: Infinity };
    const fields = fc.record<Partial<EtcdRange>>({
      revision: fc.constantFrom(0, 900),
      limit: fc.constantFrom(0, 1, 40, 300),
      sortTarget: fc.constantFrom("key", "key", "key", "mod", "value"),
      sortOrder: fc.constantFrom("none", "ascend", "descend"),
      keysOnly: fc.boolean(),
      filter: fc.constantFrom(null, null, filter),
    });
    const reads = (await fc.sample(fields, { seed: 1, numRuns: 50 })).map((each, at) => {
      const asked = range(under(at % 2 === 0 ? "k/" : "k/3"), each);
      const { records, count, more } = runRemainingSteps(readEtcdRange(machine, asked));
      return { asked, view: machine.view(), expected: [count, more, summaryOf(records)] };
    });
    store.churn(2 * KEYS);
    for (const { asked, view, expected } of reads) {
      using _ = view;
      const held = { recordsMax: 100, bytesMax: 50_000 };
      const steps = createEtcdViewReader(view, { compactRevision: 0 }, held).readRange(asked);
      const { count, more, pages, records } = await store.run(waitingFor(view, steps));
      const found = [...records];
      for (const page of pages?.read("transient") ?? []) {
        found.push(...page.map((record) => ({ ...record, value: record.value.slice() })));
        await view.loading;
      }
      assertEquals([count, more, summaryOf(found)], expected, JSON.stringify(asked));
    }
    store.assertAllReleased();
  },
);

Deno.test(
  "a watch gets the same events from a spilled view, and the same proof of none",
  heavy,
  async () => {
    const store = new Store(6);
    const { machine } = store;
    const history = new EventHistory(machine, () => [{ next: 2 }]);
    const scope = { ...under("k/"), kinds: ["put", "delete"] } as const;
    function* allEvents(last: number): WaitingSteps<string> {
      const records: KvRecord[] = [];
      for (let revision = 2; revision <= last; revision++) {
        const keys = history.keysAt(revision)!;
        for (const event of history.events({ revision, keys, previous: "first" })) {
          if (event instanceof Promise) yield event;
          else {records.push(
              ...event.kind === "put" ? [event.record] : [],
              ...[event.before ?? []].flat(),
            );}
        }
      }
      return summaryOf(records);
    }
    const { revision } = machine;
    const expected = await store.run(allEvents(revision));
    machine.onCompacted = () => history.onCompacted(0);
    store.churn(2 * KEYS);
    assertEquals(await store.run(allEvents(revision)), expected);
    history.release(Infinity);
    store.assertAllReleased();

    machine.onCompacted = () => {};
    store.write(KEYS);
    store.log.apply(machine, { kind: "maintain", compactRevision: machine.revision - 50 });
    const [first, second] = [history.quietSpanOf(scope), history.quietSpanOf(scope)];
    first.next();
    second.next();
    const span = await store.run(first);
    store.reads = 0;
    store.churn(2 * KEYS);
    assertEquals(await store.run(second), span);
    store.assertAllReleased();
  },
);

Deno.test("values from a view stay valid after their blocks are spilled or freed", () => {
  const store = new Store(7);
  store.log.commit(store.machine, put("k/1", "x".repeat(200_000)));
  const expected = summaryOf(store.machine.range(EVERYTHING).records);
  const view = store.machine.view();
  const { records } = view.range(EVERYTHING)!;
  store.churn(3 * KEYS);
  view[Symbol.dispose]();
  store.churn(KEYS);
  assertEquals(summaryOf(records), expected);
  assertThrows(() => view.range(EVERYTHING), InvariantViolation, "after its end");
});

Deno.test("a restore frees the old keys only above the budget, and their views go on", async () => {
  const slices = [...new Store(8).machine.snapshot()];
  for (const budgetBytes of [Infinity, 0]) {
    const { machine } = new Store(9);
    const expected = summaryOf(machine.range(EVERYTHING).records);
    using view = machine.view();
    machine.budgetBytes = budgetBytes;
    const restorer = machine.restorer();
    for (const slice of slices) restorer.push(slice);
    const { restoring } = machine;
    assertEquals(
      [restoring === null, machine.views.spillable().some(() => true)],
      budgetBytes ? [true, false] : [false, true],
    );
    if (restoring !== null) assertThrows(() => machine.get(keyOf("k/1")), InvariantViolation);
    restorer.finish();
    await restoring;
    assertEquals(machine.restoring, null);
    assertEquals(summaryOf(view.range(EVERYTHING)!.records), expected);
    assertEquals(joined([...machine.snapshot()]).toHex() === joined(slices).toHex(), true);
  }
});
