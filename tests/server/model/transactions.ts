// The transaction that a write of the interface stands for, and that transaction as the store takes it.

import type * as kv from "@raftkv/core/kv";
import type { Action, Compare, Operation, Tag, Txn } from "./actions.ts";
import { boundsOf, keyOf, overlap, type Range } from "./values.ts";

/** An action that is one transaction. */
export type Write = Extract<Action, { do: "put" | "delete" | "deleteRange" | "txn" | "increment" }>;

/** A write as the one transaction that it is. */
export function txnOf(action: Write): Txn {
  const only = (operation: Operation): Txn => ({
    compare: [],
    success: [operation],
    failure: [],
  });
  switch (action.do) {
    case "txn":
      return action.txn;
    case "increment":
      return only(action.operation);
    case "deleteRange":
      return only({ do: "delete", range: action.range, prevKv: action.prevKv });
    case "put": {
      const { key, value, prevKv, end } = action;
      return conditional(action, { do: "put", key, value, prevKv, ...end });
    }
    case "delete":
      return conditional(action, {
        do: "delete",
        range: { key: action.key },
        prevKv: action.prevKv,
      });
  }
}

function conditional(
  { key, ifMatch, ifNoneMatch }: Extract<Write, { do: "put" | "delete" }>,
  operation: Operation,
): Txn {
  const compare: Compare[] = [];
  const demand = (tag: Tag | null, [ofAny, ofOne]: readonly Compare["result"][]) => {
    if (tag === null) return;
    const [target, result, operand] = tag === "*" ? ["version", ofAny!, 0] : ["mod", ofOne!, tag];
    compare.push({ range: { key }, target, result, operand } as Compare);
  };
  demand(ifMatch, [">", "="]);
  demand(ifNoneMatch, ["=", "!="]);
  const failure: Operation[] = compare.length === 0 ? [] : [{ do: "get", key }];
  return { compare, success: [operation], failure };
}

/** Returns a transaction in the terms of the store. */
export function txnRequestOf({ compare, success, failure }: Txn): kv.TxnRequest {
  return {
    compares: compare.map(storeCompareOf),
    operations: success.map(storeOperationOf),
    otherwise: failure.map(storeOperationOf),
  };
}

function storeCompareOf({ range, target, result, operand }: Compare): kv.Compare {
  const stored = typeof operand === "number" ? operand : operand.bytes;
  return { ...boundsOf(range), target, relation: result, operand: stored } as kv.Compare;
}

function storeOperationOf(operation: Operation): kv.Operation {
  const prevKv = "prevKv" in operation && operation.prevKv ? { prevKv: true } as const : {};
  switch (operation.do) {
    case "get":
      return { kind: "get", key: keyOf(operation.key) };
    case "put": {
      const { key, value, lease, ttl } = operation;
      return {
        kind: "put",
        key: keyOf(key),
        value: value.bytes,
        encoding: value.encoding,
        ...prevKv,
        ...lease === undefined ? {} : { lease },
        ...ttl === undefined ? {} : { ttlMs: ttl * 1_000 },
      };
    }
    case "delete":
      return { kind: "delete_range", ...boundsOf(operation.range), ...prevKv };
    case "range": {
      const { range, limit, order, keysOnly, countOnly } = operation;
      const descending = order === "desc";
      return { kind: "range", ...boundsOf(range), limit, descending, keysOnly, countOnly };
    }
    case "increment": {
      const { do: _, key, ...amounts } = operation;
      return { kind: "increment", key: keyOf(key), ...amounts };
    }
    case "txn":
      return { kind: "commit", ...txnRequestOf(operation.txn) };
  }
}

/** Whether there is a way through a transaction on which a key may be written twice. */
export function writesTwice({ success, failure }: Txn): boolean {
  return [...waysThrough(success), ...waysThrough(failure)].some((written) =>
    written.some((range, at) => written.slice(at + 1).some((other) => overlap(range, other)))
  );
}

/** The ranges written on each path through some operations. */
function waysThrough(operations: readonly Operation[]): Range[][] {
  let ways: Range[][] = [[]];
  for (const operation of operations) {
    const next = writtenBy(operation);
    ways = ways.flatMap((way) => next.map((written) => [...way, ...written]));
  }
  return ways;
}

function writtenBy(operation: Operation): Range[][] {
  switch (operation.do) {
    case "put":
    case "increment":
      return [[{ key: operation.key }]];
    case "delete":
      return [[operation.range]];
    case "txn": {
      const { success, failure } = operation.txn;
      return [...waysThrough(success), ...waysThrough(failure)];
    }
    default:
      return [[]];
  }
}
