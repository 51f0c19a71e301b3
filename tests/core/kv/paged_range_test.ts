// A range of etcd's API that is read page by page has the result of one that is read whole.

import { assert, assertEquals } from "@std/assert";
import {
  createEtcdViewReader,
  type EtcdRange,
  KvStateMachine,
  readEtcdRange,
  STATE_VERSIONS,
} from "@raftkv/core/kv";
import { runRemainingSteps } from "@raftkv/core";
import * as fc from "fast-check";
import { Log } from "./apply.ts";
import { put, range, txn, under } from "./etcd_commands.ts";
import { heavy } from "../../support/heavy.ts";

const KEYS = 2_500;

/** Returns a store in which the orders of keys, revisions and values differ. */
function filled(): KvStateMachine {
  const [machine, log] = [new KvStateMachine(), new Log()];
  log.apply(machine, { kind: "set_version", version: STATE_VERSIONS.etcd });
  for (let batch = 0; batch < 30; batch++) {
    const puts = Array.from({ length: 100 }, (_, at) => {
      const number = 100 * batch + at;
      return put(
        `k/${number * 7 % KEYS}`,
        `${number % 13}`.padStart(number % 3 === 0 ? 1 : 40, "5"),
      );
    });
    log.apply(machine, txn(...puts));
  }
  return machine;
}

function readerOf(machine: KvStateMachine, recordsMax: number, bytesMax = Infinity) {
  return createEtcdViewReader(machine.view(), { compactRevision: 0 }, { recordsMax, bytesMax })
    .readRange;
}

Deno.test(
  "a paged etcd range returns the same records as an unpaged one, for any sort, limit, filter and revision",
  heavy,
  async () => {
    const reader = filled();
    const filter = { modMin: 10, modMax: 22, createMin: 0, createMax: Infinity };
    const fields = fc.record<Partial<EtcdRange>>({
      revision: fc.constantFrom(0, 20),
      limit: fc.constantFrom(0, 5, 1_024, 1_300, KEYS, KEYS + 1),
      sortTarget: fc.constantFrom("key", "key", "mod", "value"),
      sortOrder: fc.constantFrom("none", "ascend", "descend"),
      keysOnly: fc.boolean(),
      filter: fc.constantFrom(null, filter, { ...filter, modMin: 99 }),
    });
    const summaryOf = (records: readonly { key: string; value: Uint8Array }[]) =>
      records.map(({ key, value }) => `${key}=${value}`).join(" ");
    for (const each of await fc.sample(fields, { seed: 1, numRuns: 120 })) {
      const asked = range(under("k/"), each);
      const whole = runRemainingSteps(readEtcdRange(reader, asked));
      const { pages, count, more } = runRemainingSteps(readerOf(reader, 2)(asked));
      assertEquals(
        [count, more, Array.from(pages!.read("transient"), summaryOf).filter(Boolean).join(" ")],
        [whole.count, whole.more, summaryOf(whole.records)],
        JSON.stringify(each),
      );
    }
  },
);

Deno.test("the ranges of one request share a budget of records in memory, and larger ones are paged", () => {
  const read = readerOf(filled(), 1_000);
  const results = [600, 600, 400, 1].map((limit) =>
    runRemainingSteps(read(range(under("k/"), { limit })))
  );
  assertEquals(results.map(({ records }) => records.length), [600, 0, 400, 0]);
  const { pages } = runRemainingSteps(read(range(under("k/"))));
  assert(
    [...pages!.read("transient")].every(({ length }) =>
      length <= pages!.heldCount && length < KEYS
    ),
  );
});

Deno.test("the ranges of one request also share a budget of bytes, since their values are copies", () => {
  const read = readerOf(filled(), 1_000, 4_000);
  const results = [100, 500, 100, 1].map((limit) =>
    runRemainingSteps(read(range(under("k/"), { limit })))
  );
  assertEquals(results.map(({ records }) => records.length), [100, 0, 100, 0]);
});

Deno.test("a request caches only its most recently sorted range, and rereads it without sorting", () => {
  const read = readerOf(filled(), 0);
  const [first, second] = [1, 2].map(() =>
    runRemainingSteps(read(range(under("k/"), { sortTarget: "mod" }))).pages!
  );
  const sorts = [first, first, second, first].map((pages) =>
    [...pages!.read("transient")].some(({ length }) => length === 0)
  );
  assertEquals(sorts, [true, false, true, true]);
});
