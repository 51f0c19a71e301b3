// Splits a history into one smaller history for each key. The whole is linearizable only if each
// part is. `check_history.ts` searches the parts one by one, which is far faster than one search of
// the whole.
//
// The parts leave out:
//
// - Stale reads, reads at a past revision, and comparisons of revisions and leases. The state of a
//   single key cannot explain their results.
// - Keys with leases, because their expiry is not an operation of any client.
// - Keys that atomic writes of Deno KV change, because those responses contain no values, and keys
//   that etcd transactions change. `replay.ts` checks these keys.

import type {
  Compare,
  EtcdTxn,
  Key,
  Operation as Step,
  OperationResult,
  TxnRequest,
} from "@raftkv/core/kv";
import type { KeyChange, KeyOperation, KeyRequest, KeyResponse, KeyStep } from "./key_model.ts";
import { isOneKey, isWithin, type KvOperation, type ReadRequest } from "./kv_operation.ts";
import type { Outcome } from "./operation.ts";

/**
 * Splits a history into the operations on each key. It omits keys that `KEY_MODEL` cannot explain:
 * those with leases, and those that atomic writes of Deno KV or etcd transactions change.
 */
export function partitionByKey(history: readonly KvOperation[]): ReadonlyMap<Key, KeyOperation[]> {
  const named = new Set<Key>();
  const exempt = new Set<Key>();
  const prefixes = new Set<Key>();
  for (const { request } of history) {
    if (request.kind === "atomic_write") {
      for (const { kind, key } of request.mutations) {
        (kind === "delete_prefix" || kind === "set_versionstamped" ? prefixes : exempt).add(key);
      }
    }
    if (request.kind === "etcd_txn") collectEtcdWrittenKeys(request, exempt, prefixes);
    if (request.kind === "commit") collectNamedAndLeasedKeys(request, named, exempt);
    else if (request.kind === "read" && isOneKey(request)) named.add(request.start);
  }
  const keys = [...named].filter((key) => !exempt.has(key))
    .filter((key) => !prefixes.values().some((prefix) => key.startsWith(prefix)))
    .sort();
  const parts = new Map<Key, KeyOperation[]>(keys.map((key) => [key, []]));
  for (const operation of history) {
    for (const key of keysTouched(operation, keys)) {
      const part = projectOperationOnKey(operation, key);
      if (part !== null) parts.get(key)?.push(part);
    }
  }
  return parts;
}

/**
 * Adds the keys that an etcd transaction may change to `keys` and `prefixes`. It assumes that each
 * deleted range is one key or a prefix.
 */
function collectEtcdWrittenKeys(txn: EtcdTxn, keys: Set<Key>, prefixes: Set<Key>): void {
  for (const step of [...txn.operations, ...txn.otherwise]) {
    if (step.kind === "commit") collectEtcdWrittenKeys(step, keys, prefixes);
    if (step.kind === "put") keys.add(step.key);
    if (step.kind === "delete_range") (isOneKey(step) ? keys : prefixes).add(step.start);
  }
}

function collectNamedAndLeasedKeys(branches: TxnRequest, named: Set<Key>, exempt: Set<Key>): void {
  for (const step of [...branches.operations, ...branches.otherwise ?? []]) {
    if (step.kind === "commit") collectNamedAndLeasedKeys(step, named, exempt);
    if (!("key" in step)) continue;
    named.add(step.key);
    const hasLease = step.kind === "put" && (step.lease ?? step.ttlMs) !== undefined;
    if (hasLease) exempt.add(step.key);
  }
}

function keysTouched({ request }: KvOperation, keys: readonly Key[]): Iterable<Key> {
  if (request.kind === "read") {
    return isOneKey(request) ? [request.start] : keys.filter((key) => isWithin(request, key));
  }
  if (request.kind !== "commit") return [];
  const touched = new Set<Key>();
  const visit = ({ compares = [], operations, otherwise = [] }: TxnRequest) => {
    for (const compare of compares) if (isOneKey(compare)) touched.add(compare.start);
    for (const step of [...operations, ...otherwise]) {
      if (step.kind === "commit") visit(step);
      else if ("key" in step) touched.add(step.key);
      else for (const key of keys) if (isWithin(step, key)) touched.add(key);
    }
  };
  visit(request);
  return touched;
}

function projectOperationOnKey(operation: KvOperation, key: Key): KeyOperation | null {
  const { request, outcome } = operation;
  if (request.kind === "read") return projectReadOnKey(operation, request, key);
  if (request.kind !== "commit") return null;
  if (outcome.kind !== "answered") {
    return { ...operation, request: projectTransactionOnKey(request, null, key), outcome };
  }
  if (outcome.answer.kind !== "applied") return null;
  const { result } = outcome.answer;
  // A refused transaction had no effect.
  if (result.kind !== "committed") return null;
  return {
    ...operation,
    request: projectTransactionOnKey(request, result, key),
    outcome: { kind: "answered", answer: { succeeded: result.succeeded } },
  };
}

function projectReadOnKey(
  operation: KvOperation,
  request: ReadRequest,
  key: Key,
): KeyOperation | null {
  const { outcome } = operation;
  if (outcome.kind !== "answered" || outcome.answer.kind !== "read") return null;
  if (!request.isLinearizable || request.revision !== null) return null;
  const { records } = outcome.answer;
  const record = records.find((each) => each.key === key) ?? null;
  // A read that has reached its limit says nothing about the keys after its last record.
  const isShown = record !== null || records.length < request.limit ||
    (records.at(-1)?.key ?? "") > key;
  if (!isShown) return null;
  const step: KeyStep = {
    kind: "step",
    step: { kind: "get", key },
    result: { kind: "get", record },
  };
  return { ...operation, request: unconditionalRequest([step]), outcome: SUCCEEDED_KEY_OUTCOME };
}

/** Returns the part of a transaction, or of a nested transaction, that concerns `key`. */
function projectTransactionOnKey(
  branches: TxnRequest,
  answer: (KeyResponse & { readonly results: readonly OperationResult[] }) | null,
  key: Key,
): KeyRequest {
  const { compares = [], operations, otherwise = [] } = branches;
  const own = compares.filter((compare) => canKeyModelEvaluate(compare, key));
  const steps = (all: readonly Step[], isTaken: boolean) =>
    all.flatMap((step, place) =>
      projectStepOnKey(step, isTaken ? answer?.results[place] : undefined, key)
    );
  return {
    compares: own,
    dependsOnOthers: own.length < compares.length,
    operations: steps(operations, answer?.succeeded === true),
    otherwise: steps(otherwise, answer?.succeeded === false),
  };
}

function projectStepOnKey(step: Step, result: OperationResult | undefined, key: Key): KeyStep[] {
  switch (step.kind) {
    case "put":
    case "delete":
    case "get":
    case "increment":
      return step.key === key ? [{ kind: "step", step, result: result ?? null }] : [];
    case "delete_range": {
      const change: KeyChange = { kind: "delete", key };
      return isWithin(step, key) ? [{ kind: "step", step: change, result: null }] : [];
    }
    case "range": {
      const found = result?.kind === "range" && !result.keysOnly
        ? result.records.find((record) => record.key === key)
        : undefined;
      if (found === undefined) return [];
      const look: OperationResult = { kind: "get", record: found };
      return [{ kind: "step", step: { kind: "get", key }, result: look }];
    }
    case "commit": {
      const answer = result?.kind === "commit" ? result : null;
      return [{ kind: "nested", request: projectTransactionOnKey(step, answer, key), answer }];
    }
  }
}

function canKeyModelEvaluate(compare: Compare, key: Key): boolean {
  const isOwn = isOneKey(compare) && compare.start === key;
  return isOwn && ["value", "version", "count"].includes(compare.target);
}

function unconditionalRequest(operations: readonly KeyStep[]): KeyRequest {
  return { compares: [], dependsOnOthers: false, operations, otherwise: [] };
}

const SUCCEEDED_KEY_OUTCOME: Outcome<KeyResponse> = {
  kind: "answered",
  answer: { succeeded: true },
};
