// What may be asked of the interface, as a request and not yet as HTTP.

import { deletionOf, type Range, type Value } from "./values.ts";

/** Through which route a key is reached. */
export type RouteKind = "kv" | "v1" | "byQuery";

/** `*`, or a revision. */
export type Tag = "*" | number;

/** The idempotency key of a write, or its sequence number in a session; `null` if it has neither. */
export type Once = string | { readonly session: number; readonly sequence: number } | null;

/** A place in the past, counted back from the present; null if none is asked for. */
export type Back = number | null;

/** A condition of a transaction. */
export interface Compare {
  readonly range: Range;
  readonly target: "value" | "version" | "create" | "mod" | "lease" | "count";
  readonly result: "=" | "!=" | "<" | ">";
  readonly operand: Value | number;
}

/** A step of a transaction. */
export type Operation =
  | { readonly do: "get"; readonly key: string }
  | {
    readonly do: "put";
    readonly key: string;
    readonly value: Value;
    readonly prevKv: boolean;
    readonly lease?: number;
    readonly ttl?: number;
  }
  | { readonly do: "delete"; readonly range: Range; readonly prevKv: boolean }
  | {
    readonly do: "range";
    readonly range: Range;
    readonly limit: number;
    readonly order: "asc" | "desc";
    readonly keysOnly: boolean;
    readonly countOnly: boolean;
  }
  | {
    readonly do: "increment";
    readonly key: string;
    readonly delta: bigint;
    readonly min?: bigint;
    readonly max?: bigint;
  }
  | { readonly do: "txn"; readonly txn: Txn };

/** Conditions, and the operations for either outcome. */
export interface Txn {
  readonly compare: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

/** One request. */
export type Action =
  | {
    readonly do: "get";
    readonly route: RouteKind;
    readonly key: string;
    readonly back: Back;
    readonly raw: boolean;
    /** Whether the client says that it holds what stands there. */
    readonly holds: boolean;
    readonly head: boolean;
  }
  | {
    readonly do: "put";
    readonly route: RouteKind;
    readonly key: string;
    readonly value: Value;
    readonly raw: boolean;
    readonly prevKv: boolean;
    readonly end: { readonly lease?: number; readonly ttl?: number };
    readonly ifMatch: Tag | null;
    readonly ifNoneMatch: Tag | null;
    readonly once: Once;
  }
  | {
    readonly do: "delete";
    readonly route: RouteKind;
    readonly key: string;
    readonly prevKv: boolean;
    readonly ifMatch: Tag | null;
    readonly ifNoneMatch: Tag | null;
    readonly once: Once;
  }
  | {
    readonly do: "list";
    readonly route: "kv" | "v1" | "lines";
    readonly range: Range;
    readonly back: Back;
    readonly order: "asc" | "desc";
    readonly limit: number | null;
    readonly keysOnly: boolean;
    /** Put to some key between two pages. */
    readonly between: string | null;
  }
  | { readonly do: "count"; readonly range: Range; readonly back: Back }
  | {
    readonly do: "deleteRange";
    readonly range: Range;
    readonly prevKv: boolean;
    readonly once: Once;
  }
  | { readonly do: "txn"; readonly txn: Txn; readonly once: Once }
  | {
    readonly do: "increment";
    readonly operation: Operation & { readonly do: "increment" };
    readonly once: Once;
  }
  | {
    readonly do: "grant";
    readonly ttl: number;
    readonly lease: number | null;
    readonly once: Once;
  }
  | { readonly do: "keepAlive" | "revoke"; readonly lease: number; readonly once: Once }
  | { readonly do: "timeToLive"; readonly lease: number }
  | { readonly do: "leases"; readonly after: number; readonly limit: number }
  | { readonly do: "compact"; readonly back: number; readonly once: Once }
  | { readonly do: "openSession" }
  | {
    readonly do: "watch";
    readonly range: Range;
    readonly back: Back;
    readonly prevKv: boolean;
    readonly only: "put" | "delete" | null;
    readonly resumes: boolean;
  }
  /** No request: time passes. */
  | { readonly do: "wait"; readonly ms: number };

/** A request as it goes over HTTP. */
export interface Call {
  readonly method: string;
  readonly path: string;
  readonly query: readonly (readonly [name: string, value: string])[];
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array | null;
  /** More of the query, as it stands. */
  readonly raw?: string;
}

/** The body of a transaction, as JSON. */
export function txnJson({ compare, success, failure }: Txn): string {
  const parts = [
    ...(compare.length === 0 ? [] : [`"compare":[${compare.map(compareJson).join(",")}]`]),
    ...(success.length === 0 ? [] : [`"success":[${success.map(operationJson).join(",")}]`]),
    ...(failure.length === 0 ? [] : [`"failure":[${failure.map(operationJson).join(",")}]`]),
  ];
  return `{${parts.join(",")}}`;
}

function compareJson({ range, target, result, operand }: Compare): string {
  const value = typeof operand === "number" ? `"value":${operand}` : operand.sent;
  return `{${rangeJson(range)},"target":"${target}","result":"${result}",${value}}`;
}

function operationJson(operation: Operation): string {
  switch (operation.do) {
    case "get":
      return `{"get":{"key":${JSON.stringify(operation.key)}}}`;
    case "put": {
      const { key, value, prevKv, lease, ttl } = operation;
      return `{"put":{"key":${JSON.stringify(key)},${value.sent}${prevKv ? ',"prevKv":true' : ""}` +
        `${lease === undefined ? "" : `,"lease":${lease}`}` +
        `${ttl === undefined ? "" : `,"ttl":"${ttl}"`}}}`;
    }
    case "delete":
      return `{"delete":{${rangeJson(deletionOf(operation.range))},"prevKv":${operation.prevKv}}}`;
    case "range": {
      const { range, limit, order, keysOnly, countOnly } = operation;
      return `{"range":{${rangeJson(range)},"limit":${limit},"order":"${order}",` +
        `"keysOnly":${keysOnly},"countOnly":${countOnly}}}`;
    }
    case "increment":
      return `{"increment":${incrementJson(operation)}}`;
    case "txn":
      return `{"txn":${txnJson(operation.txn)}}`;
  }
}

/** An increment, as JSON: its numbers in digits. */
export function incrementJson(
  { key, delta, min, max }: Operation & { readonly do: "increment" },
): string {
  return `{"key":${JSON.stringify(key)},"delta":${delta}` +
    `${min === undefined ? "" : `,"min":"${min}"`}${max === undefined ? "" : `,"max":${max}`}}`;
}

function rangeJson(range: object): string {
  return Object.entries(range).map(([name, text]) => `"${name}":${JSON.stringify(text)}`).join(",");
}
