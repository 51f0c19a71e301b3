// Finds the writes that a full store admits, because they add little more than they delete. Listeners need
// them to claim and retry messages, and operators to steer a queue, whose backlog may be what fills the store.
//
// A message may grow a little only as it begins or ends a run, and the other keys that a queue may gain are
// limited in number. So no loop of a program's own writes grows a full store.

import { placeInQueueOf } from "../../queues/names.ts";
import type { KeyMutation } from "../commands/atomic_write.ts";
import type { Command } from "../commands/command.ts";
import type { TxnRequest } from "../commands/operation.ts";
import type { Key } from "../records/key.ts";
import type { KvState } from "../state.ts";
import { VERSIONSTAMP_BYTES } from "./growth.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "./overhead.ts";

/** The growth of a message in a run: enough to count an attempt, and for a large one its error. */
const RUN_GROWTH_MAX = { bytes: 128, fraction: 1 / 8 };
/** The number of claims that a queue can have in a full store, with and without ids each. */
const CLAIMS_MAX = 1_000;
/** The greatest size of the last part and the value of a lease, a signal, a pause or a trigger. */
const MARKER_BYTES_MAX = 128;

/**
 * Whether a command, if it were applied now, would add little more than it deletes. That is an atomic
 * write of Deno KV, or a transaction on the keys of queues.
 */
export function isExchange(state: KvState, command: Command): boolean {
  if (command.kind === "commit") return isQueueExchange(state, command, new Set());
  if (command.kind !== "atomic_write") return false;
  // It will fail, as a claim does that another listener has won.
  const isOutdated = command.checks.some(({ key, relation, revision }) =>
    relation === "=" && revision > 0 && revision <= state.revision &&
    state.records.get(key)?.modRevision !== revision
  );
  return isOutdated || addsLittle(state, command.mutations, new Set());
}

/** Each nested transaction must pay for itself, since the others may not run. */
function isQueueExchange(state: KvState, txn: TxnRequest, credited: Set<Key>): boolean {
  const mutations: KeyMutation[] = [];
  for (const each of txn.operations) {
    if (each.kind === "commit" && isQueueExchange(state, each, credited)) continue;
    if ((each.kind !== "put" && each.kind !== "delete") || !placeInQueueOf(each.key)) return false;
    if (each.kind === "delete") mutations.push(each);
    else if (each.lease || each.ttlMs) return false;
    else mutations.push({ kind: "set", key: each.key, value: each, expireAtMs: 0 });
  }
  return !txn.otherwise?.length && addsLittle(state, mutations, credited);
}

/** @param credited The keys whose stored records have already paid for something. */
function addsLittle(
  state: KvState,
  mutations: readonly KeyMutation[],
  credited: Set<Key>,
): boolean {
  let [growthBytes, allowanceBytes, isInQueues] = [0, 0, true];
  for (const mutation of mutations) {
    if ("operand" in mutation) return false;
    const { kind, key } = mutation;
    const folder = placeInQueueOf(key)?.folder;
    const isFirst = (kind === "delete" || kind === "set") && !credited.has(key);
    const stored = isFirst ? state.records.get(key) : undefined;
    let valueBytes = stored?.value.length;
    if (isFirst) credited.add(key);
    if ("value" in mutation) {
      valueBytes = mutation.value.value.length;
      const expires = mutation.expireAtMs > 0;
      if (kind === "set" && !expires && isMarker(state, key, valueBytes)) continue;
      const keyBytes = key.length + (kind === "set" ? 0 : VERSIONSTAMP_BYTES);
      growthBytes += recordBytesOf(keyBytes, valueBytes, { expires });
      isInQueues &&= folder !== undefined;
    }
    if (stored !== undefined) {
      growthBytes -= recordBytesOf(key.length, stored.value.length, {
        expires: stored.lease !== 0,
      });
    }
    if (valueBytes !== undefined && (folder === "running" || folder === "running+ids")) {
      allowanceBytes += RUN_GROWTH_MAX.bytes + RUN_GROWTH_MAX.fraction * valueBytes;
    }
  }
  return growthBytes <= (isInQueues ? allowanceBytes : 0);
}

/** Whether a key is a small one of which a queue that exists has only a limited number. */
function isMarker({ records }: KvState, key: Key, valueBytes: number): boolean {
  const { folder = "", prefix = "" } = placeInQueueOf(key) ?? {};
  const countIn = (name: string) => records.count(`${name}/` as Key, `${name}0` as Key);
  const isLease = folder === "leases" || folder === "leases+ids";
  const isSingle = key === prefix && ["signal", "paused", "trigger"].includes(folder);
  if (!(isLease || isSingle) || key.length - prefix.length + valueBytes > MARKER_BYTES_MAX) {
    return false;
  }
  if (records.get(key) !== undefined) return true;
  return countIn(prefix.slice(0, prefix.lastIndexOf("/"))) > 0 && countIn(prefix) < CLAIMS_MAX;
}

function recordBytesOf(
  keyBytes: number,
  valueBytes: number,
  { expires }: { readonly expires: boolean },
): number {
  const { treeKey, lease, leaseKey } = HEAP_OVERHEAD_BYTES_BY_ITEM;
  return 2 * keyBytes + valueBytes + treeKey + (expires ? keyBytes + lease + leaseKey : 0);
}
