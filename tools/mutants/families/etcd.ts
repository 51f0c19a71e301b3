// Bugs of the commands of etcd's API. Whichever read, watch or reply first meets the wrong value reports it.

import type { Killer, Mutant } from "../mutant.ts";

const SIMULATOR: Killer = {
  harness: "sim",
  seeds: 2_000,
  plan: ["1 node"],
  rules: ["I13", "I20", "I23", "I24", "I26", "I27", "I28", "I30", "I51", "I52"],
};

const inPast = (name: string): Killer => ({
  harness: "test",
  file: "core/kv/etcd_test.ts",
  name,
  why: "Few simulated transactions read a kept revision after which their range has changed.",
});

/** All of them. */
export const ETCD: readonly Mutant[] = [
  {
    row: "own 90",
    bug: "a transaction that changes nothing takes a revision",
    file: "core/kv/etcd/execute_txn.ts",
    anchor: " || writes.isEmpty) state.revision",
    replacement: ") state.revision",
    killer: SIMULATOR,
  },
  {
    row: "own 91",
    bug: "a read of the past misses the versions that its transaction has replaced",
    file: "core/kv/etcd/execute_txn.ts",
    anchor: "past[results.length] ?? ",
    replacement: "",
    killer: inPast("in an etcd transaction, plain reads see its writes, but nested"),
  },
  {
    row: "own 92",
    bug: "a page of the past has the present number of keys",
    file: "core/kv/etcd/range.ts",
    anchor: "if (revision === reader.revision) return count;",
    replacement: "if (revision <= reader.revision) return count;",
    killer: inPast("count at an old revision is derived from the changes since"),
  },
  {
    row: "own 93",
    bug: "a sort reverses equal records",
    file: "core/kv/etcd/sorted_records.ts",
    anchor: "records.push(order <= 0",
    replacement: "records.push(order < 0",
    killer: SIMULATOR,
  },
  {
    row: "own 94",
    bug: "a renewal drops etcd's id of a lease",
    file: "core/kv/apply/lease_commands.ts",
    anchor: "alias === undefined ? renewed : { ...renewed, alias }",
    replacement: "renewed",
    killer: {
      harness: "test",
      file: "core/kv/etcd_test.ts",
      name: "an old revision keeps the etcd id of a revoked lease, even",
      why: "Few simulated clients renew a lease with an alias and then attach a key to it.",
    },
  },
  {
    row: "own 95",
    bug: "a snapshot loses the revision of etcd's compaction",
    file: "core/kv/snapshot/snapshot_head.ts",
    anchor: "writer.varint(head.etcdCompactRevision)",
    replacement: "writer.varint(0)",
    killer: SIMULATOR,
  },
  {
    row: "own 96",
    bug: "a compaction drops the events of its revision",
    file: "core/kv/etcd/compaction.ts",
    anchor: "raiseCompactRevision(state, target - 1);",
    replacement: "raiseCompactRevision(state, target);",
    killer: SIMULATOR,
  },
];
