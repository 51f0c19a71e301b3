// A client of etcd's API that shares no code with the server. Messages have the form of the JSON gateway,
// except that keys and values are binary strings instead of base64.

/** The path of each method at the gateway, and its name in gRPC if the tests call it there. */
export const METHODS = {
  range: ["kv/range", "KV/Range"],
  put: ["kv/put", "KV/Put"],
  deleteRange: ["kv/deleterange", "KV/DeleteRange"],
  txn: ["kv/txn", "KV/Txn"],
  compact: ["kv/compaction", "KV/Compact"],
  watch: ["watch", "Watch/Watch"],
  grant: ["lease/grant", "Lease/LeaseGrant"],
  revoke: ["lease/revoke", "Lease/LeaseRevoke"],
  keepAlive: ["lease/keepalive", "Lease/LeaseKeepAlive"],
  timeToLive: ["lease/timetolive", "Lease/LeaseTimeToLive"],
  leases: ["lease/leases", "Lease/LeaseLeases"],
  status: ["maintenance/status", "Maintenance/Status"],
  alarm: ["maintenance/alarm", "Maintenance/Alarm"],
  lock: ["lock/lock"],
  unlock: ["lock/unlock"],
  campaign: ["election/campaign"],
  proclaim: ["election/proclaim"],
  leader: ["election/leader"],
  observe: ["election/observe"],
  resign: ["election/resign"],
} as const;

export type Method = keyof typeof METHODS;

export type Request = Readonly<Record<string, unknown>>;

export interface KeyValue {
  readonly key: string;
  readonly value?: string;
  readonly create_revision?: string;
  readonly mod_revision?: string;
  readonly version?: string;
  readonly lease?: string;
}

export interface WatchEvent {
  readonly type?: "DELETE";
  readonly kv: KeyValue;
  readonly prev_kv?: KeyValue;
}

/** A response, or a failure with `code` and `message`. It lists the fields that tests read. */
export interface Reply {
  readonly [field: string]: unknown;
  readonly code?: number;
  readonly message?: string;
  readonly header?: { readonly revision?: string; readonly member_id?: string };
  readonly kvs?: readonly KeyValue[];
  readonly events?: readonly WatchEvent[];
}

/** A call with a stream of responses. */
export interface Stream extends Disposable {
  /** Sends a further request. Only gRPC can. */
  send(request: Request): void;
  /** Waits for the next response or failure; returns null at the end. */
  next(): Promise<Reply | null>;
}

/** The connection to one node, over gRPC or the gateway. */
export interface EtcdClient extends Disposable {
  call(method: Method, request?: Request): Promise<Reply>;
  stream(method: Method, first: Request): Stream;
}

/** The credentials of a client. */
export interface Credentials {
  readonly token?: string;
  readonly tls?: { readonly ca: string; readonly cert?: string; readonly key?: string };
}

/** Far longer than any call takes. */
export const CALL_MS_MAX = 120_000;

const BYTES_FIELDS = ["key", "keys", "value", "range_end"];

/** Returns a copy of a message with all its keys and values converted: by `btoa` or `atob`. */
export function withBytes<T>(message: T, convert: (text: string) => string): T {
  const visit = (value: unknown, field: string): unknown => {
    if (typeof value === "string") return BYTES_FIELDS.includes(field) ? convert(value) : value;
    if (Array.isArray(value)) return value.map((item) => visit(item, field));
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(
      Object.entries(value).map(([name, each]) => [name, visit(each, name)]),
    );
  };
  return visit(message, "") as T;
}

/** Returns the fields that select all keys with a prefix. */
export function prefix(key: string): { key: string; range_end: string } {
  const next = String.fromCharCode(key.charCodeAt(key.length - 1) + 1);
  return { key, range_end: key.slice(0, -1) + next };
}

/** The fields that select all keys. */
export const ALL_KEYS = { key: "\0", range_end: "\0" };

/** Returns the revision in the header of a response. */
export function revisionOf(reply: Reply | null): number {
  return Number(reply?.header?.revision ?? 0);
}
