// Bugs that show only at large sizes or in a full store.

import type { Mutant } from "../mutant.ts";

/** All of them. */
export const LIMITS: readonly Mutant[] = [
  {
    row: "own 40",
    bug:
      "the reader of snapshots takes no frame that is larger than a record, although replies are",
    file: "core/kv/snapshot/snapshot_reader.ts",
    anchor: "contentBytesMax = frameBytesMax(head.version);",
    replacement: "contentBytesMax = 65_536 + 16_384 + 1_048_576 + 64;",
    killer: {
      harness: "sim",
      seeds: 600,
      plan: ["heavy"],
      rules: ["I13 equal states: every snapshot loads"],
    },
  },
  {
    row: "own 41",
    bug: "a stored key of Deno KV may be no longer than other keys",
    file: "core/kv/records/record.ts",
    anchor: "readKey(reader, STORED_KEY_BYTES_MAX)",
    replacement: "readKey(reader, 2_048)",
    killer: { harness: "sim", seeds: 6_000, plan: ["1 node", "heavy"], rules: ["I13"] },
  },
  {
    row: "own 42",
    bug: "a reply of exactly the largest size is refused",
    file: "core/kv/apply/txn.ts",
    anchor: "this.#resultBytes > LIMITS",
    replacement: "this.#resultBytes >= LIMITS",
    killer: {
      harness: "sim",
      seeds: 6_000,
      plan: ["1 node", "heavy"],
      rules: ["I23", "I28", "I30"],
    },
  },
  {
    row: "own 43",
    bug: "a lease takes keys of any total size",
    file: "core/kv/apply/txn.ts",
    anchor: "attached.bytes <= LIMITS.leaseKeyBytesMax",
    replacement: "attached.bytes <= Infinity",
    killer: { harness: "sim", seeds: 12_000, plan: ["1 node", "heavy"], rules: ["I28"] },
  },
  {
    row: "own 44",
    bug: "a range is deleted whatever the size of its keys",
    file: "core/kv/apply/txn.ts",
    anchor: "this.#rangeKeyBytes += key.length",
    replacement: "this.#rangeKeyBytes += 0",
    killer: { harness: "sim", seeds: 12_000, plan: ["1 node", "heavy"], rules: ["I23", "I28"] },
  },
  {
    row: "own 45",
    bug: "a leader enforces no quota",
    file: "core/replica/requests/proposals.ts",
    anchor: 'origin.kind === "own" ? 0 : this.#memory.admit(payload)',
    replacement: "0",
    killer: { harness: "sim", seeds: 200, plan: ["tight"], rules: ["I54"] },
  },
  {
    row: "own 46",
    bug: "a leader enforces its own quota, although a member has a smaller one",
    file: "core/replica/requests/memory_quota_gate.ts",
    anchor: "this.#machine.quotaBytes ?? Infinity",
    replacement: "Infinity",
    killer: { harness: "sim", seeds: 1_000, plan: ["tight", "3 nodes"], rules: ["I54"] },
  },
  {
    row: "own 47",
    bug: "a full store refuses deletes",
    file: "core/kv/memory/growth.ts",
    anchor: '    case "range":\n      return 0;',
    replacement: '    case "range":\n      return 1;',
    killer: { harness: "sim", seeds: 2_000, plan: ["1 node", "tight"], rules: ["I54"] },
  },
  {
    row: "own 48",
    bug: "swept changes still count as memory",
    file: "core/kv/mvcc/change_log.ts",
    anchor: "onSwept(key: Key): void {",
    replacement: 'onSwept(key: Key): void {\n    if (key !== "") return;',
    killer: { harness: "sim", seeds: 600, plan: ["1 node"], rules: ["I13"] },
  },
  {
    row: "own 560",
    bug: "admission does not decode an etcd transaction while there is room",
    file: "core/kv/memory/admission.ts",
    anchor: "hasAmpleRoom && !isEtcdTxn(payload)",
    replacement: "hasAmpleRoom",
    killer: {
      harness: "test",
      file: "core/kv/admission_test.ts",
      name: "puts with ignoreValue exceed the quota by at most one transaction",
    },
  },
  {
    row: "own 561",
    bug: "a put with ignoreValue counts the stored value, although a larger one is pending",
    file: "core/kv/memory/growth.ts",
    anchor: "storedBytes + pendingPayloadBytes",
    replacement: "storedBytes",
    killer: {
      harness: "test",
      file: "core/kv/admission_test.ts",
      name: "a put with ignoreValue reserves room for a value that is still pending",
    },
  },
  {
    row: "own 562",
    bug: "a renewal changes a page of leases that a snapshot still reads",
    file: "core/kv/rows/row_table.ts",
    anchor: "this.#writablePage().setCell(",
    replacement: "this.#pages[this.#index]!.setCell(",
    killer: {
      harness: "test",
      file: "core/kv/lease_table_test.ts",
      name: "the table of leases agrees with a plain model",
    },
  },
];
