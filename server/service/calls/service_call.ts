// The calls that the requests of HTTP, WebSockets, Deno KV and etcd's API become: what the node is to do,
// and how its result becomes the response. The interfaces differ only in how they read requests and write
// responses.

import { ApiError, CompactedFailure, type DirectResponse } from "@raftkv/core/api";
import type {
  Caller,
  Command,
  CommandResult,
  KvReader,
  KvView,
  Permission,
  Refused,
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
import type { AuditAction } from "../../auth/audit_log.ts";
import type { Guard } from "../../auth/guard.ts";
import { permissionsToPropose } from "../../auth/undelivered_keys.ts";

/** A response, the same over HTTP and WebSocket. */
export interface ServiceResponse {
  /**
   * The JSON of the HTTP body, or of the `result` of a WebSocket message. A large one is a
   * generator that still has to write it.
   */
  readonly json: ChunkedText;
  /** The result for the node's own process, in place of `json`, which is then empty. */
  readonly direct?: Pick<DirectResponse, "entries" | "message">;
  /**
   * Opens a view, and returns the same JSON in short parts that are read from it. Null if the store
   * no longer has the revision. Only a large page of a range has this.
   */
  readonly openParts?: () => { readonly view: KvView; readonly parts: Iterable<string> } | null;
  /** For the read of one key: the size of the value that `json` keeps in memory until it is written. */
  readonly valueBytes?: number;
  /** The store revision that the response reflects; by default the node's current revision. */
  readonly revision?: number;
  /** For the read or the put of one key: its `modRevision`, which becomes the entity tag. */
  readonly modRevision?: number;
  /** Whether it is the response to an earlier attempt of the same request. */
  readonly replayed?: true;
}

/**
 * What a request asks the node to do, whichever protocol it came by, and how the result becomes a
 * response.
 */
export type ServiceCall<Result = ServiceResponse> =
  | ProposeCall<Result>
  | ReadCall<Result>
  | NodeFunctionCall<Result>;

/** A call that a node with any state machine serves. */
export type AnyMachineCall<Result = ServiceResponse> =
  | ReadCall<Result, ServingNode, unknown>
  | NodeFunctionCall<Result, ServingNode>;

/** A call that proposes a command to the Raft log. */
export interface ProposeCall<Result = ServiceResponse> extends CallOptions {
  readonly kind: "propose";
  readonly command: Command;
  /** Creates the response once the command is applied. */
  readonly respond: (accepted: AcceptedResult) => Result;
  /**
   * If set, the node first makes a linearizable read with this timeout, so that the checks before
   * the proposal see the latest state.
   */
  readonly confirmMs?: number;
  /**
   * Runs after the permission check and before the proposal. It throws to refuse the command,
   * returns a response if the command is unnecessary, and else returns null.
   */
  readonly precheck?: (context: CallContext) => Result | null;
  /**
   * For a command that depends on the wall-clock time: returns the call to make instead, given the
   * current time.
   */
  readonly atDate?: (dateMs: number) => ProposeCall<Result>;
}

/** A call that reads the state machine. */
export interface ReadCall<Result = ServiceResponse, Service = StoreService, Reader = KvReader>
  extends CallOptions {
  readonly kind: "read";
  /** The permissions that the caller needs. */
  readonly needs: Permission | readonly Permission[];
  /** Never set, since a read needs no confirming read before it. */
  readonly confirmMs?: never;
  /** The consistency of the read. */
  readonly freshness: ReadConsistency;
  /** Creates the response. It must read the store before it returns, not later. */
  readonly respond: (reader: Reader, context: CallContext<Service>) => Result | Promise<Result>;
}

/**
 * A call that runs a function on the node instead of reading the store or proposing a command, such
 * as a status request or a membership change.
 */
interface NodeFunctionCall<Result = ServiceResponse, Service = StoreService> {
  readonly kind: "node";
  /** The permission that the caller needs. */
  readonly needs: Permission;
  /**
   * If set, the node first makes a linearizable read with this timeout, so that the permission
   * check sees the latest tokens.
   */
  readonly confirmMs?: number;
  /** The action to record in this node's audit log when the call begins, if auditing is on. */
  readonly audited?: AuditAction;
  /** Creates the response. */
  readonly respond: (
    service: Service,
    caller: Caller,
    order: CallOrder,
  ) => Result | Promise<Result>;
}

/** The service that executes a call, and the caller. */
export interface CallContext<Service = StoreService> {
  readonly service: Service;
  readonly caller: Caller;
}

/** The caller of a call, and the callbacks for its end. */
export interface PendingCall<Result> extends Callbacks<Result>, CallOrder {
  readonly caller: Caller;
}

/** What keeps a call in order with the others of its connection. */
type CallOrder = Pick<CallOptions, "client" | "onQueued">;

/** The parts of a node that check a token. */
type TokenCheckingNode = Pick<ServingNode, "guard" | "readThen">;

/** The result of a command that was not refused. */
export type AcceptedResult = Exclude<CommandResult, Refused>;

/**
 * Checks the caller's permissions, and executes a call. The `ServiceCall`s of all protocols begin
 * here. It takes callbacks, which cost less than a promise for each of many messages.
 */
export function authorizeAndRunCall<Result>(
  service: StoreService,
  call: ServiceCall<Result>,
  pending: PendingCall<Result>,
): void {
  const denial = permissionDenialOf(service.guard, call, pending.caller);
  if (denial === null && call.confirmMs === undefined) {
    return runAuthorizedCall(service, call, pending);
  }
  const timeoutMs = call.confirmMs ??
    (call.kind === "node" ? PERMISSION_RECHECK_TIMEOUT_MS : call.timeoutMs);
  const needs = permissionsNeededBy(call, { guard: service.guard, caller: pending.caller });
  confirmPermissions(service, { needs, denial, timeoutMs }, {
    caller: pending.caller,
    client: pending.client,
    resolve: () => runAuthorizedCall(service, call, pending),
    reject: (thrown) => pending.reject(thrown),
  });
}

/**
 * Resolves `pending` if the caller has a valid token or needs none, and else rejects it. Protocols
 * use this before they read a large request, when they do not know its call yet.
 */
export function requireTokenThen(service: TokenCheckingNode, pending: PendingCall<void>): void {
  const denial = service.guard.check(pending.caller, ANY_TOKEN_PERMISSIONS);
  if (denial === null) return pending.resolve();
  confirmPermissions(service, {
    needs: ANY_TOKEN_PERMISSIONS,
    denial,
    timeoutMs: TIMEOUT_MS_DEFAULT,
  }, pending);
}

/**
 * Resolves if the caller has a valid token or needs none.
 *
 * @throws {ApiError} if it lacks one, or the node cannot tell
 */
export function requireToken(service: TokenCheckingNode, caller: Caller): Promise<void> {
  return new Promise((resolve, reject) => requireTokenThen(service, { caller, resolve, reject }));
}

const ANY_TOKEN_PERMISSIONS: readonly Permission[] = [{ kind: "token" }];

/**
 * The timeout of the linearizable read that confirms a denial, for a `NodeFunctionCall` without a timeout
 * of its own.
 */
const PERMISSION_RECHECK_TIMEOUT_MS = 1_000;

/** A check of permissions that waits for the latest tokens and roles. */
interface PermissionRecheck {
  readonly needs: readonly Permission[];
  /** The failure of the permission check on the node's current state; null if it passed. */
  readonly denial: ApiError | null;
  readonly timeoutMs: number;
}

/**
 * Checks permissions again after a linearizable read, since the node may not have applied the latest
 * tokens and roles. A denied caller without a credential is refused at once, unless the node has
 * restarted and not yet applied the auth changes in its log.
 */
function confirmPermissions(
  service: TokenCheckingNode,
  { needs, denial, timeoutMs }: PermissionRecheck,
  pending: PendingCall<void>,
): void {
  const { guard } = service;
  const { caller, client } = pending;
  if (denial !== null && caller.credential === "" && !guard.hasPendingAuthChanges) {
    return pending.reject(denial);
  }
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

function permissionDenialOf(
  guard: Guard,
  call: ServiceCall<unknown>,
  caller: Caller,
): ApiError | null {
  return guard.isEnforced
    ? guard.check(caller, permissionsNeededBy(call, { guard, caller }))
    : null;
}

/** Returns the permissions that the caller of a call needs. */
export function permissionsNeededBy(
  call: ServiceCall<unknown>,
  sender: { readonly guard: Guard; readonly caller: Caller },
): readonly Permission[] {
  const needs = call.kind === "propose" ? permissionsToPropose(call.command, sender) : call.needs;
  return "kind" in needs ? [needs] : needs;
}

/**
 * Executes a call whose permissions were checked. Those of a write or a read are checked once more
 * when it takes effect: by the store when it applies the command, and here when the read sees the
 * state.
 */
function runAuthorizedCall<Result>(
  service: StoreService,
  call: ServiceCall<Result>,
  pending: PendingCall<Result>,
): void {
  const { caller } = pending;
  const reject = (thrown: unknown) => pending.reject(thrown);
  switch (call.kind) {
    case "propose": {
      if (call.precheck !== undefined && maybeEndAtPrecheck(service, call.precheck, pending)) {
        return;
      }
      const { command, respond, timeoutMs, explain = false } =
        call.atDate?.(service.guard.dateMs()) ?? call;
      const { client, onQueued } = pending;
      const { connection } = call;
      const options = { timeoutMs, explain, caller, client, connection, onQueued };
      return service.proposeThen(command, options, {
        resolve: (result, served) =>
          settleWithResponse(pending, () => respond(requireAcceptedResult(result)), served),
        reject,
      });
    }
    case "read":
      return service.readThen(call.freshness, call, {
        resolve: (reader, served) => {
          const denial = permissionDenialOf(service.guard, call, caller);
          if (denial !== null) return reject(denial);
          settleWithResponse(pending, () => call.respond(reader, { service, caller }), served);
        },
        reject,
      });
    case "node":
      if (call.audited !== undefined) recordInAuditLogIfEnabled({ service, caller }, call.audited);
      return settleWithResponse(pending, () => call.respond(service, caller, pending));
  }
}

/** Ends a call whose precheck throws or has a response. Returns whether it did. */
function maybeEndAtPrecheck<Result>(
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

function recordInAuditLogIfEnabled(
  { service: { guard, auditLog }, caller }: CallContext,
  action: AuditAction,
): void {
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
export function authorizeAndAwaitCall<Result>(
  service: StoreService,
  call: ServiceCall<Result>,
  caller: Caller,
): Promise<CallResult<Result>>;
/** Executes a call that needs no store. */
export function authorizeAndAwaitCall<Result>(
  service: ServingNode,
  call: AnyMachineCall<Result>,
  caller: Caller,
): Promise<CallResult<Result>>;
export function authorizeAndAwaitCall<Result>(
  service: ServingNode,
  call: ServiceCall<Result>,
  caller: Caller,
): Promise<CallResult<Result>> {
  return new Promise((resolve, reject) =>
    // The cast is safe: the overloads allow a call that uses the store only with a service that has
    // one.
    authorizeAndRunCall(service as StoreService, call, {
      caller,
      resolve: (result, served = {}) => resolve({ result, served }),
      reject,
    })
  );
}

/**
 * Executes a read a second time, after the node has dropped its first result. The caller's
 * permissions are checked again when the node reads.
 *
 * @throws {ApiError} if it is refused or times out
 */
export function repeatDroppedRead<Result>(
  service: StoreService,
  call: ReadCall<Result>,
  caller: Caller,
): Promise<CallResult<Result>> {
  return new Promise((resolve, reject) =>
    runAuthorizedCall(service, call, {
      caller,
      resolve: (result, served = {}) => resolve({ result, served }),
      reject,
    })
  );
}

/** The result of a call. */
export interface CallResult<Result = ServiceResponse> {
  readonly result: Result;
  /** Details of how the node served it. */
  readonly served: ResponseInfo;
}

function settleWithResponse<Result>(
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

/** Throws a `TypeError` for a result of a kind that its command can never have. */
export function throwUnexpectedResult(result: AcceptedResult): never {
  throw new TypeError(`Cannot use the result of a command: It is of kind ${result.kind}`);
}

/**
 * Returns a result unless it is a refusal.
 *
 * @throws {ApiError} if it is one
 */
function requireAcceptedResult(result: CommandResult): AcceptedResult {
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
    case "response_dropped":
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
