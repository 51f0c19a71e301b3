// The interface through which the workloads use a client of any protocol: the native client, plain
// HTTP, etcd's gRPC or Deno KV. This file also has the types and helpers that those clients share.

import type { Outcome, StoredEntry, Timers, Value } from "@raftkv/client";
import type { Prng } from "../world/prng.ts";
import type { Network } from "../world/network.ts";
import type { Process } from "../world/process.ts";

/** A key with a number as its value, as a simulated client has read it. */
export interface Entry {
  readonly key: string;
  readonly value: number;
  /** The number of writes that the key has had. Deno KV's protocol does not report it. */
  readonly version?: number;
  /** The revision of the last write. */
  readonly revision: number;
}

/** The result of counting the keys with a prefix, and the revision at which they were counted. */
export interface KeyCountAtRevision {
  readonly count: number;
  readonly revision: number;
}

/** The consistency of a read. */
export type Consistency = "linearizable" | "stale";

/** An event of a watch. A deletion has the version 0. */
export interface WatchedChange {
  readonly kind: "change";
  readonly key: string;
  readonly value: Value;
  readonly version: number;
  readonly revision: number;
}

/**
 * A message of a watch. `start` gives the revision after which events follow, `progress` a revision
 * up to which all events have been delivered, and `change` one event.
 */
export type WatchMessage =
  | { readonly kind: "start"; readonly revision: number; readonly entries?: readonly StoredEntry[] }
  | { readonly kind: "progress"; readonly revision: number }
  | WatchedChange;

/**
 * The interface through which workloads use a client of any protocol. Its requests reject with a
 * {@linkcode Failure}, or with the client's own `KvError`.
 */
export interface StoreClient {
  /**
   * Returns the key that the store uses for a client's key. It is absent if the two are the same.
   */
  readonly storeKeyOf?: ((key: string) => string) | undefined;
  /**
   * Whether the client is plain: it sends each request once, to one node, and so shows that node's
   * response.
   */
  readonly isPlain: boolean;
  /** Writes a key, and returns the revision. */
  put(key: string, value: number): Promise<number>;
  /** Reads a key linearizably. */
  get(key: string): Promise<Entry | null>;
  /** Counts the keys with a prefix, and returns the count with the revision of the read. */
  readonly count?:
    | ((prefix: string, consistency: Consistency) => Promise<KeyCountAtRevision>)
    | undefined;
  /**
   * Watches a prefix from now on, until the signal aborts. If events that it needs were compacted,
   * the watch yields a new `start` or ends.
   */
  readonly watch?:
    | ((prefix: string, signal: AbortSignal) => AsyncGenerator<WatchMessage>)
    | undefined;
  /** Acquires the lock that the clients of this protocol share, and holds it during `work`. */
  readonly withLock?:
    | ((options: LockOptions, work: (hold: HeldLock) => Promise<void>) => Promise<void>)
    | undefined;
}

/**
 * The options of a lock: `ttl` is the seconds for which it outlives its holder, and `timeoutMs` is
 * the longest wait to acquire it.
 */
export interface LockOptions {
  readonly ttl: number;
  readonly timeoutMs: number;
}

/** A lock that a client has acquired. */
export interface HeldLock {
  /** Whether the client believes that it still holds the lock. Absent if it does not track that. */
  isHeld?(): boolean;
  /** Writes a key. Returns null if the store refuses, because the lock is lost. */
  put(key: string, value: number): Promise<FencedWrite | null>;
}

/** A write that succeeded under a lock. */
export interface FencedWrite {
  /** The fencing token of the holder. */
  readonly token: number;
  readonly revision: number;
}

/**
 * The error of a request that has failed. Its code is `no_response` if no response came.
 */
export class Failure extends Error {
  override readonly name = "Failure";
  readonly code: string;
  readonly outcome: Outcome;

  constructor({ code, outcome, message }: { code: string; outcome: Outcome; message: string }) {
    super(message);
    this.code = code;
    this.outcome = outcome;
  }
}

/**
 * Returns the `Failure` for a request that got no response, because its connection broke or it
 * timed out.
 */
export function noResponseFailure(error: unknown): Failure {
  return new Failure({ code: "no_response", outcome: "unknown", message: String(error) });
}

/** A simulated client program: its process, its network and its connection settings. */
export interface ClientProgram {
  readonly network: Network;
  readonly process: Process;
  readonly prng: Prng;
  /** The URLs of the nodes that the program knows. A plain client uses only the first. */
  readonly endpoints: readonly string[];
  /** The program's bearer token, if it needs one. */
  readonly token?: string | undefined;
  /** The timeout of each request. */
  readonly timeoutMs: number;
}

/** Returns the clock and timers of a process, as the real clients take them. */
export function timersOf(process: Process): Timers {
  return {
    nowMs: () => process.nowMs(),
    dateMs: () => process.dateMs(),
    after: (delayMs, callback) => process.after(Math.max(1, delayMs), callback),
  };
}

/**
 * Runs a request of a plain client. It aborts the request a second after the timeout, by which the
 * node should have responded.
 */
export async function withAbortAfterTimeoutGrace<T>(
  { timers, timeoutMs }: { readonly timers: Timers; readonly timeoutMs: number },
  request: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const late = new AbortController();
  const cancel = timers.after(
    timeoutMs + TIMEOUT_GRACE_MS,
    () => late.abort(new Error("No response in time")),
  );
  try {
    return await request(late.signal);
  } finally {
    cancel();
  }
}

const TIMEOUT_GRACE_MS = 1_000;
