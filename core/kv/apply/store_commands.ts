// Executes the commands that do not directly write keys or leases: sessions, compaction, access and
// the leader's maintenance.

import type { AuthChange } from "../auth/auth_change.ts";
import type {
  SetQuotasCommand,
  SetStoreIdCommand,
  SetTimeCommand,
  SetVersionCommand,
} from "../commands/command.ts";
import type { CommandResult, RefusalReason } from "../commands/result.ts";
import { smallestQuotaOf } from "../memory/member_quotas.ts";
import { type ReplyBudget, replyBudgetOf } from "../sessions/reply_budget.ts";
import type { KvState } from "../state.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import { raiseCompactRevision, raiseWatchResumeFloor } from "./compaction.ts";
import { deleteKeysPastDeadline } from "./lease_commands.ts";

/** Opens a session. */
export function openSession(state: KvState): CommandResult {
  // A log index names one entry for ever, so no two sessions share an id (thesis §6.3).
  const session = state.appliedIndex;
  state.sessions.open(session, state.clock.nowMs);
  trimReplies(state);
  return { kind: "session_opened", session, revision: state.revision };
}

/**
 * Executes a client's `compact` command. Refuses a revision that is in the future or already
 * compacted.
 */
export function executeClientCompaction(state: KvState, compactRevision: number): CommandResult {
  const { revision } = state;
  if (compactRevision > revision) {
    return { kind: "refused", reason: "future_revision", revision };
  }
  if (compactRevision <= state.compactRevision) {
    return { kind: "refused", reason: "compacted", revision: state.compactRevision };
  }
  raiseCompactRevision(state, compactRevision);
  raiseWatchResumeFloor(state);
  return { kind: "compacted", compactRevision, revision };
}

/**
 * Executes the leader's `maintain` command: compacts the history, unless it is already compacted
 * that far or the revision is in the future.
 */
export function executeLeaderCompaction(state: KvState, compactRevision: number): CommandResult {
  const { revision } = state;
  const isDue = compactRevision > state.compactRevision && compactRevision <= revision;
  if (isDue) raiseCompactRevision(state, compactRevision);
  return { kind: "maintained", revision };
}

/** Records the members' memory quotas, and evicts cached replies that exceed the resulting budget. */
export function setQuotasAndTrimReplies(
  state: KvState,
  { quotas }: SetQuotasCommand,
): CommandResult {
  state.quotas = quotas;
  trimReplies(state);
  return { kind: "maintained", revision: state.revision };
}

/**
 * Sets the store's id, unless it has one. A new leader may propose a second id before it has
 * applied the first.
 */
export function setStoreId(state: KvState, { id }: SetStoreIdCommand): CommandResult {
  state.storeId ??= id;
  return { kind: "maintained", revision: state.revision };
}

/** Sets the date, and deletes the keys whose deadline has passed. */
export function setDateAndDeleteExpiredKeys(
  state: KvState,
  command: SetTimeCommand,
): CommandResult {
  state.clock.set(command.timeMs);
  deleteKeysPastDeadline(state, command);
  return { kind: "maintained", revision: state.revision };
}

/** Changes settings, roles or tokens. */
export function changeAuth(state: KvState, change: AuthChange): CommandResult | RefusalReason {
  const refusal = state.auth.apply(change);
  if (refusal !== null) return refusal;
  raiseVersion(state, STATE_VERSIONS.extended);
  return { kind: "committed", revision: ++state.revision, succeeded: true, results: [] };
}

/** Raises the version of the state, and fits the cached replies to the limits that begin with it. */
export function setVersion(state: KvState, { version }: SetVersionCommand): CommandResult {
  raiseVersion(state, version);
  if (version >= STATE_VERSIONS.safeRetries) trimReplies(state);
  return { kind: "maintained", revision: state.revision };
}

/** Raises the version of the state to `version`, unless it is already at least that. */
export function raiseVersion(state: KvState, version: number): void {
  state.version = Math.max(state.version, version);
  // Before version 8, the sweep did not record deletions, so no watch may resume from what is
  // already compacted.
  if (state.resumeFloor === Infinity) raiseWatchResumeFloor(state);
}

/**
 * Returns the memory limits of cached replies, from the smallest member quota. Null before version
 * 3, which has no such budget.
 */
export function currentReplyBudget({ version, quotas }: KvState): ReplyBudget | null {
  return version < STATE_VERSIONS.deadlines
    ? null
    : replyBudgetOf(smallestQuotaOf(quotas), version);
}

function trimReplies(state: KvState): void {
  const budget = currentReplyBudget(state);
  if (budget === null) return;
  state.sessions.fit(budget);
  state.idempotency.trim(budget, state.clock.nowMs);
}
