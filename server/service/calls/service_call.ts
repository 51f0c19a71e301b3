// The calls that the requests of HTTP, WebSockets, Deno KV and etcd's API become: what the node is to do,
// and how its result becomes the response. The interfaces differ only in how they read requests and write
// responses.

import { ApiError, CompactedFailure } from "@raftkv/core/api";
import {
  type Caller,
  type Command,
  type CommandResult,
  type KvReader,
  type Permission,
  permissionsOf,
  type Refused,
} from "@raftkv/core/kv";
import { ReplayedFailure } from "./error_response.ts";
import {
  type Callbacks,
  type CallOptions,
  type ReadConsistency,
  type ServingNode,
  type StoreService,
  TIMEOUT_MS_DEFAULT,
} from "../services.ts";
import type { ResponseInfo } from "../response_info.ts";
import type { ChunkedText } from "../../json/chunked_text.ts";
import type { Action } from "../../auth/audit_log.ts";
import type { Guard } from "../../auth/guard.ts";
import type { Pipeline } from "../../flow/mod.ts";

/** A response, the same over HTTP and WebSocket. */
export interface ServiceResponse {
  /** The body over HTTP, and the `result` of a message. A large one is still to be written. */
  readonly json: ChunkedText;
  /** The same text, if it is large and can be read part by part from a view of the store. */
  readonly parts?: Iterable<string>;
  /** The size of the value that `json` holds until it is written, if it is that of one key. */
  readonly valueBytes?: number;
  /** The revision that it reflects; the node's present one if not given. */
  readonly revision?: number;
  /** The `modRevision` of the single key that it is about, for the entity tag. */
  readonly modRevision?: number;
  /** Whether it is the response to an earlier attempt of the same request. */
  readonly replayed?: true;
}

/** A call of the node, and how its result becomes a response. */
export type ServiceCall<Result = ServiceResponse> =
  | ProposeCall<Result>
  | ReadCall<Result>
  | NodeCall<Result>;

/** A call that a node with any state machine serves. */
export type ClusterCall<Result = ServiceResponse> =
  | ReadCall<Result, ServingNode, unknown>
  | NodeCall<Result, ServingNode>;

/** Appends a command to the log. */
export interface ProposeCall<Result = ServiceResponse> extends CallOptions {
  readonly kind: "propose";
  readonly command: Command;
  /** Creates the response once the command is applied. */
  readonly respond: (accepted: Accepted) => Result;
  /** The time limit of a linearizable read before the call, so that the latest state decides. */
  readonly confirmMs?: number;
  /**
   * Runs before the proposal, if the caller may make it. It throws to refuse the command. It returns a
   * response if the command is needless, and else null.
   */
  readonly precheck?: (context: CallContext) => Result | null;
  /** Returns the call to make instead, if its command depends on the date. */
  readonly atDate?: (dateMs: number) => ProposeCall<Result>;
}

/** Reads the store. */
export interface ReadCall<Result = ServiceResponse, Service = StoreService, Reader = KvReader>
  extends CallOptions {
  readonly kind: "read";
  /** The permissions that the caller needs. */
  readonly needs: Permission | readonly Permission[];
  /** A read needs no other read before it. */
  readonly confirmMs?: never;
  /** The consistency of the read. */
  readonly freshness: ReadConsistency;
  /** Creates the response. It must read the store before it returns, not later. */
  readonly respond: (reader: Reader, context: CallContext<Service>) => Result | Promise<Result>;
}

/** Asks the node about itself or its cluster. */
export interface NodeCall<Result = ServiceResponse, Service = StoreService> {
  readonly kind: "node";
  /** The permission that the caller needs. */
  readonly needs: Permission;
  /** The time limit of a linearizable read before the call, so that the latest tokens decide. */
  readonly confirmMs?: number;
  /** The line that the audit log of this node gets when the call begins. */
  readonly audited?: Action;
  /** Creates the response. */
  readonly respond: (service: Service, caller: Caller) => Result | Promise<Result>;
}

/** The node of a call, and its caller. */
export interface CallContext<Service = StoreService> {
  readonly service: Service;
  readonly caller: Caller;
}

/** The caller of a call, and the callbacks for its end. */
export interface PendingCall<Result> extends Callbacks<Result> {
  readonly caller: Caller;
  /** The connection whose writes keep their order. */
  readonly client?: Pipeline | undefined;
}

/** The parts of a node that check a token. */
type TokenChecker = Pick<ServingNode, "guard" | "readThen">;

/** The result of a command that was not refused. */
export type Accepted = Exclude<CommandResult, Refused>;

/**
 * Executes a call if its caller may, with callbacks, which cost less than a promise for each of many
 * messages. Every call of every interface passes here once.
 */
export function start<Result>(
  service: StoreService,
  call: ServiceCall<Result>,
  pending: PendingCall<Result>,
): void {
  const denial = denialOf(service.guard, call, pending.caller);
  if (denial === null && call.confirmMs === undefined) return run(service, call, pending);
  const timeoutMs = call.confirmMs ?? (call.kind === "node" ? CONFIRM_MS : call.timeoutMs);
  confirmPermissions(service, { needs: needsOf(call), denial, timeoutMs }, {
    caller: pending.caller,
    client: pending.client,
    resolve: () => run(service, call, pending),
    reject: (thrown) => pending.reject(thrown),
  });
}

/**
 * Calls back if the caller has a valid token or needs none. An interface asks this before it reads a large
 * request, whose call it does not know yet.
 */
export function requireTokenThen(service: TokenChecker, pending: PendingCall<void>): void {
  const denial = service.guard.check(pending.caller, ANY_TOKEN);
  if (denial === null) return pending.resolve();
  confirmPermissions(service, { needs: ANY_TOKEN, denial, timeoutMs: TIMEOUT_MS_DEFAULT }, pending);
}

/**
 * Resolves if the caller has a valid token or needs none.
 *
 * @throws {ApiError} if it lacks one, or the node cannot tell
 */
export function requireToken(service: TokenChecker, caller: Caller): Promise<void> {
  return new Promise((resolve, reject) => requireTokenThen(service, { caller, resolve, reject }));
}

const ANY_TOKEN: readonly Permission[] = [{ kind: "token" }];

/** The time limit of the read that confirms the tokens, for calls that have none. */
const CONFIRM_MS = 1_000;

/** A check of permissions that waits for the latest tokens and roles. */
interface Confirmation {
  readonly needs: readonly Permission[];
  /** The result of the check by the node's present state. */
  readonly denial: ApiError | null;
  readonly timeoutMs: number;
}

/** Checks again after a linearizable read: the node may not have applied the latest tokens and roles. */
function confirmPermissions(
  service: TokenChecker,
  { needs, denial, timeoutMs }: Confirmation,
  pending: PendingCall<void>,
): void {
  const { guard } = service;
  const { caller, client } = pending;
  if (denial !== null && caller.credential === "" && !guard.isBehind) return pending.reject(denial);
  service.readThen({ consistency: "linearizable" }, { timeoutMs, client }, {
    resolve: () => {
      guard.pendingAuth = null;
      const latest = guard.check(caller, needs);
      if (latest === null) pending.resolve();
      else pending.reject(latest);
    },
    reject: (thrown) =>
      pending.reject(
        thrown instanceof ApiError
          ? new ApiError(thrown.code, thrown.message, "not_applied")
          : thrown,
      ),
  });
}

function denialOf(
  guard: Guard,
  call: ServiceCall<unknown>,
  caller: Caller,
): ApiError | null {
  return guard.isEnforced ? guard.check(caller, needsOf(call)) : null;
}

/** Returns the permissions that the caller of a call needs. */
export function needsOf(call: ServiceCall<unknown>): readonly Permission[] {
  const needs = call.kind === "propose" ? permissionsOf(call.command) : call.needs;
  return "kind" in needs ? [needs] : needs;
}

/** Executes a call. The store checks a command again where it applies it, and this a read where it reads. */
function run<Result>(
  service: StoreService,
  call: ServiceCall<Result>,
  pending: PendingCall<Result>,
): void {
  const { caller } = pending;
  const reject = (thrown: unknown) => pending.reject(thrown);
  switch (call.kind) {
    case "propose": {
      if (call.precheck !== undefined && maybeEndEarly(service, call.precheck, pending)) return;
      const { command, respond, timeoutMs, explain = false } =
        call.atDate?.(service.guard.dateMs()) ?? call;
      const { client } = pending;
      const { connection } = call;
      return service.proposeThen(command, { timeoutMs, explain, caller, client, connection }, {
        resolve: (result, served) => finish(pending, () => respond(acceptedOf(result)), served),
        reject,
      });
    }
    case "read":
      return service.readThen(call.freshness, call, {
        resolve: (reader, served) => {
          const denial = denialOf(service.guard, call, caller);
          if (denial !== null) return reject(denial);
          finish(pending, () => call.respond(reader, { service, caller }), served);
        },
        reject,
      });
    case "node":
      if (call.audited !== undefined) audit({ service, caller }, call.audited);
      return finish(pending, () => call.respond(service, caller));
  }
}

/** Ends a call whose precheck throws or has a response. Returns whether it did. */
function maybeEndEarly<Result>(
  service: StoreService,
  precheck: (context: CallContext) => Result | null,
  pending: PendingCall<Result>,
): boolean {
  let response: Result | null;
  try {
    response = precheck({ service, caller: pending.caller });
  } catch (thrown) {
    pending.reject(thrown);
    return true;
  }
  if (response !== null) pending.resolve(response);
  return response !== null;
}

function audit({ service: { guard, auditLog }, caller }: CallContext, action: Action): void {
  if (!guard.auth.isAudited) return;
  const { address, requestId } = caller;
  auditLog?.add({
    timeMs: guard.dateMs(),
    token: guard.tokenOf(caller)?.name ?? "",
    address,
    requestId,
  }, action);
}

/**
 * Executes a call.
 *
 * @throws {ApiError} if it is refused or times out
 */
export function execute<Result>(
  service: StoreService,
  call: ServiceCall<Result>,
  caller: Caller,
): Promise<Executed<Result>>;
/** Executes a call that needs no store. */
export function execute<Result>(
  service: ServingNode,
  call: ClusterCall<Result>,
  caller: Caller,
): Promise<Executed<Result>>;
export function execute<Result>(
  service: ServingNode,
  call: ServiceCall<Result>,
  caller: Caller,
): Promise<Executed<Result>> {
  return new Promise((resolve, reject) =>
    // The overloads give a call that uses the store only to a service that has one.
    start(service as StoreService, call, {
      caller,
      resolve: (result, served = {}) => resolve({ result, served }),
      reject,
    })
  );
}

/**
 * Repeats a read that was executed, and whose result the node has dropped. The caller must still have its
 * permissions when the node reads.
 *
 * @throws {ApiError} if it is refused or times out
 */
export function repeatRead<Result>(
  service: StoreService,
  call: ReadCall<Result>,
  caller: Caller,
): Promise<Executed<Result>> {
  return new Promise((resolve, reject) =>
    run(service, call, {
      caller,
      resolve: (result, served = {}) => resolve({ result, served }),
      reject,
    })
  );
}

/** The result of a call. */
export interface Executed<Result = ServiceResponse> {
  /** The response. */
  readonly result: Result;
  /** Details of how the node served it. */
  readonly served: ResponseInfo;
}

function finish<Result>(
  callbacks: Callbacks<Result>,
  respond: () => Result | Promise<Result>,
  served?: ResponseInfo,
): void {
  let response: Result | Promise<Result>;
  try {
    response = respond();
  } catch (thrown) {
    return callbacks.reject(thrown);
  }
  if (!(response instanceof Promise)) return callbacks.resolve(response, served);
  response.then(
    (result) => callbacks.resolve(result, served),
    (thrown) => callbacks.reject(thrown),
  );
}

/** Throws, since a command cannot have a result of this kind. */
export function unexpected(result: Accepted): never {
  throw new TypeError(`Cannot use the result of a command: It is of kind ${result.kind}`);
}

/**
 * Returns a result unless it is a refusal.
 *
 * @throws {ApiError} if it is one
 */
function acceptedOf(result: CommandResult): Accepted {
  if (result.kind !== "refused") return result;
  const failure = failureOfRefusal(result);
  throw result.replayed === true && failure instanceof ApiError
    ? new ReplayedFailure(failure)
    : failure;
}

function failureOfRefusal({ reason, revision = 0 }: Refused): Error {
  switch (reason) {
    case "compacted":
      return new CompactedFailure(revision);
    case "future_revision":
      return new ApiError(reason, `The store is at revision ${revision}.`);
    case "session_expired":
    case "idempotency_key_reused":
    case "not_an_integer":
    case "out_of_range":
    case "range_too_large":
    case "lease_not_found":
    case "lease_exists":
    case "lease_full":
    case "key_not_found":
    case "unauthenticated":
    case "permission_denied":
    case "role_not_found":
    case "token_not_found":
    case "token_exists":
    case "auth_full":
      return new ApiError(reason);
    case "malformed":
      return new TypeError("Cannot carry out a command: It was refused as malformed");
  }
}
