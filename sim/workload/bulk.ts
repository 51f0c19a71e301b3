// Generates the requests that test the store's size limits: wide and deeply nested transactions,
// large responses, and ranges and leases with many keys. `generator.ts` lists the exported
// functions among the actions of a simulated client. `sizes.ts` decides how close a run gets to the
// limits.

import { LIMITS } from "@raftkv/core";
import type { Compare, KeyRange, Operation, TxnRequest } from "@raftkv/core/kv";
import { keyOf, randomHotOrColdKey, singleKeyRange, under } from "./keyspace.ts";
import type { KvClient } from "./kv_client.ts";
import { BUDGET_COST_PER_KEY_BYTES } from "./sizes.ts";

/**
 * Sends a transaction with a random nesting depth, and random numbers of operations and
 * comparisons.
 */
export function sendTxnOfRandomWidthAndDepth(client: KvClient): void {
  const { random, sizes } = client;
  const depth = sizes.upTo(LIMITS.commitDepthMax);
  const length = sizes.upTo(LIMITS.commitOperationsMax - (depth - 1), 6);
  const keyBytes = sizes.upTo(LIMITS.keyBytesMax, 8);
  const bytesEach = Math.floor(sizes.upTo(LIMITS.requestBytesMax, 500) / length) - keyBytes;
  const valueBytes = Math.min(Math.max(1, bytesEach), LIMITS.valueBytesMax);
  const readShare = client.oneOf([0, 0.5, 1]);
  const operations = Array.from({ length }, (_, at): Operation => {
    if (random() < readShare) return { kind: "get", key: randomHotOrColdKey(random) };
    const key = keyOf(at.toString(36).padEnd(keyBytes, "\xff"));
    return {
      kind: "put",
      key,
      value: client.filledValue(valueBytes),
      encoding: "bytes",
      prevKv: true,
    };
  });
  const compares = Array.from({ length: sizes.upTo(LIMITS.commitComparesMax, 4) }, (): Compare => {
    return {
      ...singleKeyRange(randomHotOrColdKey(random)),
      target: "lease",
      relation: "=",
      operand: 0,
    };
  });
  let txn: TxnRequest = { compares, operations };
  for (let level = 1; level < depth; level++) txn = { operations: [{ kind: "commit", ...txn }] };
  client.txn(txn);
}

/** Sends a transaction that writes a key and reads it many times, to produce a large response. */
export function provokeLargeResponse(client: KvClient): void {
  const key = randomHotOrColdKey(client.random);
  const length = client.oneOf([2, 8, 64]);
  const recordBytes = Math.ceil(client.sizes.around(LIMITS.commitAnswerBytesMax, 500) / length);
  const value = client.filledValue(Math.max(0, recordBytes - key.length));
  const gets = Array.from({ length }, (): Operation => ({ kind: "get", key }));
  client.txn({ operations: [{ kind: "put", key, value, encoding: "bytes" }, ...gets] });
}

/**
 * Fills a new range with keys, often about as many as a limit allows. Half of the time, the keys
 * share one lease. The client then compares, reads and deletes the whole range.
 */
export function exerciseRangeWithOptionalLease(client: KvClient): void {
  if (client.random() < 0.5) return fillReadAndDeleteRange(client, null);
  client.lease(
    { kind: "lease_grant", lease: 0, ttlMs: 5_000 },
    (lease) => fillReadAndDeleteRange(client, lease),
  );
}

function fillReadAndDeleteRange(client: KvClient, lease: number | null): void {
  const { sizes } = client;
  const prefix = `range/${client.uniqueName()}/`;
  const keyBytes = Math.max(prefix.length + 4, sizes.upTo(LIMITS.keyBytesMax, 32));
  const fitting = lease === null
    ? Math.min(LIMITS.commitRangeKeysMax, LIMITS.commitRangeKeyBytesMax / keyBytes)
    : Math.min(LIMITS.leaseKeysMax, LIMITS.leaseKeyBytesMax / keyBytes);
  const limit = client.random() < 0.8 ? fitting : Math.min(fitting, LIMITS.commitAnswerRecordsMax);
  const length = sizes.around(Math.floor(limit), 8);
  sizes.spend(length * BUDGET_COST_PER_KEY_BYTES);
  const left = Array.from({ length }, (_, at): Operation => ({
    kind: "put",
    key: keyOf(`${prefix}${at}`.padEnd(keyBytes, ".")),
    value: client.filledValue(1),
    encoding: "bytes",
    ...lease === null ? {} : { lease },
  }));
  const putNext = () => {
    const operations = left.splice(0, LIMITS.commitOperationsMax);
    client.txn({ operations }, (committed) => {
      if (committed !== null && left.length > 0) putNext();
      else readAndDeleteRange(client, under(prefix));
    });
  };
  putNext();
}

/** Compares and reads a range, and then deletes it in one of three ways. */
function readAndDeleteRange(client: KvClient, range: KeyRange): void {
  const { random, sizes } = client;
  const pages = Array.from({ length: sizes.upTo(4) }, (): Operation => ({
    kind: "range",
    ...range,
    limit: sizes.upTo(LIMITS.listItemsMax),
    descending: random() < 0.5,
    keysOnly: random() < 0.3,
    countOnly: random() < 0.1,
  }));
  const operand = client.value();
  const compares: Compare[] = [{ ...range, target: "value", relation: "!=", operand }];
  const deletion = { kind: "delete_range", ...range } as const;
  const mutations = [{ kind: "delete_prefix", key: range.start }] as const;
  client.txn(
    { compares, operations: pages },
    client.oneOf([
      () => client.txn({ operations: [deletion] }),
      () => client.txn({ operations: [{ ...deletion, prevKv: true }] }),
      () => client.write({ checks: [], mutations }),
    ]),
  );
}
