/**
 * Executes a command of any kind, once.
 *
 * @module
 */

import { unreachable } from "../../assert.ts";
import { type Command, decodeCommand, requestKeyOf } from "../commands/command.ts";
import { type CommandResult, isCacheable, type RefusalReason } from "../commands/result.ts";
import { requestDigestOf } from "../sessions/cached_reply.ts";
import type { KvState } from "../state.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import { compact } from "./compaction.ts";
import { applyLeaseCommand, expireDeadlines } from "./lease_commands.ts";
import { executeTxn } from "./txn.ts";
import { type Caller, splitCaller } from "../auth/caller.ts";
import { executeAtomicWrite } from "./atomic_write.ts";
import { DecodeError } from "../../codec/decode_error.ts";
import { executeEtcdCommand } from "../etcd/execute.ts";
import { smallestOf } from "../memory/member_quotas.ts";
import { type ReplyBudget, replyBudgetOf } from "../sessions/reply_budget.ts";

/** The content of an entry. */
export interface LoggedRequest {
  readonly caller: Caller;
  readonly command: Command;
  /** The bytes of the command. */
  readonly encoded: Uint8Array;
}

/** Decodes the payload of an entry. Returns null if it is no command. */
export function parseRequest(payload: Uint8Array): LoggedRequest | null {
  try {
    const { caller, encoded } = splitCaller(payload);
    return { caller, encoded, command: decodeCommand(encoded) };
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/** Whether the store would answer a command by its request key, without executing it. */
export function isRepeated({ idempotency, sessions, clock }: KvState, command: Command): boolean {
  const requestKey = requestKeyOf(command);
  if (requestKey === undefined) return false;
  return "idempotencyKey" in requestKey
    ? idempotency.has(requestKey.idempotencyKey, clock.nowMs)
    : !sessions.isFresh(requestKey, clock.nowMs);
}

/** Executes a command, unless the store has a cached result for its request key. */
export function executeOnce(
  state: KvState,
  { caller, command, encoded }: LoggedRequest,
): CommandResult {
  const requestKey = requestKeyOf(command);
  if (requestKey === undefined) return execute(state, command);
  const owner = state.auth.isEnabled ? caller.credential : undefined;
  const request = { owner, digest: requestDigestOf(encoded), clockMs: state.clock.nowMs };
  const cached = "idempotencyKey" in requestKey
    ? state.idempotency.lookup(requestKey.idempotencyKey, request)
    : state.sessions.lookup(requestKey, request);
  switch (cached.kind) {
    case "answered":
      return { ...cached.answer, replayed: true };
    case "expired":
      return refused("session_expired");
    case "reused":
      return refused("idempotency_key_reused");
    case "fresh": {
      const result = execute(state, command);
      if (!isCacheable(result)) return result;
      const reply = { digest: request.digest, owner, answer: result };
      const budget = budgetOf(state);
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

function execute(state: KvState, command: Command): CommandResult {
  const { revision } = state;
  switch (command.kind) {
    case "commit": {
      const committed = executeTxn(state, command);
      return typeof committed === "string" ? refused(committed) : committed;
    }
    case "atomic_write": {
      raiseVersion(state, STATE_VERSIONS.extended);
      const committed = executeAtomicWrite(state, command);
      return typeof committed === "string" ? refused(committed) : committed;
    }
    case "open_session": {
      // A log index names one entry for ever, so no two sessions share an id (thesis §6.3).
      const session = state.appliedIndex;
      state.sessions.open(session, state.clock.nowMs);
      trimReplies(state);
      return { kind: "session_opened", session, revision };
    }
    case "compact":
      return compactTo(state, command.revision);
    case "lease_grant":
    case "lease_keep_alive":
    case "lease_revoke": {
      const answer = applyLeaseCommand(state, command);
      return typeof answer === "string" ? refused(answer) : answer;
    }
    case "maintain": {
      const { compactRevision } = command;
      const isDue = compactRevision > state.compactRevision && compactRevision <= revision;
      if (isDue) compact(state, compactRevision);
      return { kind: "maintained", revision };
    }
    case "set_version":
      raiseVersion(state, command.version);
      return { kind: "maintained", revision };
    case "set_quotas":
      if (state.version < STATE_VERSIONS.deadlines) return refused("malformed");
      state.quotas = command.quotas;
      trimReplies(state);
      return { kind: "maintained", revision };
    case "set_time":
      if (state.version < STATE_VERSIONS.deadlines) return refused("malformed");
      state.clock.set(command.timeMs);
      expireDeadlines(state, command);
      return { kind: "maintained", revision: state.revision };
    case "auth": {
      const refusal = state.auth.apply(command.change);
      if (refusal !== null) return refused(refusal);
      raiseVersion(state, STATE_VERSIONS.extended);
      return { kind: "committed", revision: ++state.revision, succeeded: true, results: [] };
    }
    default: {
      const outcome = executeEtcdCommand(state, command);
      return typeof outcome === "string" ? refused(outcome) : outcome;
    }
  }
}

function budgetOf({ version, quotas }: KvState): ReplyBudget | null {
  return version < STATE_VERSIONS.deadlines ? null : replyBudgetOf(smallestOf(quotas));
}

function trimReplies(state: KvState): void {
  const budget = budgetOf(state);
  if (budget === null) return;
  state.sessions.trim(budget);
  state.idempotency.trim(budget);
}

function raiseVersion(state: KvState, version: number): void {
  state.version = Math.max(state.version, version);
}

function compactTo(state: KvState, compactRevision: number): CommandResult {
  const { revision } = state;
  if (compactRevision > revision) {
    return { kind: "refused", reason: "future_revision", revision };
  }
  if (compactRevision <= state.compactRevision) {
    return { kind: "refused", reason: "compacted", revision: state.compactRevision };
  }
  compact(state, compactRevision);
  return { kind: "compacted", compactRevision, revision };
}

/** Returns the result of a command that has no effect. */
export function refused(reason: RefusalReason): CommandResult {
  return { kind: "refused", reason };
}
