// The limits of the commands of etcd's API: at each a node reads what it wrote, and beyond it nothing changes.

import { assertEquals } from "@std/assert";
import {
  type Command,
  encodeCommand,
  ETCD_LIMITS,
  type EtcdOperation,
  type KeyRange,
  KvStateMachine,
  leaseIdOf,
  RAISED_REVISION_MAX,
  STATE_VERSIONS,
  STORED_KEY_BYTES_MAX,
} from "@raftkv/core/kv";
import { slow } from "../../support/needs.ts";
import { Subject } from "./at_the_limits.ts";
import { grant, only, put, range, txn, under } from "./etcd_commands.ts";
import { heavy } from "../../support/heavy.ts";
import { quick } from "../../support/test_options.ts";

/** A limit, and the command that uses `size` of it. */
type Limit = readonly [number, (store: Subject, size: number) => Command];

const times = <T>(length: number, item: (at: number) => T) =>
  Array.from({ length }, (_, at) => item(at));

/** Writes keys under `k/`. Returns the put of the last one. */
function fill(store: Subject, count: number, { keyBytes = 0, lease = 0 } = {}): EtcdOperation {
  const puts = times(count, (at) => put(`k/${at}/`.padEnd(keyBytes, "k"), "", { lease }));
  const batch = keyBytes === 0 ? ETCD_LIMITS.operationsMax : 64;
  while (puts.length > 1) store.apply(txn(...puts.splice(1, batch)));
  return puts[0]!;
}

function deletion(store: Subject, count: number, keyBytes = 0): Command {
  store.apply(txn(fill(store, count, { keyBytes })));
  return txn(put("a"), { kind: "delete_range", ...under("k/") });
}

function attachment(store: Subject, count: number, keyBytes = 0): Command {
  store.apply(grant(-1));
  return txn(put("a"), fill(store, count, { keyBytes, lease: leaseIdOf(-1) }));
}

const LONGEST_KEYS = ETCD_LIMITS.deletedKeyBytesMax / STORED_KEY_BYTES_MAX;

const QUICK: Record<string, Limit> = {
  "bytes of a key": [STORED_KEY_BYTES_MAX, (_, size) => txn(put("k".repeat(size)))],
  "bytes of a value": [ETCD_LIMITS.valueBytesMax, (store, size) => {
    store.apply(txn(put("a", "v".repeat(ETCD_LIMITS.valueBytesMax))));
    return txn(put("a", "v".repeat(size), { prevKv: true }));
  }],
  "operations": [ETCD_LIMITS.operationsMax, (_, size) => txn(...times(size, (at) => put(`${at}`)))],
  "depth": [ETCD_LIMITS.depthMax, (_, size) => {
    let operation: EtcdOperation = put("a");
    for (let depth = 1; depth < size; depth++) operation = { ...txn(operation), kind: "commit" };
    return txn(operation);
  }],
  "bytes of a response": [ETCD_LIMITS.responseBytesMax, (store, size) => {
    const value = (bytes: number) => "v".repeat(bytes - ETCD_LIMITS.recordBytes - 1);
    store.apply(txn(put("a", value(1_000_000))));
    const reads = [..."aaab"].map((key) => range(only(key)));
    return txn(put("b", value(size - 3_000_000)), ...reads);
  }],
  "time to live": [ETCD_LIMITS.leaseTtlMsMax, (_, ttlMs) => grant(2n ** 63n - 1n, ttlMs)],
  "a raised revision": [
    RAISED_REVISION_MAX,
    (_, revision) => ({ kind: "raise_revision", revision }),
  ],
};

const SLOW: Record<string, Limit> = {
  "deleted keys": [ETCD_LIMITS.deletedKeysMax, (store, size) => deletion(store, size)],
  "longest deleted keys": [
    LONGEST_KEYS,
    (store, size) => deletion(store, size, STORED_KEY_BYTES_MAX),
  ],
  "keys of a lease": [ETCD_LIMITS.deletedKeysMax, (store, size) => attachment(store, size)],
  "longest keys of a lease": [
    LONGEST_KEYS,
    (store, size) => attachment(store, size, STORED_KEY_BYTES_MAX),
  ],
};

for (const [limits, options] of [[QUICK, quick], [SLOW, slow]] as const) {
  for (const [name, [limit, use]] of Object.entries(limits)) {
    Deno.test(
      options.prefix +
        `an etcd command at the limit on ${name} applies and survives a restart; one above is refused`,
      options,
      () => {
        for (const size of [limit, limit + 1]) {
          const store = new Subject(STATE_VERSIONS.etcd);
          const command = use(store, size);
          const { revision, size: keys } = store.machine;
          assertEquals(store.apply(command).kind === "refused", size > limit);
          if (size > limit) {
            assertEquals([store.machine.revision, store.machine.size], [revision, keys]);
          }
          store.restart();
        }
      },
    );
  }
}

Deno.test(
  "an etcd write transaction that reads, sorts, compares or copies too much fails as range_too_large",
  heavy,
  () => {
    const store = new Subject(STATE_VERSIONS.etcd);
    store.apply(txn(fill(store, 2_000)));
    const large = times(32, (at) => put(`large/${at}`, "v".repeat(1_100_000)));
    for (const each of large) store.apply(txn(each));
    const oldest = range(under("k/"), { sortTarget: "create", sortOrder: "ascend", limit: 1 });
    const compare = { ...under("large/"), target: "value", relation: "=" } as const;
    const commands = [
      txn(put("a"), ...times(100, () => oldest)),
      txn(put("a"), { ...oldest, ...under("large/"), sortTarget: "value", keysOnly: true }),
      { ...txn(put("a")), compares: [{ ...compare, operand: large[0]!.value }] },
      txn(...large.map(({ key }) => put(key, "", { ignoreValue: true }))),
    ];
    const { revision } = store.machine;
    for (const command of commands) {
      assertEquals(store.apply(command), { kind: "refused", reason: "range_too_large" });
    }
    assertEquals([store.machine.revision, store.machine.get(only("a").start)], [
      revision,
      undefined,
    ]);
    assertEquals(store.apply(txn(put("a"), oldest)).kind, "committed");
  },
);

Deno.test("isQuick is false for an etcd transaction with a key range in any operation or comparison", () => {
  const isQuick = (command: Command) => new KvStateMachine().isQuick(encodeCommand(command));
  const transactions = (keys: KeyRange): Command[] => [
    txn(put("a"), { kind: "delete_range", ...keys }),
    { ...txn(), otherwise: [{ ...txn(range(keys)), kind: "commit" }] },
    { ...txn(put("a")), compares: [{ ...keys, target: "mod", relation: "=", operand: 0 }] },
  ];
  assertEquals(transactions(only("k")).map(isQuick), [true, true, true]);
  assertEquals(transactions(under("k")).map(isQuick), [false, false, false]);
});
