/**
 * Checks the shape of responses before the client uses them. Unknown fields are accepted, so that
 * an older client works with a newer server.
 *
 * @module
 */

import type {
  AuthAnswer,
  AuthorJson,
  ClusterStatusAnswer,
  DeleteAnswer,
  FailureBody,
  FailureCode,
  GetAnswer,
  HealthAnswer,
  KeyValueJson,
  LastChangeAnswer,
  LeaderAnswer,
  ListAnswer,
  MemberJson,
  MembersAnswer,
  MemoryJson,
  NewTokenAnswer,
  NodeStatusJson,
  Outcome,
  PutAnswer,
  RoleJson,
  SessionAnswer,
  TokenJson,
} from "@raftkv/core/api";
import { parseAnswer } from "./raw_json.ts";
import type { TxnAnswer } from "../txn/txn.ts";
import type { Written } from "../txn/txn_operation.ts";
import type { WatchMessage, WatchMessageEvent } from "../watch/watch_event.ts";

/** Whether a parsed JSON value has the shape of a `T`. */
export type Shape<T> = (value: unknown) => value is T;

type Check = (value: unknown) => boolean;

/** One check for each field of `T`, optional ones included. */
type Fields<T> = { readonly [Name in keyof Required<T>]: Check };

const text: Check = (value) => typeof value === "string";
const count: Check = (value) => typeof value === "number" && Number.isFinite(value);
const flag: Check = (value) => typeof value === "boolean";
const json: Check = (value) => value !== undefined;
const textOrNull: Check = (value) => value === null || text(value);
const optional = (check: Check): Check => (value) => value === undefined || check(value);
const listOf = (check: Check): Check => (value) => Array.isArray(value) && value.every(check);

function shape<T>(fields: Fields<T>): Shape<T> {
  const checks: readonly [string, Check][] = Object.entries(fields);
  return (value): value is T => {
    if (typeof value !== "object" || value === null) return false;
    const found = new Map<string, unknown>(Object.entries(value));
    return checks.every(([name, check]) => check(found.get(name)));
  };
}

const keyValueFields: Fields<KeyValueJson> = {
  key: text,
  value: json,
  encoding: optional((value) => value === "base64"),
  createRevision: count,
  modRevision: count,
  version: count,
  lease: optional(text),
};

/** Checks the response to `PUT /kv/:key`. */
export const isPutAnswer: Shape<PutAnswer> = shape<Omit<PutAnswer, "lease" | "prevKv">>({
  revision: count,
  key: text,
  createRevision: count,
  modRevision: count,
  version: count,
});

/** Checks the response to `GET /kv/:key`. */
export const isGetAnswer: Shape<GetAnswer> = shape<GetAnswer>({
  revision: count,
  ...keyValueFields,
});

/** Checks the response to `DELETE /kv/:key`. */
export const isDeleteAnswer: Shape<DeleteAnswer> = shape<Omit<DeleteAnswer, "prevKv">>({
  revision: count,
  key: text,
  deleted: count,
});

/** Checks the response to `GET /kv`. */
export const isListAnswer: Shape<ListAnswer> = shape<ListAnswer>({
  revision: count,
  items: listOf(shape<KeyValueJson>(keyValueFields)),
  cursor: textOrNull,
});

/** Checks the response to `GET /v1/kv?countOnly=true`. */
export const isCountAnswer: Shape<CountAnswer> = shape<CountAnswer>({
  revision: count,
  count,
});

/** A number of keys. */
export interface CountAnswer {
  readonly revision: number;
  readonly count: number;
}

/** Checks the response to `DELETE /v1/kv`. */
export const isDeleteRangeAnswer: Shape<DeleteRangeAnswer> = shape<DeleteRangeAnswer>({
  revision: count,
  deleted: count,
});

/** A number of deleted keys. */
export interface DeleteRangeAnswer {
  readonly revision: number;
  readonly deleted: number;
}

/** Checks the response to `POST /v1/increment`. */
export const isIncrementAnswer: Shape<IncrementAnswer> = shape<IncrementAnswer>({
  revision: count,
  value: (value) => typeof value === "string" && /^-?\d+$/.test(value),
  createRevision: count,
  modRevision: count,
  version: count,
});

/** The new value of a counter, as a string. */
export interface IncrementAnswer extends Written {
  readonly revision: number;
  readonly value: string;
}

/** Checks the response to `POST /v1/txn`. */
export const isTxnAnswer: Shape<TxnAnswer> = shape<TxnAnswer>({
  revision: count,
  succeeded: flag,
  responses: listOf((value) => typeof value === "object" && value !== null),
});

/** Checks the response to the routes of leases. */
export const isLeaseAnswer: Shape<LeaseAnswer> = shape<LeaseAnswer>({
  revision: count,
  lease: text,
});

/** The lease that was granted, renewed or revoked. */
export interface LeaseAnswer {
  readonly revision: number;
  readonly lease: string;
}

/** Checks the response to `GET /v1/leases/:id`. */
export const isLeaseTimeAnswer: Shape<LeaseTimeAnswer> = shape<LeaseTimeAnswer>({
  revision: count,
  lease: text,
  ttl: count,
  grantedTtl: count,
  keys: listOf(text),
});

/** The remaining time of a lease. */
export interface LeaseTimeAnswer {
  readonly revision: number;
  readonly lease: string;
  readonly ttl: number;
  readonly grantedTtl: number;
  readonly keys: readonly string[];
}

/** Checks the response to `GET /v1/leases`. */
export const isLeasesAnswer: Shape<LeasesAnswer> = shape<LeasesAnswer>({
  revision: count,
  leases: listOf(text),
  more: flag,
});

/** The ids of leases. */
export interface LeasesAnswer {
  readonly revision: number;
  readonly leases: readonly string[];
  readonly more: boolean;
}

/** Checks the response to `POST /v1/compact`. */
export const isCompactAnswer: Shape<CompactAnswer> = shape<CompactAnswer>({
  revision: count,
  compactRevision: count,
});

/** The first revision that can still be read. */
export interface CompactAnswer {
  readonly revision: number;
  readonly compactRevision: number;
}

const texts = listOf(text);
const tokenFields: Fields<TokenJson> = { name: text, roles: texts, expires: textOrNull };
const isToken = shape<TokenJson>(tokenFields);
const isAuthor = shape<AuthorJson>({ time: text, token: text, address: text, requestId: text });

/** The response of `GET /v1/auth`. */
export const isAuthAnswer: Shape<AuthAnswer> = shape<AuthAnswer>({
  enabled: flag,
  audit: flag,
  token: (value) => value === null || isToken(value),
});

/** The response to a change of settings, roles or tokens. */
export const isChanged: Shape<{ readonly revision: number }> = shape<{ readonly revision: number }>(
  { revision: count },
);

/** The response of `GET /v1/roles`. */
export const isRoles: Shape<{ readonly roles: readonly RoleJson[] }> = shape<
  { readonly roles: readonly RoleJson[] }
>({
  roles: listOf(shape<RoleJson>({ name: text, read: texts, write: texts, rights: texts })),
});

/** The response of `GET /v1/tokens`. */
export const isTokens: Shape<{ readonly tokens: readonly TokenJson[] }> = shape<
  { readonly tokens: readonly TokenJson[] }
>({
  tokens: listOf(isToken),
});

/** The response of `POST /v1/tokens`. */
export const isNewToken: Shape<NewTokenAnswer> = shape<NewTokenAnswer>({
  ...tokenFields,
  token: text,
});

/** The response of `GET /v1/audit/key`. */
export const isLastChange: Shape<LastChangeAnswer> = shape<LastChangeAnswer>({
  modRevision: count,
  author: (value) => value === null || isAuthor(value),
});

const isKeyValue = shape<KeyValueJson>(keyValueFields);
const prevKv = optional((value) => value === null || isKeyValue(value));

const isPutMessage = shape<Extract<WatchMessageEvent, { type: "put" }>>({
  type: (value) => value === "put",
  kv: isKeyValue,
  prevKv,
});

const isDeleteMessage = shape<Extract<WatchMessageEvent, { type: "delete" }>>({
  type: (value) => value === "delete",
  key: text,
  prevKv,
});

const isEvents = shape<Extract<WatchMessage, { type: "events" }>>({
  type: (value) => value === "events",
  revision: count,
  events: listOf((value) => isPutMessage(value) || isDeleteMessage(value)),
});

const isBookmark = shape<Extract<WatchMessage, { type: "bookmark" }>>({
  type: (value) => value === "bookmark",
  revision: count,
  leaderId: optional(textOrNull),
});

const isCompacted = shape<Extract<WatchMessage, { type: "compacted" }>>({
  type: (value) => value === "compacted",
  compactRevision: count,
});

/** One message of `GET /v1/watch`. */
export const isWatchMessage: Shape<WatchMessage> = (value): value is WatchMessage =>
  isEvents(value) || isBookmark(value) || isCompacted(value);

/** Checks the response to `POST /sessions`. */
export const isSessionAnswer: Shape<SessionAnswer> = shape<SessionAnswer>({
  revision: count,
  session: text,
});

/** Checks the response to `GET /cluster/leader`. */
export const isLeaderAnswer: Shape<LeaderAnswer> = shape<LeaderAnswer>({
  id: text,
  url: text,
  term: count,
});

/** Checks the response to `GET /cluster/members`, and of a change of them. */
export const isMembersAnswer: Shape<MembersAnswer> = shape<MembersAnswer>({
  clusterId: text,
  leaderId: textOrNull,
  index: count,
  joint: flag,
  committed: flag,
  members: listOf(shape<MemberJson>({
    id: text,
    url: text,
    role: text,
    replaces: optional(text),
    incarnation: optional(text),
  })),
});

/** Checks the response to `GET /cluster/status`. */
export const isClusterStatus: Shape<ClusterStatusAnswer> = shape<ClusterStatusAnswer>({
  clusterId: text,
  nodeId: text,
  leaderId: textOrNull,
  term: count,
  nodes: listOf(shape<NodeStatusJson>({
    id: text,
    url: text,
    reachable: flag,
    role: optional(text),
    term: optional(count),
    leaderId: optional(textOrNull),
    lastIndex: optional(count),
    commitIndex: optional(count),
    appliedIndex: optional(count),
    snapshotIndex: optional(count),
    revision: optional(count),
    clusterVersionMax: optional(count),
    clockSkewMs: optional(count),
  })),
  clusterVersion: optional(count),
  memory: optional(
    shape<MemoryJson>({ usedBytes: count, historyBytes: count, quotaBytes: count, level: text }),
  ),
  shortOfRoom: optional(flag),
});

/** Checks the response to `GET /health`, under 200 and 503 alike. */
export const isHealthAnswer: Shape<HealthAnswer> = shape<HealthAnswer>({
  status: (value) => value === "ok" || value === "unavailable",
  nodeId: text,
  clusterId: optional(text),
  role: text,
  leaderId: textOrNull,
  reason: optional(text),
  shortOfRoom: optional(flag),
});

/**
 * Checks a failure. Its own fields decide about retries, so the code may be unknown to this client.
 */
export const isFailure: Shape<FailureBody["error"]> = shape<FailureBody["error"]>({
  code: isFailureCode,
  message: text,
  retryable: flag,
  outcome: isOutcome,
  compactRevision: optional(count),
});

/** Checks the body of a failure. */
export const isFailureBody: Shape<FailureBody> = shape<FailureBody>({ error: isFailure });

function isFailureCode(value: unknown): value is FailureCode {
  return typeof value === "string" && /^[a-z_]+$/.test(value);
}

function isOutcome(value: unknown): value is Outcome {
  return value === "not_applied" || value === "unknown";
}

/** Parses JSON; returns undefined for any other text, which no shape accepts. */
export function parseJson(text: string): unknown {
  try {
    return parseAnswer(text);
  } catch {
    return undefined;
  }
}
