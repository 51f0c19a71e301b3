/**
 * The client of RaftKV for Deno, Node and browsers. It finds the leader, avoids nodes that do not
 * respond, and retries requests; each write is applied at most once.
 *
 * ```ts
 * import { connect } from "@raftkv/client";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * await kv.put("db.host", "postgres.internal");
 * const entry = await kv.get("db.host");
 * ```
 *
 * @module
 */

export type { Claim, ClaimOptions, LockOptions } from "./lease/claim.ts";
export { ClaimLostError } from "./lease/claim_lost_error.ts";
export type { Client, ConnectedClient, Namespace, OptionsOf } from "./client.ts";
export {
  type BulkOptions,
  type PastEntry,
  type PrefixDeleted,
  type RollbackChange,
  type RollbackOptions,
  type RollbackPlan,
  type RollbackResult,
  SKIP_REASONS,
  type SkippedKey,
  type SkipReason,
} from "./bulk/mod.ts";
export type { ClusterMethods } from "./cluster.ts";
export type { Collection, CollectionOptions, EntryStore } from "./collection/collection.ts";
export {
  type Comparable,
  type Compare,
  type Countable,
  type Relation,
  type Seen,
  when,
  whenCount,
  whenEvery,
} from "./txn/compare.ts";
export type { Elected, Found, Kv, ListPage } from "./kv.ts";
export { type Kept, parseRaw, rawJson, RawValue } from "./wire/raw_json.ts";
export type { TokenSource } from "./connection/access_token.ts";
export { connect } from "./kv_client.ts";
export { KvError, type KvErrorCode, type KvErrorDetail } from "./kv_error.ts";
export type { RegisterOptions, Registration } from "./lease/registration.ts";
export type { Mirror, MirrorOptions, MirrorState } from "./watch/mirror.ts";
export type { Lease } from "./lease/lease.ts";
export type {
  ConnectOptions,
  ElectOptions,
  LeaseOptions,
  ListOptions,
  ListPageOptions,
  PutOptions,
  ReadOptions,
  RemoveOptions,
  WriteCondition,
} from "./options.ts";
export type { DeleteSelection } from "./txn/deletion.ts";
export { type Selection, under } from "./txn/selection.ts";
export {
  SchemaError,
  type StandardIssue,
  type StandardResult,
  type StandardSchema,
} from "./collection/standard_schema.ts";
export type { Operations, ResultsOf, Txn, TxnAnswer, TxnResult } from "./txn/txn.ts";
export {
  type DeleteResult,
  type Entry,
  get,
  increment,
  type IncrementBounds,
  type IncrementResult,
  type Lifetime,
  put,
  type PutResult,
  range,
  type RangeResult,
  remove,
  removeAll,
  type StoredEntry,
  type TxnOperation,
  type Written,
} from "./txn/txn_operation.ts";
export { bytesOf, type JsonShape, type Storable, type Value } from "./txn/value.ts";
export type {
  BookmarkEvent,
  DeleteEvent,
  EventPlace,
  PutEvent,
  ResetEvent,
  WatchEvent,
  WatchOptions,
} from "./watch/watch_event.ts";
export type { Fetch } from "./connection/http.ts";
export type { CaSource, TlsOptions } from "./runtime/tls_options.ts";
export type { RequestOptions } from "./request_options.ts";
export type { OpenSocket, SocketLike } from "./connection/socket.ts";
export type { Auth, CertificateOptions, TokenOptions } from "./auth.ts";
export type { Timers } from "./time/timers.ts";
export type {
  AnswerHeader,
  AuthAnswer,
  AuthorJson,
  AuthSettings,
  ChangeJson,
  ChangesAnswer,
  ClusterStatusAnswer,
  Compacted,
  DeleteAnswer,
  Deleted,
  DiffAnswer,
  FailureCode,
  FolderAnswer,
  GetAnswer,
  HealthAnswer,
  HistoryAnswer,
  Json,
  KeysAnswer,
  KeyValueJson,
  LastChangeAnswer,
  LeaderAnswer,
  LeaseTime,
  ListAnswer,
  MemberJson,
  MembersAnswer,
  MembersBody,
  MemberUrlJson,
  MemoryJson,
  NewMemberJson,
  NewTokenAnswer,
  NodeAnswer,
  NodeStatusJson,
  Outcome,
  PutAnswer,
  ResponseOf,
  RevisionAtAnswer,
  Right,
  Role,
  RoleBody,
  RoleJson,
  SamplesAnswer,
  SearchAnswer,
  SizesAnswer,
  TakenSnapshotAnswer,
  TokenJson,
} from "@raftkv/core/api";
