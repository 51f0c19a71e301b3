// The operator of a simulated cluster: requests changes of the membership, adds nodes and shuts
// removed ones down.

import type { Configuration, MembershipChange, NodeId } from "@raftkv/core/raft";
import type { SimulatedNode } from "../cluster/node.ts";
import type { FaultPhase, World } from "./fault.ts";

/** Returns the newest leader and the members it knows, or null if there is no leader. */
export function inForce(world: World): InForce | null {
  const [leader] = world.leaders();
  if (leader === undefined) return null;
  const { configuration, configurationIndex } = world.node(leader.id);
  if (configuration === null || configurationIndex === null) return null;
  return { leader: leader.id, members: configuration, index: configurationIndex };
}

/** A leader, and the members as it knows them. */
export interface InForce {
  readonly leader: NodeId;
  /** Members of the cluster. */
  readonly members: Configuration;
  /** Index of their configuration. */
  readonly index: number;
}

/** Most members at a time: more only slow a run down. */
export const MEMBERS_MAX = 7;

/** Most members and newcomers that ever were. */
export const NODES_MAX = 12;

/**
 * Requests a change of exactly the given members, and remembers the voters that may leave by it.
 */
export function request(
  { world, state, marks }: FaultPhase,
  { leader, index }: InForce,
  change: Partial<MembershipChange>,
): void {
  const { remove = [], add = [] } = change;
  const leaving = [...remove, ...add.flatMap(({ replaces }) => replaces ?? [])];
  for (const id of leaving) state.leaving.add(id);
  world.changeMembership(leader, change, {
    expectedIndex: index,
    onEnd: ({ kind }) => {
      for (const id of leaving) state.leaving.delete(id);
      const isMade = kind === "membership_changed" &&
        add.some(({ replaces }) => replaces !== null && world.lost.has(replaces));
      if (isMade) marks.hit("a new node took the place of a lost one");
    },
  });
}

/** Shuts removed nodes down, now and then: some go on to request votes for long. */
export function shutDownRemoved(phase: FaultPhase): void {
  const { world } = phase;
  const others = world.nodes.filter(({ id }) => world.hasStarted(id) && !world.lost.has(id));
  for (const { id, isUp, lastConfiguration, configurationIndex } of others) {
    const isIn = ({ members }: Configuration) => members.some((member) => member.id === id);
    if (!isUp || !isIn(lastConfiguration) || phase.random() < 0.5) continue;
    // A leader's view is not enough, since it may not know of its successor or of a later change.
    const peers = others.filter((other) => other.id !== id);
    if (peers.some((peer) => isIn(peer.lastConfiguration))) continue;
    // A newcomer's view does not count either, since its log may be empty.
    const knows = (peer: SimulatedNode<unknown>) =>
      peer.isConfigurationCommitted && peer.configurationIndex! > configurationIndex!;
    if (!peers.some(knows)) continue;
    phase.note(`membership: ${id} is turned off`);
    world.lose(id);
  }
}

/** Adds a node, and asks the leader to make it a member. */
export function join(
  phase: FaultPhase,
  role: { readonly votes: boolean; readonly replaces: NodeId | null },
): void {
  const { world } = phase;
  const id = world.addNode();
  phase.note(`membership: ${id} comes${role.replaces === null ? "" : ` for ${role.replaces}`}`);
  world.start(id);
  const ask = () => {
    const found = inForce(world);
    if (found?.members.members.some((member) => member.id === id)) return;
    phase.after(2_000, ask);
    if (found === null) return;
    // The member to replace may have left by another change meanwhile.
    const replaces = found.members.voters.includes(role.replaces as NodeId) ? role.replaces : null;
    request(phase, found, { add: [{ ...world.member(id), ...role, replaces }] });
  };
  ask();
}
