// Membership changes on the leader (thesis §4). It proposes a joint configuration and then the
// final one, promotes learners that have caught up, and steps down if it was removed.

import { encodeConfiguration } from "../../codec/configuration_codec.ts";
import { type Configuration, isJoint } from "./configuration.ts";
import { entrySizeBytes, type ProposalId } from "../entry.ts";
import { indexAfter, type LogPosition, type NodeId } from "../ids.ts";
import {
  addProgressForNewMembers,
  appendEntry,
  hasCommittedInTerm,
  sendHeartbeat,
  stepDownToSuccessor,
} from "../leader.ts";
import { isSuccessorId } from "./member_name.ts";
import {
  learnerPromotionChange,
  leaveJoint,
  type MembershipChange,
  type MembershipRefusal,
  nextConfiguration,
  withNewIncarnations,
} from "./membership.ts";
import type { Progress } from "../progress.ts";
import { majorityOf } from "../quorum.ts";
import {
  isRecentlyActive,
  type LeaderState,
  type NodeState,
  PROMOTION_LAG_ENTRIES_MAX,
} from "../state.ts";

/** Result of proposing a membership change. */
export type ChangeResult =
  | { readonly kind: "appended"; readonly position: LogPosition }
  | {
    readonly kind: "refused";
    /** `awaiting_voters` lasts until they respond, and at most for an election timeout. */
    readonly reason: MembershipRefusal | "not_leader" | "handing_over" | "awaiting_voters";
  };

/**
 * The most bytes of overdue entries that a learner may lack and still be promoted: one second at 1
 * Mbit/s.
 */
const PROMOTION_LAG_BYTES_MAX = 128 * 1024;

/**
 * Proposes a change of the membership. The voters cannot switch in one step, since nodes learn of a
 * new configuration at different times. For a change from {n1, n2, n3} to {n1, …, n5}:
 *
 * 1. n3 has the new configuration, and wins an election with n4 and n5, three of five.
 * 2. n1 still has the old one, and wins the same term with n2, two of three.
 *
 * So the leader first appends a joint configuration, under which every election and commit needs a
 * majority of both sets (§6). Once that is committed, no node can win under the old one alone, and
 * {@linkcode advanceChange} appends the final configuration.
 *
 * @param options `expectedIndex` is the index of the configuration that the caller has seen, or null
 *   to accept any.
 */
export function proposeChange<Token>(
  state: NodeState<Token>,
  change: MembershipChange,
  options: { readonly expectedIndex: number | null; readonly proposal?: ProposalId | undefined },
): ChangeResult {
  const { role } = state;
  if (role.kind !== "leader") return { kind: "refused", reason: "not_leader" };
  if (role.transfer !== null) return { kind: "refused", reason: "handing_over" };
  const { index, configuration } = state.configurations.latest;
  // A leader that has committed nothing in its term cannot know whether its configuration is
  // committed. Two changes by two leaders could then create majorities that do not overlap.
  if (index > state.commitIndex || !hasCommittedInTerm(state)) {
    return { kind: "refused", reason: "change_in_progress" };
  }
  if (options.expectedIndex !== null && options.expectedIndex !== index) {
    return { kind: "refused", reason: "configuration_changed" };
  }
  const next = nextConfiguration(configuration, change, {
    hasCaughtUp: (id) => isReadyToVote(state, role, id),
  });
  if (typeof next === "string") return { kind: "refused", reason: next };
  if (healingReplacesLiveMember(state, role, change)) {
    return { kind: "refused", reason: "already_member" };
  }
  const refusal = isJoint(next) ? reasonToDoubtQuorum(state, role, next) : null;
  if (refusal !== null) return { kind: "refused", reason: refusal };
  // Record each voter's data directory. A node that returned with another one could vote twice in a term.
  const withIds = withNewIncarnations(next, state.incarnations) ?? next;
  const content = { configuration: withIds, proposal: options.proposal };
  return { kind: "appended", position: appendConfiguration(state, role, content) };
}

/**
 * Takes the next step of a membership change once the latest configuration is committed: leaves a
 * joint configuration, steps down if this node was removed, records new incarnations or the
 * configuration's index, or promotes a learner.
 */
export function advanceChange<Token>(state: NodeState<Token>): void {
  const { role } = state;
  if (role.kind !== "leader") return;
  const { index, configuration } = state.configurations.latest;
  if (index > state.commitIndex || !hasCommittedInTerm(state)) return;
  if (isJoint(configuration)) {
    appendConfiguration(state, role, { configuration: leaveJoint(configuration) });
    return;
  }
  dropProgressOfRemovedMembers(state, role);
  if (!configuration.voters.includes(state.id)) {
    stepDownToSuccessor(state, role, "not_a_voter");
    return;
  }
  if (role.transfer !== null) return;
  const withIds = withNewIncarnations(configuration, state.incarnations);
  if (withIds !== null) {
    appendConfiguration(state, role, { configuration: withIds });
    return;
  }
  if (mustAddIndexToConfiguration(state)) {
    // Append the same configuration again, so that all members agree on its index.
    appendConfiguration(state, role, { configuration });
    return;
  }
  const ready = configuration.candidates.find(({ id }) => isReadyToVote(state, role, id));
  if (ready !== undefined) {
    proposeChange(state, learnerPromotionChange(ready), { expectedIndex: null });
  }
}

function appendConfiguration<Token>(
  state: NodeState<Token>,
  leader: LeaderState<Token>,
  { configuration, proposal }: {
    readonly configuration: Configuration;
    readonly proposal?: ProposalId | undefined;
  },
): LogPosition {
  const isIndexed = state.configuration.index !== undefined || mustAddIndexToConfiguration(state);
  const payload = encodeConfiguration(
    isIndexed ? { ...configuration, index: indexAfter(state.log.lastIndex) } : configuration,
  );
  const { index, term } = appendEntry(state, { leader, kind: "configuration", payload, proposal });
  addProgressForNewMembers(state, leader);
  return { index, term };
}

/**
 * Whether the latest configuration lacks its `index` field, although every member can read that
 * field by now.
 */
function mustAddIndexToConfiguration(state: NodeState<unknown>): boolean {
  return state.configuration.index === undefined && state.indexesConfigurations?.() === true;
}

/**
 * Whether a node that claims to have lost its directory would replace a member that still responds.
 */
function healingReplacesLiveMember(
  state: NodeState<unknown>,
  leader: LeaderState<unknown>,
  { add, remove }: MembershipChange,
): boolean {
  return add.some(({ id, replaces }) =>
    isSuccessorId(id) &&
    [...remove, replaces].some((old) => old !== null && isResponsive(state, leader, old))
  );
}

/**
 * Whether a member is the leader itself, or has responded to it recently. A member also counts for
 * one election timeout after the leader was elected or added it, even without a response.
 */
function isResponsive(
  state: NodeState<unknown>,
  leader: LeaderState<unknown>,
  id: NodeId,
): boolean {
  const progress = leader.progress.get(id);
  return id === state.id || (progress !== undefined && isRecentlyActive(state, progress));
}

/**
 * Returns null if a majority of the new voters has responded to this leader, and still responds.
 * Otherwise the joint configuration might never commit, and no later entry either.
 */
function reasonToDoubtQuorum(
  state: NodeState<unknown>,
  leader: LeaderState<unknown>,
  { voters }: Configuration,
): "voters_unreachable" | "awaiting_voters" | null {
  const majority = majorityOf(voters.length);
  const responsive = voters.filter((id) => isResponsive(state, leader, id));
  if (responsive.length < majority) return "voters_unreachable";
  const hasResponded = (id: NodeId) => id === state.id || leader.progress.get(id)!.matchIndex > 0;
  // The first response of a healthy voter may still be on its way to a new leader.
  return responsive.filter(hasResponded).length < majority ? "awaiting_voters" : null;
}

function isReadyToVote(
  state: NodeState<unknown>,
  leader: LeaderState<unknown>,
  learner: NodeId,
): boolean {
  return hasCaughtUp(state, leader, learner) && state.mayPromote?.(learner) !== false;
}

function hasCaughtUp(
  state: NodeState<unknown>,
  leader: LeaderState<unknown>,
  learner: NodeId,
): boolean {
  const progress = leader.progress.get(learner);
  if (progress === undefined || progress.state.kind !== "replicate") return false;
  return isRecentlyActive(state, progress) &&
    state.log.lastIndex - progress.matchIndex <= PROMOTION_LAG_ENTRIES_MAX &&
    overdueEntryBytesOfLearner(state, leader, progress) <= PROMOTION_LAG_BYTES_MAX;
}

/**
 * Returns the bytes of the entries that a learner should have by now, but lacks: those from before
 * the latest configuration or this term, and those older than an election timeout. Newer entries may
 * still be in flight even on a fast link. If such an entry has left memory, the result is infinite.
 */
function overdueEntryBytesOfLearner(
  state: NodeState<unknown>,
  leader: LeaderState<unknown>,
  learner: Progress,
): number {
  const { log, configurations, nowMs, timing } = state;
  const recentMs = nowMs - timing.electionTimeoutMsMin;
  const isOld = (index: number) =>
    (leader.appendedMs.get(index % PROMOTION_LAG_ENTRIES_MAX) ?? -Infinity) <= recentMs;
  const isOverdue = (index: number) => index < configurations.latest.index || isOld(index);
  if (learner.matchIndex < log.unloadedIndex && isOverdue(learner.matchIndex + 1)) return Infinity;
  return log.entriesInMemoryAfter(learner.matchIndex)
    .filter(({ index }) => isOverdue(index))
    .reduce((sum, entry) => sum + entrySizeBytes(entry), 0);
}

/**
 * Sends each removed member a last heartbeat, so that it can learn that its removal is committed,
 * and drops its progress.
 */
function dropProgressOfRemovedMembers(
  state: NodeState<unknown>,
  leader: LeaderState<unknown>,
): void {
  for (const [id, progress] of leader.progress) {
    if (state.configuration.members.some((member) => member.id === id)) continue;
    sendHeartbeat(state, leader, progress);
    leader.progress.delete(id);
  }
}
