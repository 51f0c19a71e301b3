import { assert, assertEquals } from "@std/assert";
import * as fc from "fast-check";
import {
  type Command,
  type EventFreeRevisionSpan,
  EventHistory,
  type Key,
  keyAfter,
  type KeyRange,
  KvStateMachine,
  missedEventsIfResumable,
  type Operation,
  prefixEnd,
  STATE_VERSIONS,
  type Steps,
  type WatchScope,
} from "@raftkv/core/kv";
import { runRemainingSteps } from "@raftkv/core";
import {
  CompactedDeletions,
  DELETED_RANGES_MAX,
  RANGE_BOUND_BYTES_MAX,
} from "../../../core/kv/mvcc/compacted_deletions.ts";
import { del, Log, put, restored, snapshotBytes } from "./apply.ts";
import { heavy } from "../../support/heavy.ts";

const BOTH = ["put", "delete"] as const;

function oneKey(key: string): KeyRange {
  return { start: key as Key, end: keyAfter(key as Key) };
}

function prefix(key: string): KeyRange {
  return { start: key as Key, end: prefixEnd(key as Key) };
}

class Store {
  readonly log = new Log();
  machine = new KvStateMachine();

  constructor(version = STATE_VERSIONS.resumableWatches) {
    this.apply({ kind: "set_version", version });
  }

  apply(command: Command): void {
    assert(this.log.apply(this.machine, command).kind !== "refused");
  }

  commit(...operations: Operation[]): number {
    return this.log.commit(this.machine, ...operations).revision;
  }

  /** Creates and deletes keys. */
  churn(count: number, keyAt: (index: number) => string): void {
    for (let from = 0; from < count; from += 128) {
      const keys = Array.from({ length: Math.min(128, count - from) }, (_, at) => keyAt(from + at));
      this.commit(...keys.map((key) => put(key, "")));
      this.commit(...keys.map(del));
    }
  }

  /** Compacts as a leader does, sweeps, and restarts from a snapshot. */
  compact(): void {
    this.apply({ kind: "maintain", compactRevision: this.commit() });
    while (this.machine.pastSize > 0) this.apply({ kind: "maintain", compactRevision: 0 });
    this.machine = restored(snapshotBytes(this.machine));
  }

  spanOf(watch: KeyRange & Partial<WatchScope>) {
    // Nothing is spilled, so no step waits.
    return new EventHistory(this.machine, () => []).quietSpanOf({ kinds: BOTH, ...watch }) as Steps<
      EventFreeRevisionSpan
    >;
  }

  /** Returns the events that a resumed watch gets, or null if it is refused. */
  resume(watch: KeyRange & Partial<WatchScope> & { needsPrevious?: true }, next: number) {
    const { needsPrevious = false } = watch;
    return missedEventsIfResumable(runRemainingSteps(this.spanOf(watch)), { next, needsPrevious })
      ?.map(({ key, record }) => `${record === null ? "delete" : "put"} ${key}`) ?? null;
  }
}

const ANY_WRITES = fc.array(
  fc.uniqueArray(fc.tuple(fc.constantFrom("a", "a/1", "a/2", "b", "c"), fc.boolean()), {
    selector: ([key]) => key,
    maxLength: 2,
  }),
  { minLength: 1, maxLength: 14, size: "max" },
);

Deno.test(
  "a watch resumes from a compacted revision only if that loses none of its events",
  heavy,
  async () => {
    await fc.assert(
      fc.property(ANY_WRITES, fc.nat(), fc.nat(28), (writes, compactAt, unsweptFrom) => {
        const store = new Store();
        const events: { kind: "put" | "delete"; key: string; revision: number }[] = [];
        const revisions = writes.map((changes, at) => {
          // One entry sweeps less than this, and so leaves the later revisions in the history.
          if (at === unsweptFrom) store.churn(512, (index) => `z${index}`);
          const revision = store.commit(
            ...changes.map(([key, isPut]) => isPut ? put(key, "") : del(key)),
          );
          for (const event of store.machine.eventsAt(revision, () => true)) {
            const key = event.kind === "put" ? event.record.key : event.key;
            events.push({ kind: event.kind, key, revision });
          }
          return revision;
        });
        const compactRevision = revisions[compactAt % revisions.length]!;
        store.apply({ kind: "maintain", compactRevision });
        for (const range of [oneKey("a"), oneKey("b"), prefix("a"), prefix("a/")]) {
          for (const kinds of [BOTH, ["put"], ["delete"]] as WatchScope["kinds"][]) {
            const own = events.filter(({ key }) => key >= range.start && key < range.end!);
            const later = own.find((each) =>
              each.revision > compactRevision && kinds.includes(each.kind)
            );
            const span = runRemainingSteps(store.spanOf({ ...range, kinds }));
            assertEquals(span.next, later?.revision ?? store.machine.revision + 1);
            for (let next = 1; next <= compactRevision; next++) {
              const lost = own.filter(({ revision }) =>
                revision >= next && revision <= compactRevision
              );
              const owed = lost.filter(({ kind }) => kinds.includes(kind));
              const got = store.resume({ ...range, kinds }, next);
              if (owed.some(({ revision }) => revision > next)) assertEquals(got, null);
              // A deletion that the watch does not want may have taken the value of a put that it wants.
              else if (got === null) {
                assert(owed[0]?.kind === "put" && lost.at(-1)!.revision > next);
              } else assertEquals(got, owed.map(({ kind, key }) => `${kind} ${key}`));
            }
          }
        }
      }),
      { seed: 1, numRuns: 150 },
    );
  },
);

Deno.test("a watch with prevKv does not resume at a compacted event whose previous value is gone", () => {
  const store = new Store();
  store.commit(put("changed", ""), put("deleted", ""));
  const revision = store.commit(put("changed", ""), del("deleted"), put("new", ""));
  store.compact();
  const resume = (next: number) =>
    ["changed", "deleted", "new"].map((key) =>
      store.resume({ ...oneKey(key), needsPrevious: true }, next)
    );
  assertEquals(resume(revision), [null, null, ["put new"]]);
  assertEquals(resume(revision + 1), [[], [], []]);
});

Deno.test("a compacted lease expiry counts as a deletion when a watch resumes", () => {
  const store = new Store();
  store.apply({ kind: "lease_grant", lease: 7, ttlMs: 1_000 });
  store.commit({ ...put("k", ""), lease: 7 });
  const revision = store.commit();
  store.log.timeMs += 2_000;
  store.compact();
  assertEquals(store.resume(oneKey("k"), revision), null);
  assertEquals(store.resume(oneKey("k"), revision + 1), ["delete k"]);
});

Deno.test("watches on an unchanged key or prefix resume even after the table of compacted deletions overflows", () => {
  const store = new Store();
  const tenant = "application/tenants/7";
  const next = store.commit(put("lock/500h", ""), put(`${tenant}/config/a`, "")) + 1;
  const busy = ["lock", "s", `${tenant}/cache`, `${tenant}/jobs`];
  store.churn(4 * DELETED_RANGES_MAX, (index) => `${busy[index % 4]}/${index * 7_919 % 10_007}`);
  store.compact();
  const ranges = [oneKey("lock/500h"), prefix(`${tenant}/config/`), prefix(`${tenant}/empty/`)];
  assertEquals(ranges.map((range) => store.resume(range, next)), [[], [], []]);
  // The table alone does not prove it for the lock.
  assertEquals(store.resume(prefix("lock/500h"), next), null);
});

Deno.test("a full CompactedDeletions table still covers every deletion, and its exact entries stay correct", async () => {
  const tails = await fc.sample(fc.string({ unit: fc.constantFrom("\0", "a", "b", "\xff") }), {
    seed: 1,
    numRuns: 8 * DELETED_RANGES_MAX,
  });
  const heads = [
    "k",
    "\xff".repeat(RANGE_BOUND_BYTES_MAX - 2),
    "l".repeat(RANGE_BOUND_BYTES_MAX - 5),
  ];
  const table = new CompactedDeletions();
  const newest = new Map<string, number>();
  tails.forEach((tail, at) => {
    const key = `${heads[at % 4] ?? String.fromCharCode(at % 251)}${tail}` as Key;
    table.add({ key, modRevision: at }, at + 1);
    newest.set(key, at + 1);
  });
  assert(newest.size > 2 * DELETED_RANGES_MAX && table.capture().length <= DELETED_RANGES_MAX);
  for (const [key, revision] of newest) {
    const [range, ...others] = table.overlapping(oneKey(key));
    assert(range!.deleteRevision >= revision && range!.putRevision >= revision - 1);
    assertEquals(others, []);
  }
  for (const { start, end, isExact, deleteRevision } of table.capture()) {
    assert(Math.max(start.length, end?.length ?? 0) <= RANGE_BOUND_BYTES_MAX);
    if (isExact) assertEquals(deleteRevision, newest.get(start));
  }
});

Deno.test("a replica restored midway through a compaction builds the same table of compacted deletions", () => {
  const [steady, restarted] = [new Store(), new Store()];
  for (const store of [steady, restarted]) {
    store.churn(2 * DELETED_RANGES_MAX, (index) => `${index}`.repeat(index % 50 === 0 ? 100 : 1));
    while (store.machine.pastSize > 0) {
      store.apply({ kind: "maintain", compactRevision: store.machine.revision });
      if (store === restarted) store.machine = restored(snapshotBytes(store.machine));
    }
  }
  assertEquals(snapshotBytes(restarted.machine), snapshotBytes(steady.machine));
  // The digest of the snapshot. Every release must merge and write the table of version 8 alike.
  assertEquals(snapshotBytes(steady.machine).subarray(-8).toHex(), "1ff054d84c3c5181");
});

Deno.test("quietSpanOf scans a large range in steps, and ignores changes made after the first step", () => {
  const store = new Store();
  for (let index = 0; index < 3_000; index++) store.commit(put(`k${index}`, ""));
  const revision = store.commit(put("kz", ""));
  store.compact();
  const proof = store.spanOf(prefix("k"));
  assertEquals(proof.next().done, false);
  store.commit(del("kz"));
  store.compact();
  assertEquals(runRemainingSteps(proof).after, revision);
});

const RAISES: Readonly<Record<string, (store: Store) => void>> = {
  "a requested compaction": (store) => store.apply({ kind: "compact", revision: store.commit() }),
  "a compaction by etcd's API": (store) =>
    store.apply({ kind: "etcd_compact", revision: store.commit() }),
  "an import of revisions": (store) => store.apply({ kind: "raise_revision", revision: 500 }),
  "a restore or a recovery": (store) => store.machine.bumpRevision(500, (id) => id),
};

for (const [name, raise] of Object.entries(RAISES)) {
  Deno.test(`no watch resumes from before ${name}`, () => {
    const store = new Store();
    store.compact();
    assertEquals(store.resume(oneKey("k"), 1), []);
    raise(store);
    const floor = store.machine.compactRevision + 1;
    store.compact();
    assertEquals([floor - 1, floor].map((next) => store.resume(oneKey("k"), next)), [null, []]);
  });
}

Deno.test("no watch resumes from a revision compacted before the upgrade to resumable watches", () => {
  const store = new Store(STATE_VERSIONS.machineVersions);
  store.compact();
  const floor = store.machine.compactRevision + 1;
  assertEquals(store.resume(oneKey("k"), floor - 1), null);
  for (let leader = 0; leader < 2; leader++) {
    store.apply({ kind: "set_version", version: STATE_VERSIONS.resumableWatches });
    store.compact();
  }
  assertEquals([floor - 1, floor].map((next) => store.resume(oneKey("k"), next)), [null, []]);
});
