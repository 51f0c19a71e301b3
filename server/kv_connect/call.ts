// The node and the request, as the operations of KV Connect see them.

import type { Caller, KvReader, KvStateMachine, Permission } from "@raftkv/core/kv";
import { authorizeAndAwaitCall } from "../service/calls/service_call.ts";
import type { StoreService } from "../service/services.ts";
import type { Database } from "./database.ts";
import type { Semaphore } from "../flow/mod.ts";

/** The node that serves the databases. */
export interface DatabaseServingNode {
  readonly service: StoreService;
  readonly machine: KvStateMachine;
  /** Limits how many large reads run at the same time, for Deno KV and etcd's API together. */
  readonly largeReads: Semaphore;
  readonly onInternalError: (thrown: unknown) => void;
}

/** A request to a database. */
export interface DatabaseCall {
  readonly node: DatabaseServingNode;
  readonly database: Database;
  readonly caller: Caller;
  /** Identifies the request's connection, if it has one. */
  readonly connection?: object | undefined;
  /** Called once a write has its place among those of its connection. */
  readonly onQueued?: (() => void) | undefined;
  readonly timeoutMs: number;
  /** Whether the client is `Deno.openKv`, which cannot read the serialized forms that only Node has. */
  readonly isDenoClient: boolean;
  /** Whether the client has asked for JSON and text as they are stored. */
  readonly takesJson?: boolean | undefined;
}

/**
 * Checks the caller's permissions, and then runs `respond` in a linearizable read.
 *
 * @throws {ApiError} if the caller lacks a permission, or the cluster a quorum
 */
export async function readLinearizably<Result>(
  { node, caller, timeoutMs }: DatabaseCall,
  { needs, respond }: {
    readonly needs: readonly Permission[];
    readonly respond: (reader: KvReader) => Result | Promise<Result>;
  },
): Promise<Result> {
  const call = { kind: "read", needs, freshness: LINEARIZABLE, timeoutMs, respond } as const;
  return (await authorizeAndAwaitCall(node.service, call, caller)).result;
}

/** The consistency of all reads. The protocol does not say which one a client wants. */
export const LINEARIZABLE = { consistency: "linearizable" } as const;
