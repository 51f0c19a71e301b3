/**
 * The interface of `Deno.Kv` on a RaftKV cluster, for Deno and Node. It needs no `--unstable-kv`,
 * has queues, continues when a node fails, and applies each write at most once.
 *
 * ```ts
 * import { openKv } from "@raftkv/denokv";
 *
 * await using kv = await openKv({ endpoints: ["http://localhost:8001"] });
 * await kv.set(["users", "alice"], { name: "Alice" });
 * ```
 *
 * @module
 */

export { ClaimLostError, KvError } from "@raftkv/client";
export type {
  AtomicCheck,
  AtomicOperation,
  DenoKv,
  KvChange,
  KvCommitError,
  KvCommitResult,
  KvCronOptions,
  KvCronRun,
  KvCursorIterator,
  KvDelayedMessage,
  KvDelayedSelection,
  KvDelivery,
  KvEnqueueOptions,
  KvEntry,
  KvEntryMaybe,
  KvFailedMessage,
  KvKey,
  KvKeyEntry,
  KvKeyPart,
  KvListenOptions,
  KvListOptions,
  KvListSelector,
  KvMutation,
  KvQueueOptions,
  KvQueueStats,
  KvReadOptions,
  KvSchedule,
  KvSetOptions,
  KvWatchPrefixOptions,
} from "./deno_kv.ts";
export { KvU64 } from "./kv_u64.ts";
export { openKv, type OpenKvOptions } from "./open_kv.ts";
export { RetryAfterError, UnrecoverableError } from "./queue/errors.ts";
