// Bugs in what a node answers from its own state: too early in a turn, after its start, or cut off.

import { type Mutant, namedTest } from "../mutant.ts";

const cutOff = (name: string) => namedTest("server/etcd/partition_test.ts", name);

const BEFORE_ITS_SLICE = {
  file: "core/replica/replica.ts",
  anchor: "parts.reads.onApplied(this.#appliedIndex);",
  replacement:
    "parts.reads.onApplied(this.#node.isInstalling ? this.#appliedIndex : this.#node.commitIndex);",
};

/** All of them. */
export const LOCAL_STATE: readonly Mutant[] = [
  {
    row: "own 170",
    bug: "a read is served once its index is committed, before its slice is applied",
    ...BEFORE_ITS_SLICE,
    killer: namedTest(
      "core/replica/read_index_requests_test.ts",
      "a read is served as soon as its read index is applied, not",
    ),
  },
  {
    row: "own 171",
    bug: "a busy node serves a read before its slice is applied",
    ...BEFORE_ITS_SLICE,
    killer: {
      harness: "sim",
      from: 180,
      seeds: 100,
      plan: ["slow_cpu"],
      rules: ["I24", "I25", "I57"],
    },
  },
  {
    row: "own 172",
    bug: "a page joins the one before it in place, though a view shares that",
    file: "core/kv/mvcc/record_table.ts",
    anchor: "this.#writable(before).addresses.push",
    replacement: "before.addresses.push",
    killer: namedTest(
      "core/kv/record_table_test.ts",
      "merging a page into the previous one does not change an existing view",
    ),
  },
  {
    row: "own 173",
    bug: "a lock is confirmed by a local read",
    file: "server/etcd/concurrency.ts",
    anchor: "await this.#read(own);",
    replacement: "await this.#read(own, true);",
    killer: cutOff("a partitioned follower does not grant a lock whose lease was"),
  },
  {
    row: "own 174",
    bug: "all reads of etcd's API are local",
    file: "server/etcd/store.ts",
    anchor: "serializable ? STALE : LINEARIZABLE",
    replacement: "STALE",
    killer: cutOff("a partitioned follower serves only serializable reads from local"),
  },
  {
    row: "own 175",
    bug: "an abandoned wait deletes its key, though a later call has taken it over",
    file: "server/etcd/concurrency.ts",
    anchor: '[{ ...own, target: "mod", relation: "=", operand: modRevision }]',
    replacement: '[{ ...own, target: "create", relation: "=", operand: modRevision }]',
    killer: cutOff("a partitioned node keeps the key that a retry has won through another node"),
  },
  {
    row: "own 176",
    bug: "a holder that asks again and gives up deletes the lock that it holds",
    file: "server/etcd/concurrency.ts",
    anchor: "if (!place.mayBeHeld) await",
    replacement: "await",
    killer: cutOff("canceling a repeated Lock call at another node does not release"),
  },
  {
    row: "own 177",
    bug: "a node without a record takes the state of its start for its own",
    file: "core/replica/startup/startup_catch_up_tracker.ts",
    anchor: "lastApplied?.index ?? Infinity",
    replacement: "lastApplied?.index ?? 0",
    killer: { harness: "sim", seeds: 100, rules: ["I57"] },
  },
  {
    row: "own 178",
    bug: "a node has its state once the recorded entry is committed, before it is applied",
    file: "core/replica/startup/startup_catch_up_tracker.ts",
    anchor: "index >= this.#recordedIndex) this.#finish();",
    replacement: "this.#isReplaying) this.#finish();",
    killer: { harness: "sim", seeds: 100, rules: ["I57"] },
  },
  {
    row: "own 179",
    bug: "a record commits entries of another term at its index",
    file: "core/raft/state.ts",
    anchor: " || !log.matches(lastApplied)) return;",
    replacement: ") return;",
    killer: namedTest(
      "core/replica/catch_up_test.ts",
      "a persisted lastApplied position that does not match the log",
    ),
  },
  {
    row: "own 180",
    bug: "a full disk keeps an outdated record of the last applied entry",
    file: "storage/directory/applied_record.ts",
    anchor: "      await removeAppliedRecord(this.#directory);\n",
    replacement: "",
    killer: namedTest(
      "storage/applied_record_test.ts",
      "on a full disk the recorded applied index is either current",
    ),
  },
  {
    row: "own 181",
    bug: "a node serves stale reads from whatever state it starts with",
    file: "server/service/requests/consistent_reads.ts",
    anchor: "this.#node.hasState() || wanted.isOfMembers === true",
    replacement: "true",
    killer: namedTest(
      "server/node/restart_test.ts",
      "a node without its applied-index file refuses stale reads",
    ),
  },
  {
    row: "own 182",
    bug: "a clean stop leaves the record of up to a second before",
    file: "server/node/node_shutdown.ts",
    anchor: "await loop.finish()",
    replacement: "await loop.stop().then(() => true)",
    killer: namedTest(
      "server/node/restart_test.ts",
      "after a clean stop, a node restarted without a quorum serves",
    ),
  },
];
