/**
 * Bugs of tokens, roles and the audit. Runs of a single node find most of them soonest.
 *
 * @module
 */
import type { Mutant } from "../mutant.ts";

/** All of them. */
export const ACCESS: readonly Mutant[] = [
  {
    row: "own 49",
    bug: "a revoked token stays valid",
    file: "core/kv/auth/auth_table.ts",
    anchor: "    this.#tokens.delete(hash);\n",
    replacement: "",
    killer: { harness: "sim", seeds: 600, plan: ["1 node"], rules: ["I43", "I51", "I13"] },
  },
  {
    row: "own 50",
    bug: "a token never expires",
    file: "core/kv/auth/auth_table.ts",
    anchor: "expiresMs !== 0 && expiresMs <= nowMs",
    replacement: "false",
    killer: { harness: "sim", seeds: 600, plan: ["1 node"], rules: ["I43", "I51"] },
  },
  {
    row: "own 51",
    bug: "a role that is put again keeps its old permissions",
    file: "core/kv/auth/auth_table.ts",
    anchor: "this.#roles.set(change.role.name, change.role);",
    replacement: "this.#roles.set(change.role.name, this.role(change.role.name) ?? change.role);",
    killer: { harness: "sim", seeds: 600, plan: ["1 node"], rules: ["I43"] },
  },
  {
    row: "own 52",
    bug: "a deleted role stays",
    file: "core/kv/auth/auth_table.ts",
    anchor: "!this.#roles.delete(name)",
    replacement: "!this.#roles.has(name)",
    killer: { harness: "sim", seeds: 600, plan: ["1 node"], rules: ["I43"] },
  },
  {
    row: "own 53",
    bug: "a snapshot forgets that tokens are required",
    file: "core/kv/auth/auth_table.ts",
    anchor: "enabled: this.isEnabled,",
    replacement: "enabled: false,",
    killer: { harness: "sim", seeds: 600, plan: ["1 node"], rules: ["I13"] },
  },
  {
    row: "own 54",
    bug: "the second branch of a transaction needs no permission",
    file: "core/kv/auth/authorize.ts",
    anchor: "  for (const operation of otherwise) addOperation(needed, operation);\n",
    replacement: "",
    killer: { harness: "sim", seeds: 4_000, plan: ["1 node"], rules: ["I43"] },
  },
  {
    row: "own 55",
    bug: "a caller that may only write reads the previous value",
    file: "core/kv/auth/authorize.ts",
    anchor: 'operation.prevKv === true ? ["write", "read"] : ["write"]',
    replacement: '["write"]',
    killer: { harness: "sim", seeds: 1_000, plan: ["1 node"], rules: ["I43"] },
  },
  {
    row: "own 56",
    bug: "a caller that may only read makes atomic writes",
    file: "core/kv/auth/authorize.ts",
    anchor: '{ kind: "key", mode: "write", key }',
    replacement: '{ kind: "key", mode: "read", key }',
    killer: { harness: "sim", seeds: 1_000, plan: ["1 node"], rules: ["I43"] },
  },
  {
    row: "own 57",
    bug: "a caller gets the kept reply of another",
    file: "core/kv/apply/execute.ts",
    anchor: "state.auth.isEnabled ? caller.credential : undefined",
    replacement: "undefined",
    killer: { harness: "sim", seeds: 1_000, plan: ["1 node"], rules: ["I22"] },
  },
  {
    row: "own 58",
    bug: "the audit blames a caller for keys that expired before its command",
    file: "core/kv/auth/audit.ts",
    anchor: "revision <= before.command",
    replacement: "revision < before.command",
    killer: { harness: "sim", seeds: 600, plan: ["1 node"], rules: ["I51"] },
  },
  {
    row: "own 59",
    bug: "a deleted key keeps its author",
    file: "core/kv/auth/audit.ts",
    anchor: "      else gone.push(key);\n",
    replacement: "",
    killer: { harness: "sim", seeds: 600, plan: ["1 node"], rules: ["I51", "I13"] },
  },
];
