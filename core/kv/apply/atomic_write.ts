// Executes an atomic write of Deno KV. It computes the final value of each key, and writes those
// values in one ordinary transaction.

import { LIMITS } from "../../limits.ts";
import type {
  AtomicWriteRequest,
  KeyMutation,
  RevisionCheck,
  SetMutation,
} from "../commands/atomic_write.ts";
import type { DeleteOperation } from "../commands/operation.ts";
import type { RefusalReason, TxnResponse } from "../commands/result.ts";
import { encodeNumeric } from "../records/deno_value.ts";
import { type Key, keyAfter } from "../records/key.ts";
import type { KvState } from "../state.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import { applyArithmetic, type MutationFault } from "./arithmetic.ts";
import { evaluateCompare } from "./compare.ts";
import { executeTxn, type ExpiringPut } from "./txn.ts";

/**
 * Executes an atomic write at the next revision. If a check fails, the revision does not advance,
 * and its results say for each check whether it holds.
 */
export function executeAtomicWrite(
  state: KvState,
  { checks, mutations }: AtomicWriteRequest,
): TxnResponse | RefusalReason {
  if (!checks.every((check) => revisionCheckPasses(state, check))) {
    const results = checks.map((
      check,
    ) => ({ kind: "commit", succeeded: revisionCheckPasses(state, check), results: [] } as const));
    return { kind: "committed", revision: state.revision, succeeded: false, results };
  }
  const plan = new FinalKeyWritePlanner(state);
  const outcome = plan.addAll(mutations)?.reason ??
    executeTxn(state, { operations: plan.operations });
  // The results are dropped: a session would otherwise cache one for each of up to a thousand keys.
  return typeof outcome === "string" ? outcome : { ...outcome, results: [] };
}

/**
 * Dry run of an atomic write: returns why its mutations would be refused now. Null if they would
 * not, or if a check fails.
 */
export function predictMutationFault(
  state: KvState,
  { checks, mutations }: AtomicWriteRequest,
): MutationFault | null {
  return checks.every((check) => revisionCheckPasses(state, check))
    ? new FinalKeyWritePlanner(state).addAll(mutations)
    : null;
}

function revisionCheckPasses(
  { records }: KvState,
  { key, relation, revision }: RevisionCheck,
): boolean {
  return evaluateCompare(records, {
    start: key,
    end: keyAfter(key),
    target: "mod",
    relation,
    operand: revision,
  });
}

/**
 * Works out the final put or deletion of each key that a list of mutations touches, without
 * changing the state.
 */
class FinalKeyWritePlanner {
  readonly #state: KvState;
  readonly #writes = new Map<Key, ExpiringPut | DeleteOperation>();
  #prefixKeys = 0;
  #prefixKeyBytes = 0;

  constructor(state: KvState) {
    this.#state = state;
  }

  get operations(): readonly (ExpiringPut | DeleteOperation)[] {
    return [...this.#writes.values()];
  }

  addAll(mutations: readonly KeyMutation[]): MutationFault | null {
    for (const mutation of mutations) {
      const fault = this.#add(mutation);
      if (fault !== null) return fault;
    }
    return null;
  }

  #add(mutation: KeyMutation): MutationFault | null {
    const { key } = mutation;
    if (mutation.kind === "delete_prefix") return this.#deletePrefix(key);
    if ("value" in mutation) this.#set(mutation);
    else if ("operand" in mutation) {
      const written = this.#writes.get(key);
      const stored = written?.kind === "delete"
        ? undefined
        : written ?? this.#state.records.get(key);
      const result = applyArithmetic(mutation, stored);
      if ("reason" in result) return result;
      this.#writes.set(key, { kind: "put", key, ...encodeNumeric(result) });
    } else this.#writes.set(key, { kind: "delete", key });
    return null;
  }

  #set({ kind, key: given, value: { encoding, value }, expireAtMs }: SetMutation): void {
    const { revision, clock, version } = this.#state;
    const key = kind === "set"
      ? given
      : `${given}'${(revision + 1).toString(16).padStart(16, "0")}0000'` as Key;
    const put = { kind: "put", key, encoding, value } as const;
    if (expireAtMs === 0) return void this.#writes.set(key, put);
    const ttlMs = Math.min(Math.max(1, expireAtMs - clock.dateMs), LIMITS.leaseTtlMsMax);
    const isDeadline = version >= STATE_VERSIONS.deadlines;
    const deadlineMs = isDeadline ? Math.min(expireAtMs, DATE_MS_MAX) : undefined;
    this.#writes.set(key, { ...put, ttlMs, deadlineMs });
  }

  #deletePrefix(prefix: Key): MutationFault | null {
    for (const { kind, key } of this.#writes.values()) {
      if (kind === "put" && key.startsWith(prefix)) this.#writes.delete(key);
    }
    const fits = () =>
      this.#prefixKeys <= LIMITS.commitRangeKeysMax &&
      this.#prefixKeyBytes <= LIMITS.commitRangeKeyBytesMax;
    this.#state.records.scan(prefix, (key) => {
      if (!key.startsWith(prefix)) return false;
      this.#writes.set(key, { kind: "delete", key });
      this.#prefixKeys++;
      this.#prefixKeyBytes += key.length;
      return fits();
    });
    return fits() ? null : TOO_MANY_DELETED_KEYS_FAULT;
  }
}

/** The latest time that a JavaScript `Date` can represent. */
const DATE_MS_MAX = 8.64e15;

const TOO_MANY_DELETED_KEYS_FAULT: MutationFault = {
  reason: "range_too_large",
  message: "The write would delete more than 4,096 keys, or 524,288 bytes of keys, by prefixes.",
};
