// Finds the atomic writes that a full store admits, because they add little more than they delete.
// Listeners need them to claim and retry messages, and the backlog may be what fills the store.
//
// Only the keys of queues may add anything, so no other loop of writes can grow a full store.

import { placeInQueueOf } from "../../queues/names.ts";
import type { AtomicWriteRequest } from "../commands/atomic_write.ts";
import type { Key } from "../records/key.ts";
import type { KvState } from "../state.ts";
import { VERSIONSTAMP_BYTES } from "./growth.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "./overhead.ts";

/** The growth of a message that moves: enough to count an attempt, and for a large one its error. */
const MOVE_GROWTH_MAX = { bytes: 128, fraction: 1 / 8 };
/** The number of claims that a queue can have in a full store, with and without ids each. */
const CLAIMS_MAX = 1_000;
/** The greatest size of the last part and the value of a lease or a signal key. */
const MARKER_BYTES_MAX = 128;

/** Whether an atomic write, if it were applied now, would add little more than it deletes. */
export function isExchange(state: KvState, { checks, mutations }: AtomicWriteRequest): boolean {
  const { records } = state;
  // It will fail, as a claim does that another listener has won.
  const isOutdated = checks.some(({ key, relation, revision }) =>
    relation === "=" && revision > 0 && revision <= state.revision &&
    records.get(key)?.modRevision !== revision
  );
  if (isOutdated) return true;
  const credited = new Set<Key>();
  let [growthBytes, newMarkers, hasMoved] = [0, 0, false];
  for (const mutation of mutations) {
    if ("operand" in mutation) return false;
    const { kind, key } = mutation;
    const stored = kind === "delete" || kind === "set" ? records.get(key) : undefined;
    if ("value" in mutation) {
      const valueBytes = mutation.value.value.length;
      if (kind === "set" && mutation.expireAtMs === 0 && isMarker(state, key, valueBytes)) {
        if (stored === undefined && !credited.has(key)) newMarkers++;
        credited.add(key);
        continue;
      }
      const keyBytes = key.length + (kind === "set" ? 0 : VERSIONSTAMP_BYTES);
      growthBytes += recordBytesOf(keyBytes, valueBytes, { expires: mutation.expireAtMs > 0 });
    }
    if (stored === undefined || credited.has(key)) continue;
    credited.add(key);
    const expires = stored.lease !== 0;
    const storedBytes = recordBytesOf(key.length, stored.value.length, { expires });
    growthBytes -= storedBytes;
    if (kind !== "delete" || placeInQueueOf(key) === null) continue;
    hasMoved = true;
    growthBytes -= MOVE_GROWTH_MAX.bytes + MOVE_GROWTH_MAX.fraction * stored.value.length;
  }
  return growthBytes <= 0 && newMarkers <= (hasMoved ? 2 : 0);
}

/** Whether a key is the signal of a queue, or one of its leases. Their number is limited instead. */
function isMarker({ records }: KvState, key: Key, valueBytes: number): boolean {
  const { folder, prefix = "" } = placeInQueueOf(key) ?? {};
  if (key.length - prefix.length + valueBytes > MARKER_BYTES_MAX) return false;
  if (folder !== "leases" && folder !== "leases+ids") return folder === "signal" && key === prefix;
  return records.get(key) !== undefined ||
    records.count(`${prefix}/` as Key, `${prefix}0` as Key) < CLAIMS_MAX;
}

function recordBytesOf(
  keyBytes: number,
  valueBytes: number,
  { expires }: { readonly expires: boolean },
): number {
  const { treeKey, lease, leaseKey } = HEAP_OVERHEAD_BYTES_BY_ITEM;
  return 2 * keyBytes + valueBytes + treeKey + (expires ? keyBytes + lease + leaseKey : 0);
}
