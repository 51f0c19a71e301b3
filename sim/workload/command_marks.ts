// The coverage marks for commands. A mark names a situation that a batch of simulated runs must
// reach, or the batch fails for testing too little. Here, each kind of command must take effect,
// and each reachable reason for a refusal must occur.
//
// `kv_workload.ts` declares these marks, and calls `marksOf` for each entry of a run's log. Some
// marks need a "heavy" run, whose sizes go up to the store's limits (`sizes.ts`).

import { LIMITS } from "@raftkv/core";
import type { Command, Operation, RefusalReason } from "@raftkv/core/kv";
import type { JournalEntry } from "../history/mod.ts";
import { MUTATIONS } from "./atomic_writes.ts";
import { AUTH_CHANGES } from "./auth_changes.ts";
import { ETCD_OPERATIONS } from "./etcd.ts";
import { ACTIONS } from "./generator.ts";

const OPERATIONS: Readonly<Record<Operation["kind"], true>> = {
  put: true,
  get: true,
  range: true,
  delete: true,
  delete_range: true,
  increment: true,
  commit: true,
};

/**
 * For each reason to refuse a command, the runs in which it can occur: any run, only a run with
 * large requests (`heavy`), or none.
 */
const REFUSALS: Readonly<Record<RefusalReason, "any" | "heavy" | "none">> = {
  session_expired: "any",
  idempotency_key_reused: "any",
  compacted: "any",
  future_revision: "any",
  not_an_integer: "any",
  out_of_range: "any",
  lease_not_found: "any",
  lease_exists: "any",
  key_not_found: "any",
  unauthenticated: "any",
  permission_denied: "any",
  role_not_found: "any",
  token_not_found: "any",
  token_exists: "any",
  range_too_large: "heavy",
  lease_full: "heavy",
  // A node validates a request before it proposes it.
  malformed: "none",
  // This refusal requires 1,000 roles or 10,000 tokens.
  auth_full: "none",
};

const LONGEST_KEY = "the longest key was stored";
const LARGEST_VALUE = "the largest value was stored";

/**
 * The coverage marks that any run can reach: each kind of command and operation, and most refusals.
 */
export const COMMAND_MARKS: readonly string[] = [
  ...Object.keys(ACTIONS).filter((kind) => kind !== "read").map((kind) => applied(kind)),
  ...Object.keys(OPERATIONS).map((kind) => applied("commit", kind)),
  ...Object.keys(MUTATIONS).map((kind) => applied("atomic_write", kind)),
  ...Object.keys(ETCD_OPERATIONS).map((kind) => applied("etcd_txn", kind)),
  ...Object.keys(AUTH_CHANGES).map((kind) => applied("auth", kind)),
  ...refusalsOf("any"),
];

/**
 * The coverage marks that only runs with large requests reach, because they concern the size
 * limits.
 */
export const LIMIT_MARKS: readonly string[] = [LONGEST_KEY, LARGEST_VALUE, ...refusalsOf("heavy")];

/** Returns the coverage marks that a log entry reaches, by its command and its result. */
export function marksOf({ command, result }: JournalEntry): readonly string[] {
  if (result.kind === "refused") return [refused(result.reason)];
  if (result.kind === "committed" && !result.succeeded) return [];
  return [applied(command.kind), ...new Set(marksOfParts(command))];
}

function marksOfParts(command: Command): readonly string[] {
  switch (command.kind) {
    case "auth":
      return [applied(command.kind, command.change.kind)];
    case "atomic_write":
      return command.mutations.map(({ kind }) => applied(command.kind, kind));
    case "etcd_txn":
      return command.operations.map(({ kind }) => applied(command.kind, kind));
    case "commit": {
      const puts = command.operations.filter((operation) => operation.kind === "put");
      return [
        ...command.operations.map(({ kind }) => applied(command.kind, kind)),
        ...puts.some(({ key }) => key.length === LIMITS.keyBytesMax) ? [LONGEST_KEY] : [],
        ...puts.some(({ value }) => value.length === LIMITS.valueBytesMax) ? [LARGEST_VALUE] : [],
      ];
    }
    default:
      return [];
  }
}

function refusalsOf(runs: "any" | "heavy"): string[] {
  return Object.entries(REFUSALS).flatMap(([reason, by]) => by === runs ? [refused(reason)] : []);
}

function applied(...kinds: string[]): string {
  return `applied: ${kinds.join(" with ")}`;
}

function refused(reason: string): string {
  return `refused: ${reason}`;
}
