// Decodes and authorizes a command, and executes it unless it is a retry with a cached result.

import { unreachable } from "../../assert.ts";
import { DecodeError } from "../../codec/decode_error.ts";
import { authorize, type AuthSource } from "../auth/authorize.ts";
import { type Caller, splitCaller } from "../auth/caller.ts";
import { type Command, requestKeyOf } from "../commands/command.ts";
import { decodeCommand } from "../commands/command_codec.ts";
import {
  commandDefinitionOf,
  isLeaderCommand,
  permissionsOf,
  prerequisiteVersionOf,
} from "../commands/command_traits.ts";
import { type CommandResult, isCacheable, type RefusalReason } from "../commands/result.ts";
import { requestDigestOf } from "../sessions/cached_reply.ts";
import type { KvState } from "../state.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import { currentReplyBudget } from "./store_commands.ts";

/** The decoded payload of a log entry: a command, and who sent it. */
export interface LoggedRequest {
  readonly caller: Caller;
  readonly command: Command;
  /** The encoded command, without the caller. */
  readonly encoded: Uint8Array;
}

/** Decodes the payload of an entry. Returns null if it is not a valid command. */
export function decodeCallerAndCommand(payload: Uint8Array): LoggedRequest | null {
  try {
    const { caller, encoded } = splitCaller(payload);
    return { caller, encoded, command: decodeCommand(encoded) };
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/**
 * Authorizes a command against the roles and tokens as they are at this log entry, and executes it
 * if it is allowed.
 */
export function executeIfAllowed(
  state: KvState,
  request: LoggedRequest,
  source: AuthSource,
): CommandResult {
  const { command, caller: { credential } } = request;
  const { auth } = state;
  if (auth.isEnabled && !isLeaderCommand(command)) {
    const nowMs = dateForTokenExpiryMs(state);
    const lacking = authorize(source, permissionsOf(command), { credential, nowMs });
    if (lacking !== null) {
      return refusedResult(lacking.kind === "token" ? "unauthenticated" : "permission_denied");
    }
  }
  if (command.kind === "auth") auth.dropExpired(dateForTokenExpiryMs(state));
  return executeOrReplayCached(state, request);
}

/**
 * Returns the date against which the expiry of tokens is checked. From version 3 on, it is 0 until
 * a quorum's clocks have set the date, so that one leader's wrong clock cannot expire tokens.
 */
export function dateForTokenExpiryMs({ version, clock }: KvState): number {
  return version < STATE_VERSIONS.deadlines || clock.isSet ? clock.dateMs : 0;
}

/**
 * Whether the store would respond to a command from its request key alone, without executing it:
 * the store still remembers that key, or its session or sequence number has expired.
 */
export function isDuplicateOrExpired(
  { idempotency, sessions, clock }: KvState,
  command: Command,
): boolean {
  const requestKey = requestKeyOf(command);
  if (requestKey === undefined) return false;
  return "idempotencyKey" in requestKey
    ? idempotency.has(requestKey.idempotencyKey, clock.nowMs)
    : !sessions.isFresh(requestKey, clock.nowMs);
}

/** Executes a command, unless the store has a cached result for its request key. */
function executeOrReplayCached(
  state: KvState,
  { caller, command, encoded }: LoggedRequest,
): CommandResult {
  const requestKey = requestKeyOf(command);
  if (requestKey === undefined) return applyIfVersionAllows(state, command);
  const owner = state.auth.isEnabled ? caller.credential : undefined;
  const request = { owner, digest: requestDigestOf(encoded), clockMs: state.clock.nowMs };
  const cached = "idempotencyKey" in requestKey
    ? state.idempotency.lookup(requestKey.idempotencyKey, request)
    : state.sessions.lookup(requestKey, request);
  switch (cached.kind) {
    case "cached":
      return { ...cached.result, replayed: true };
    case "expired":
      return refusedResult("session_expired");
    case "dropped":
      return refusedResult("response_dropped");
    case "reused":
      return refusedResult("idempotency_key_reused");
    case "fresh": {
      const result = applyIfVersionAllows(state, command);
      if (!isCacheable(result)) return result;
      const reply = { digest: request.digest, owner, result };
      const budget = currentReplyBudget(state);
      if ("idempotencyKey" in requestKey) {
        state.idempotency.record(requestKey.idempotencyKey, reply, {
          clockMs: request.clockMs,
          budget,
        });
      } else state.sessions.record(requestKey, reply, budget);
      return result;
    }
    default:
      return unreachable(cached);
  }
}

function applyIfVersionAllows(state: KvState, command: Command): CommandResult {
  const row = commandDefinitionOf(command);
  // Releases that do not know this kind of command also refuse it as malformed, so all replicas
  // agree.
  if (state.version < prerequisiteVersionOf(STATE_VERSIONS[row.firstVersion])) {
    return refusedResult("malformed");
  }
  const outcome = row.apply(state, command);
  return typeof outcome === "string" ? refusedResult(outcome) : outcome;
}

/** Returns the result of a command that is refused for this reason. */
export function refusedResult(reason: RefusalReason): CommandResult {
  return { kind: "refused", reason };
}
