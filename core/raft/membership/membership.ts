// The configuration that follows from a membership change (thesis §4.3), or the reason to refuse
// it. Any number of members may change at once, since a joint configuration needs both majorities.
// `membership_change.ts` carries the change out.

import { invariant } from "../../assert.ts";
import { type Configuration, isJoint, type Member, type PendingVoter } from "./configuration.ts";
import type { NodeId } from "../ids.ts";

/** A node to add. It joins as a learner, so that it delays no commit. */
export interface NewMember extends Member {
  /** Whether it becomes a voter once it has caught up. */
  readonly votes: boolean;
  /** The voter that is removed when this node becomes a voter, or null. */
  readonly replaces: NodeId | null;
}

/** A change of the members. All of it is applied, or nothing. */
export interface MembershipChange {
  /** Nodes to add. */
  readonly add: readonly NewMember[];
  /** Voters and learners to remove. */
  readonly remove: readonly NodeId[];
  /** Learners to make voters; they must have caught up. */
  readonly promote: readonly NodeId[];
  /** Members with a new URL. */
  readonly move: readonly Member[];
}

/**
 * The reason why the leader refuses a change. A refused change has no effect.
 * - `change_in_progress`: another change has not ended, or the leader has not committed in its term
 *   yet.
 * - `configuration_changed`: the index that the caller names is not that of the latest
 *   configuration. The members may still be the same.
 * - `already_member`: a member already has the id or the URL, or the member that a healing node
 *   would replace still responds.
 * - `not_caught_up`: a learner to promote lacks too many entries, does not respond, or has too
 *   little memory for the store.
 * - `voters_unreachable`: no majority of the new voters responds. The change could start but not
 *   end, and would block writes meanwhile.
 */
export type MembershipRefusal =
  | "change_in_progress"
  | "configuration_changed"
  | "already_member"
  | "unknown_member"
  | "not_a_learner"
  | "not_caught_up"
  | "no_voter_left"
  | "nothing_to_change"
  | "voters_unreachable";

/**
 * Returns the next configuration for a change: joint if the voters change, else final. Returns the
 * reason for a refusal instead if the change is not valid.
 *
 * @param options `hasCaughtUp` returns whether a learner has nearly all of the log.
 */
export function nextConfiguration(
  current: Configuration,
  change: MembershipChange,
  options: { readonly hasCaughtUp: (learner: NodeId) => boolean },
): Configuration | MembershipRefusal {
  const refusal = reasonToRefuseChange(current, change, options.hasCaughtUp);
  if (refusal !== null) return refusal;
  const leaves = (id: NodeId) => change.remove.includes(id);
  const voters = sortedUniqueIds([
    ...current.voters.filter((id) => !leaves(id)),
    ...change.promote,
  ]);
  if (voters.length === 0) return "no_voter_left";
  const learners = sortedUniqueIds([
    ...current.learners.filter((id) => !leaves(id) && !change.promote.includes(id)),
    ...change.add.map((member) => member.id),
  ]);
  const isSameVote = voters.join() === current.voters.join();
  const votersOutgoing = isSameVote ? [] : current.voters;
  const known = new Set([...voters, ...votersOutgoing, ...learners]);
  const members = [...current.members, ...change.add.map(({ id, url }) => ({ id, url }))]
    .filter((member) => known.has(member.id))
    .map((member) => {
      const moved = change.move.find(({ id }) => id === member.id);
      return moved === undefined ? member : { ...member, url: moved.url };
    })
    .sort((a, b) => a.id < b.id ? -1 : 1);
  const candidates = pendingVotersAfterChange(current, change).filter(({ id }) =>
    learners.includes(id)
  );
  return assertValid({ members, voters, votersOutgoing, learners, candidates });
}

/** Returns the configuration after a joint one, without the old voters. */
export function leaveJoint(joint: Configuration): Configuration {
  invariant(isJoint(joint), "only a joint configuration is left");
  const stays = (id: NodeId) => joint.voters.includes(id) || joint.learners.includes(id);
  return assertValid({
    ...joint,
    members: joint.members.filter((member) => stays(member.id)),
    votersOutgoing: [],
  });
}

/** Returns the change that makes a learner a voter and removes the voter that it replaces. */
export function learnerPromotionChange({ id, replaces }: PendingVoter): MembershipChange {
  return { add: [], remove: replaces === null ? [] : [replaces], promote: [id], move: [] };
}

/**
 * Returns the moves that swap two URLs: the members at each URL get the other one. This lets a
 * member take another's URL while each URL still names one machine.
 */
export function movesToSwapUrls(
  members: readonly Member[],
  [a, b]: readonly [string, string],
): readonly Member[] {
  return members.filter(({ url }) => url === a || url === b)
    .map(({ id, url }) => ({ id, url: url === a ? b : a }));
}

/**
 * Returns `current` with the incarnations of members that have connected for the first time; null
 * if there are none. A known incarnation is never replaced.
 */
export function withNewIncarnations(
  current: Configuration,
  incarnations: ReadonlyMap<NodeId, string>,
): Configuration | null {
  const isNew = (member: Member) => member.incarnation === undefined && incarnations.has(member.id);
  if (!current.members.some(isNew)) return null;
  const members = current.members.map((member) => {
    const incarnation = incarnations.get(member.id);
    return incarnation === undefined || !isNew(member) ? member : { ...member, incarnation };
  });
  return { ...current, members };
}

function reasonToRefuseChange(
  current: Configuration,
  { add, remove, promote, move }: MembershipChange,
  hasCaughtUp: (learner: NodeId) => boolean,
): MembershipRefusal | null {
  const isMember = (id: NodeId) => current.members.some((member) => member.id === id);
  if (isJoint(current)) return "change_in_progress";
  const moved = move.filter(({ id, url }) =>
    !current.members.some((member) => member.id === id && member.url === url)
  );
  if (add.length + remove.length + promote.length + moved.length === 0) return "nothing_to_change";
  if (new Set(add.map((member) => member.id)).size < add.length) return "already_member";
  if (add.some(({ id }) => isMember(id))) return "already_member";
  if (isUrlTaken(current, { add, remove, promote, move })) return "already_member";
  if (add.some(({ replaces }) => replaces !== null && !current.voters.includes(replaces))) {
    return "unknown_member";
  }
  if (![...remove, ...promote, ...move.map(({ id }) => id)].every(isMember)) {
    return "unknown_member";
  }
  if (!promote.every((id) => current.learners.includes(id) && !remove.includes(id))) {
    return "not_a_learner";
  }
  return promote.every(hasCaughtUp) ? null : "not_caught_up";
}

/**
 * Whether the change would give two members the same URL. The only exception is a node that replaces
 * a voter, as when a machine that lost its disk returns as a new node. Such a pair may also move
 * together.
 */
function isUrlTaken({ members }: Configuration, { add, remove, move }: MembershipChange): boolean {
  const moved = new Map(move.map(({ id, url }) => [id, url]));
  const staying = members.filter(({ id }) => !remove.includes(id))
    .map(({ id, url }) => ({ id, url: moved.get(id) ?? url, formerUrl: url }));
  const isTaken = (url: string, except: NodeId | null) =>
    staying.some((member) => member.url === url && member.id !== except);
  return new Set(add.map(({ url }) => url)).size < add.length ||
    add.some(({ url, replaces }) => isTaken(url, replaces)) ||
    staying.some((a) => staying.some((b) => a.url === b.url && a.formerUrl !== b.formerUrl));
}

function pendingVotersAfterChange(
  current: Configuration,
  change: MembershipChange,
): PendingVoter[] {
  const added = change.add.filter(({ votes, replaces }) => votes || replaces !== null);
  return [...current.candidates, ...added.map(({ id, replaces }) => ({ id, replaces }))]
    .map(({ id, replaces }) => ({
      id,
      // Another change may have removed the voter to replace.
      replaces: replaces !== null && change.remove.includes(replaces) ? null : replaces,
    }))
    .sort((a, b) => a.id < b.id ? -1 : 1);
}

function sortedUniqueIds(ids: readonly NodeId[]): NodeId[] {
  return [...new Set(ids)].sort();
}

/** Asserts the invariants of a configuration, and returns it. */
function assertValid(configuration: Configuration): Configuration {
  const { members, voters, votersOutgoing, learners, candidates } = configuration;
  const ids = new Set(members.map((member) => member.id));
  invariant(ids.size === members.length, "each member is named once", () => configuration);
  invariant(voters.length > 0, "there is a voter", () => configuration);
  invariant(
    [...voters, ...votersOutgoing, ...learners].every((id) => ids.has(id)),
    "a role belongs to a member",
    () => configuration,
  );
  invariant(
    !learners.some((id) => voters.includes(id)),
    "a learner has no vote",
    () => configuration,
  );
  invariant(
    candidates.every(({ id }) => learners.includes(id)),
    "only a learner can become a voter",
    () => configuration,
  );
  return configuration;
}
