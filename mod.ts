/**
 * RaftKV: a strongly consistent, replicated key-value store. Open a node inside your program, or
 * talk to a cluster that runs elsewhere: the store has one interface.
 *
 * | Name | Purpose |
 * | --- | --- |
 * | {@linkcode RaftKV} | opens a node in this process, with {@linkcode OpenOptions} |
 * | {@linkcode connect} | connects to a cluster |
 * | {@linkcode Kv} | the store that both return: keys, transactions, watches, leases and locks |
 * | {@linkcode KvError} | a request that failed, with its `code` and `outcome` |
 * | {@linkcode openKv} | connects to a cluster, with the interface of `Deno.Kv` |
 * | {@linkcode defineStateMachine} | defines a state of your own for nodes to replicate |
 *
 * {@linkcode when}, {@linkcode put} and their like build transactions. The other names are mostly
 * the types of arguments and results, and the classes of errors.
 *
 * @example A store of its own, in memory
 * ```ts
 * import { RaftKV } from "@raftkv/raftkv";
 *
 * await using kv = await RaftKV.open({ directory: ":memory:" });
 * await kv.put("name", "RaftKV");
 * const found = await kv.get("name");
 * console.log(found?.value); // RaftKV
 * ```
 *
 * @example A cluster elsewhere
 * ```ts
 * import { connect } from "@raftkv/raftkv";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * await using lock = await kv.lock("nightly-report");
 * console.log(`no earlier holder has as great a token as ${lock.token}`);
 * ```
 *
 * @example The HTTP API inside your own Hono app
 * ```ts
 * import { Hono } from "hono";
 * import { RaftKV } from "@raftkv/raftkv";
 *
 * const rootToken = crypto.randomUUID();
 * await using kv = await RaftKV.open({ directory: ":memory:", rootToken });
 * const app = new Hono().route("/store", kv.node.app);
 * await app.request("/store/v1/kv", { headers: { authorization: `Bearer ${rootToken}` } });
 * ```
 *
 * @module
 */

// Nodes inside your program.
export {
  ApiError,
  type Applied,
  type ApplyContext,
  CommandRefused,
  type DefinedStateMachine,
  defineStateMachine,
  deriveCa,
  type EmbeddedDenoKv,
  type EmbeddedDenoKvOptions,
  type EmbeddedKv,
  type EmbeddedNodeEvent,
  type MachineCallOptions,
  type MachineQueryOptions,
  type MachineResult,
  MachineVersionError,
  type Opener,
  type OpenOptions,
  RaftKV,
  type ReplicatedStateMachine,
  type RunningMachine,
  type StateMachineDefinition,
} from "@raftkv/embed";

// The client, and the interface of the store.
export {
  type AnswerHeader,
  type Auth,
  type AuthAnswer,
  type AuthorJson,
  type AuthSettings,
  type BookmarkEvent,
  type BulkOptions,
  bytesOf,
  type CaSource,
  type CertificateOptions,
  type ChangeJson,
  type ChangesAnswer,
  type Claim,
  ClaimLostError,
  type ClaimOptions,
  type Client,
  type ClusterMethods,
  type ClusterStatusAnswer,
  type Collection,
  type CollectionOptions,
  type Compacted,
  type Comparable,
  type Compare,
  connect,
  type ConnectedClient,
  type ConnectOptions,
  type Countable,
  type DeleteAnswer,
  type Deleted,
  type DeleteEvent,
  type DeleteResult,
  type DeleteSelection,
  type DiffAnswer,
  type Elected,
  type ElectOptions,
  type Entry,
  type EntryStore,
  type EventPlace,
  type FailureCode,
  type Fetch,
  type FolderAnswer,
  type Found,
  get,
  type GetAnswer,
  type HealthAnswer,
  type HistoryAnswer,
  increment,
  type IncrementBounds,
  type IncrementResult,
  type Json,
  type JsonShape,
  type Kept,
  type KeysAnswer,
  type KeyValueJson,
  type Kv,
  KvError,
  type KvErrorCode,
  type KvErrorDetail,
  type LastChangeAnswer,
  type LeaderAnswer,
  type Lease,
  type LeaseOptions,
  type LeaseTime,
  type Lifetime,
  type ListAnswer,
  type ListOptions,
  type ListPage,
  type ListPageOptions,
  type LockOptions,
  type MemberJson,
  type MembersAnswer,
  type MembersBody,
  type MemberUrlJson,
  type MemoryJson,
  type Mirror,
  type MirrorOptions,
  type MirrorState,
  type Namespace,
  type NewMemberJson,
  type NewTokenAnswer,
  type NodeAnswer,
  type NodeStatusJson,
  type OpenSocket,
  type Operations,
  type OptionsOf,
  type Outcome,
  type PastEntry,
  type PrefixDeleted,
  put,
  type PutAnswer,
  type PutEvent,
  type PutOptions,
  type PutResult,
  range,
  type RangeResult,
  rawJson,
  RawValue,
  type ReadOptions,
  type RegisterOptions,
  type Registration,
  type Relation,
  remove,
  removeAll,
  type RemoveOptions,
  type RequestOptions,
  type ResetEvent,
  type ResponseOf,
  type ResultsOf,
  type RevisionAtAnswer,
  type Right,
  type Role,
  type RoleBody,
  type RoleJson,
  type RollbackChange,
  type RollbackOptions,
  type RollbackPlan,
  type RollbackResult,
  type SamplesAnswer,
  SchemaError,
  type SearchAnswer,
  type Seen,
  type Selection,
  type SizesAnswer,
  type SkippedKey,
  type SkipReason,
  type SocketLike,
  type StandardIssue,
  type StandardResult,
  type StandardSchema,
  type Storable,
  type StoredEntry,
  type TakenSnapshotAnswer,
  type Timers,
  type TlsOptions,
  type TokenJson,
  type TokenOptions,
  type TokenSource,
  type Txn,
  type TxnAnswer,
  type TxnOperation,
  type TxnResult,
  under,
  type Value,
  type WatchEvent,
  type WatchOptions,
  when,
  whenCount,
  whenEvery,
  type WriteCondition,
  type Written,
} from "@raftkv/client";

// The interface of Deno KV.
export {
  type AtomicCheck,
  type AtomicOperation,
  type DenoKv,
  type KvChange,
  type KvCommitError,
  type KvCommitResult,
  type KvCronOptions,
  type KvCronRun,
  type KvCursorIterator,
  type KvDelivery,
  type KvEnqueueOptions,
  type KvEntry,
  type KvEntryMaybe,
  type KvFailedMessage,
  type KvKey,
  type KvKeyEntry,
  type KvKeyPart,
  type KvListenOptions,
  type KvListOptions,
  type KvListSelector,
  type KvMutation,
  type KvQueueOptions,
  type KvQueueStats,
  type KvReadOptions,
  type KvSetOptions,
  KvU64,
  type KvWatchPrefixOptions,
  openKv,
  type OpenKvOptions,
} from "@raftkv/denokv";

// A running node, its events, and the errors that end it or prevent its start.
export {
  ConfigError,
  CorruptLogError,
  DirectoryInUseError,
  DirectoryUnusableError,
  IdentityMismatchError,
  InvariantViolation,
  JoinRefusedError,
  type LogIndex,
  type LogLevel,
  LogSetBackError,
  LostLogError,
  type NodeEvent,
  type NodeId,
  type NodeIdentity,
  NoSpaceError,
  NotAMemberError,
  PortTakenError,
  type RunningNode,
  RunsTwiceError,
  StateDivergedError,
  StorageFullError,
  StoreFailedError,
  type Term,
  type TlsMode,
  UnknownFormatError,
  UnsupportedFormatError,
} from "@raftkv/server";
