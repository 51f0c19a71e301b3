// The rules in which the commands of etcd's API differ from the store's own.

import { assertEquals, assertLess, assertObjectMatch } from "@std/assert";
import {
  createEtcdViewReader,
  type EtcdReader,
  leaseIdOf,
  type RangeResult,
  readEtcdRange,
  STATE_VERSIONS,
  type Steps,
  type TxnResponse,
} from "@raftkv/core/kv";
import { keyOf, put as nativePut } from "./apply.ts";
import { Subject } from "./at_the_limits.ts";
import { grant, only, put, range, txn, under } from "./etcd_commands.ts";

const newStore = () => new Subject(STATE_VERSIONS.etcd);

function finish<Result>(steps: Steps<Result>): { readonly result: Result; readonly work: number } {
  for (let work = 0;;) {
    const step = steps.next();
    if (step.done === true) return { result: step.value, work };
    work += step.value;
  }
}

Deno.test("etcd commands are refused and change nothing before state version 4", () => {
  const store = new Subject(STATE_VERSIONS.deadlines);
  const { revision } = store.machine;
  for (
    const command of [txn(put("a")), grant(1), { kind: "raise_revision", revision: 9 } as const]
  ) {
    assertEquals(store.apply(command), { kind: "refused", reason: "malformed" });
  }
  assertEquals(store.machine.revision, revision);
});

Deno.test("an etcd transaction increments the revision only if it changes a key", () => {
  const store = newStore();
  const { revision } = store.machine;
  const deletion = { kind: "delete_range", ...only("a") } as const;
  const revisions = [txn(), txn(deletion), txn(put("a")), txn(deletion, deletion), txn(deletion)]
    .map((command) => store.apply(command).revision! - revision);
  assertEquals(revisions, [0, 0, 1, 2, 2]);
});

Deno.test("in an etcd transaction, plain reads see its writes, but nested compares and old-revision reads do not", () => {
  const store = newStore();
  const { revision } = store.apply(txn(put("a", "old"))) as TxnResponse;
  const compares = [{ ...only("a"), target: "version", relation: "=", operand: 1 }] as const;
  const { results: [, nested, past, present] } = store.apply(txn(
    put("a", "new"),
    { ...txn(), kind: "commit", compares },
    range(only("a"), { revision }),
    range(only("a")),
  )) as TxnResponse;
  assertObjectMatch({ ...nested }, { succeeded: true });
  assertEquals([past, present].map((each) => (each as RangeResult).records[0]!.version), [1, 2]);
});

Deno.test("an old revision keeps the etcd id of a revoked lease, even after a snapshot restore", () => {
  const store = newStore();
  const [alias, lease] = [-(2n ** 63n), leaseIdOf(-(2n ** 63n))];
  store.apply(grant(alias));
  store.apply({ kind: "lease_keep_alive", lease });
  store.restart();
  const { revision } = store.commit([{ ...nativePut("a", "1"), lease }]) as TxnResponse;
  store.apply({ kind: "lease_revoke", lease });
  store.restart();
  const { results } = store.apply(txn(range(only("a"), { revision }))) as TxnResponse;
  assertObjectMatch({ ...(results[0] as RangeResult).records[0] }, { lease, leaseAlias: alias });
});

Deno.test("an etcd compaction keeps the events of its own revision, and rejects reads of earlier ones", () => {
  const store = newStore();
  store.apply(txn(put("a")));
  const { revision } = store.apply(txn({ kind: "delete_range", ...only("a") })) as TxnResponse;
  store.apply({ kind: "etcd_compact", revision });
  store.restart();
  assertEquals([...store.machine.eventsAt(revision, () => true)].map(({ kind }) => kind), [
    "delete",
  ]);
  const refusals = [
    store.apply(txn(range(only("a"), { revision: revision - 1 }))),
    store.apply({ kind: "etcd_compact", revision }),
  ];
  for (const refusal of refusals) assertObjectMatch({ ...refusal }, { reason: "compacted" });
});

Deno.test("automatic compaction of an idle store stops one revision short of the latest, for etcd watches", () => {
  const store = newStore();
  store.log.timeMs += 60_000;
  store.apply(txn(put("a")));
  const { machine, log } = store;
  const command = machine.maintenance({ term: 1, timeMs: log.timeMs + 86_400_000 });
  machine.apply(log.entry(command!));
  assertEquals(machine.compactRevision, machine.revision - 1);
});

Deno.test("raise_revision never lowers the revision, and drops the history and expired keys' author records", () => {
  const store = newStore();
  store.commit([{ ...nativePut("a", "1"), ttlMs: 10 }, nativePut("b", "1")]);
  store.log.timeMs += 10;
  const revision = 2 ** 40;
  assertEquals(store.apply({ kind: "raise_revision", revision }).revision, revision);
  assertEquals(store.apply({ kind: "raise_revision", revision: 5 }).revision, revision);
  const { memory, auth } = store.machine;
  assertEquals([memory.history, auth.authorOf(keyOf("a"))], [0, undefined]);
  store.restart();
  assertEquals(store.apply(txn(put("b"))).revision, revision + 1);
});

Deno.test("count at an old revision is derived from the changes since, without scanning the whole range", () => {
  const store = newStore();
  for (let batch = 0; batch < 20; batch++) {
    store.apply(txn(...Array.from({ length: 1_000 }, (_, at) => put(`k/${batch}/${at}`))));
  }
  const { machine, machine: { revision } } = store;
  store.apply(txn(put("k/new"), put("k/0/0"), { kind: "delete_range", ...under("k/1/99") }));
  const page = range(under("k/"), { revision, limit: 5 });
  const forgetful: EtcdReader = createEtcdViewReader(machine.view(), {
    compactRevision: 0,
    keysAt: () => null,
  }, { recordsMax: 0, bytesMax: Infinity });
  const [byChanges, byKeys] = [machine, forgetful].map((each) => finish(readEtcdRange(each, page)));
  assertEquals([byChanges!.result.count, byKeys!.result.count], [20_000, 20_000]);
  assertLess(byChanges!.work, byKeys!.work / 10);
});
