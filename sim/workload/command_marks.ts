// The coverage marks for commands. A mark names a situation that a batch of simulated runs must
// reach, or the batch fails for testing too little. Here, each kind of command must take effect,
// and each reachable reason for a refusal must occur.
//
// `kv_workload.ts` declares these marks, and calls `coverageMarksOfEntry` for each entry of a run's
// log. Some marks need a "heavy" run, whose sizes go up to the store's limits (`sizes.ts`).

import { LIMITS } from "@raftkv/core";
import type { Command, Operation, RefusalReason } from "@raftkv/core/kv";
import type { JournalEntry } from "../history/mod.ts";
import { MUTATION_GENERATOR_BY_KIND } from "./atomic_writes.ts";
import { AUTH_CHANGE_GENERATOR_BY_KIND } from "./auth_changes.ts";
import { ETCD_OPERATION_GENERATOR_BY_KIND } from "./etcd.ts";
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
 * For each reason to refuse a command, the runs in which it can occur: runs with requests of any
 * size, only runs with large requests (`heavy`), or none.
 */
const REFUSALS: Readonly<Record<RefusalReason, "any" | "heavy" | "none">> = {
  session_expired: "any",
  idempotency_key_reused: "any",
  response_dropped: "any",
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

const LONGEST_KEY_MARK = "the longest key was stored";
const LARGEST_VALUE_MARK = "the largest value was stored";

/**
 * The coverage marks that need no large requests: each kind of command and operation, and most
 * refusals.
 */
export const COMMAND_COVERAGE_MARKS: readonly string[] = [
  ...Object.keys(ACTIONS).filter((kind) => kind !== "read").map((kind) => appliedMarkName(kind)),
  ...Object.keys(OPERATIONS).map((kind) => appliedMarkName("commit", kind)),
  ...Object.keys(MUTATION_GENERATOR_BY_KIND).map((kind) => appliedMarkName("atomic_write", kind)),
  ...Object.keys(ETCD_OPERATION_GENERATOR_BY_KIND).map((kind) => appliedMarkName("etcd_txn", kind)),
  ...Object.keys(AUTH_CHANGE_GENERATOR_BY_KIND).map((kind) => appliedMarkName("auth", kind)),
  ...reachableRefusalMarks("any"),
];

/** The coverage marks for the size limits. Most of them need a run with large requests. */
export const SIZE_LIMIT_COVERAGE_MARKS: readonly string[] = [
  LONGEST_KEY_MARK,
  LARGEST_VALUE_MARK,
  ...reachableRefusalMarks("heavy"),
];

/** Returns the coverage marks that a log entry reaches, by its command and its result. */
export function coverageMarksOfEntry({ command, result }: JournalEntry): readonly string[] {
  if (result.kind === "refused") return [refusedMarkName(result.reason)];
  if (result.kind === "committed" && !result.succeeded) return [];
  return [appliedMarkName(command.kind), ...new Set(coverageMarksOfOperations(command))];
}

function coverageMarksOfOperations(command: Command): readonly string[] {
  switch (command.kind) {
    case "auth":
      return [appliedMarkName(command.kind, command.change.kind)];
    case "atomic_write":
      return command.mutations.map(({ kind }) => appliedMarkName(command.kind, kind));
    case "etcd_txn":
      return command.operations.map(({ kind }) => appliedMarkName(command.kind, kind));
    case "commit": {
      const puts = command.operations.filter((operation) => operation.kind === "put");
      return [
        ...command.operations.map(({ kind }) => appliedMarkName(command.kind, kind)),
        ...puts.some(({ key }) => key.length === LIMITS.keyBytesMax) ? [LONGEST_KEY_MARK] : [],
        ...puts.some(({ value }) => value.length === LIMITS.valueBytesMax)
          ? [LARGEST_VALUE_MARK]
          : [],
      ];
    }
    default:
      return [];
  }
}

function reachableRefusalMarks(runs: "any" | "heavy"): string[] {
  return Object.entries(REFUSALS).flatMap(([reason, by]) =>
    by === runs ? [refusedMarkName(reason)] : []
  );
}

function appliedMarkName(...kinds: string[]): string {
  return `applied: ${kinds.join(" with ")}`;
}

function refusedMarkName(reason: string): string {
  return `refused: ${reason}`;
}
