// The requests of the workload to a client, whichever interface it speaks.

import type { Outcome, Timers } from "@raftkv/client";
import type { Dice } from "../world/dice.ts";
import type { Network } from "../world/network.ts";
import type { Process } from "../world/process.ts";

/** A key with a number as its value. */
export interface Entry {
  readonly key: string;
  readonly value: number;
  /** The number of writes that the key has had. */
  readonly version: number;
  /** The revision of the last one. */
  readonly revision: number;
}

/** The keys of HTTP, WebSocket and etcd, or those of a database of Deno KV. */
export type Keyspace = "keys" | "deno_kv";

/** The consistency of a read. */
export type Consistency = "linearizable" | "stale";

/** A message of a watch: where it starts, a key that was written, or a revision up to which it has had all. */
export type WatchMessage =
  | { readonly kind: "start" | "progress"; readonly revision: number }
  | { readonly kind: "put"; readonly key: string; readonly revision: number };

/** A client. Its requests reject with a {@linkcode Failure}, or with the client's own `KvError`. */
export interface StoreClient {
  readonly name: string;
  readonly keyspace: Keyspace;
  /** Whether it sends each request once, and so shows what the node has answered. */
  readonly isPlain: boolean;
  /** Writes a key, and returns the revision. */
  put(key: string, value: number): Promise<number>;
  /** Reads a key linearizably. */
  get(key: string): Promise<Entry | null>;
  /** Counts the keys with a prefix, and returns the revision at which it did. */
  count?(prefix: string, consistency: Consistency): Promise<{ count: number; revision: number }>;
  /** Watches a prefix from now on. After a compaction it starts again or ends. */
  watch?(prefix: string, signal: AbortSignal): AsyncGenerator<WatchMessage>;
  /** Waits for a lock, and calls `work` with a write that succeeds only while it holds the lock. */
  withLock?(work: (write: () => Promise<FencedWrite | null>) => Promise<void>): Promise<void>;
}

/** A write under a lock. */
export interface FencedWrite {
  /** The fencing token of the holder. */
  readonly token: number;
  readonly revision: number;
}

/** A request that the node has refused, or has not answered: the code is then `no_response`. */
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

/** Returns the failure of a request whose connection broke, or whose time is up. */
export function noResponse(error: unknown): Failure {
  return new Failure({ code: "no_response", outcome: "unknown", message: String(error) });
}

/** The surroundings of a client. */
export interface Program {
  readonly network: Network;
  readonly process: Process;
  readonly dice: Dice;
  /** The URLs of the nodes that it knows. A plain client uses the first. */
  readonly endpoints: readonly string[];
  /** Its bearer token, if it needs one. */
  readonly token?: string | undefined;
  /** The time of a request. */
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

/** Runs a request of a plain client, which gives up a while after the node should have answered. */
export async function withDeadline<T>(
  { process, timeoutMs }: Program,
  request: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const late = new AbortController();
  const cancel = process.after(
    timeoutMs + LATE_MS,
    () => late.abort(new Error("No response in time")),
  );
  try {
    return await request(late.signal);
  } finally {
    cancel();
  }
}

const LATE_MS = 1_000;
