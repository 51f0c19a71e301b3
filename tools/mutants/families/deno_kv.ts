// Bugs of atomic writes. Whichever read, watch or reply first meets the wrong value reports it.

import type { Killer, Mutant } from "../mutant.ts";

const SIMULATOR: Killer = {
  harness: "sim",
  seeds: 2_000,
  plan: ["1 node"],
  rules: ["I20", "I23", "I24", "I26", "I27", "I28", "I30", "I51", "I52"],
};

/** All of them. */
export const DENO_KV: readonly Mutant[] = [
  {
    row: "own 60",
    bug: "one check that holds lets an atomic write pass",
    file: "core/kv/apply/atomic_write.ts",
    anchor: "if (!checks.every((check)",
    replacement: "if (checks.length > 0 && !checks.some((check)",
    killer: SIMULATOR,
  },
  {
    row: "own 61",
    bug: "a versionstamped key names the revision before its write",
    file: "core/kv/apply/atomic_write.ts",
    anchor: "(revision + 1).toString(16)",
    replacement: "revision.toString(16)",
    killer: SIMULATOR,
  },
  {
    row: "own 62",
    bug: "a delete leaves a key that its write has set",
    file: "core/kv/apply/atomic_write.ts",
    anchor: "} else this.#writes.set(key,",
    replacement: "} else if (!this.#writes.has(key)) this.#writes.set(key,",
    killer: SIMULATOR,
  },
  {
    row: "own 63",
    bug: "a prefix is deleted without the keys that its write has set",
    file: "core/kv/apply/atomic_write.ts",
    anchor: 'kind === "put" && key.startsWith(prefix)',
    replacement: "false",
    killer: SIMULATOR,
  },
  {
    row: "own 64",
    bug: "a sum does not see the earlier mutations of its write",
    file: "core/kv/apply/atomic_write.ts",
    anchor: "written ?? this.#state.records.get(key)",
    replacement: "this.#state.records.get(key)",
    killer: SIMULATOR,
  },
  {
    row: "own 65",
    bug: "a sum of unsigned integers does not wrap around",
    file: "core/kv/apply/arithmetic.ts",
    anchor: "BigInt.asUintN(64, a + b)",
    replacement: "a + b",
    killer: SIMULATOR,
  },
  {
    row: "own 66",
    bug: "a sum stops at its bounds where it must fail",
    file: "core/kv/apply/arithmetic.ts",
    anchor: "result === sum || clamps",
    replacement: "true",
    killer: SIMULATOR,
  },
  {
    row: "own 67",
    bug: "a minimum is always its operand",
    file: "core/kv/apply/arithmetic.ts",
    anchor: "a < b ? a : b",
    replacement: "b",
    killer: SIMULATOR,
  },
  {
    row: "own 68",
    bug: "a maximum compares signed integers",
    file: "core/kv/apply/arithmetic.ts",
    anchor: "a > b ? a : b",
    replacement: "BigInt.asIntN(64, a) > BigInt.asIntN(64, b) ? a : b",
    killer: SIMULATOR,
  },
];
