// Plays the operator of a simulated cluster, who requests membership changes, adds nodes and shuts
// removed nodes down. Faults call these functions to change the membership, and to replace a node
// whose disk they have ruined.

import type { Configuration, MembershipChange, NodeId } from "@raftkv/core/raft";
import type { SimulatedNode } from "../cluster/node.ts";
import type { FaultPhase, World } from "./fault.ts";

/** Returns the leader of the highest term and its configuration, or null if there is no leader. */
export function findLeaderConfiguration(world: World): LeaderConfiguration | null {
  const [leader] = world.leaders();
  if (leader === undefined) return null;
  const { configuration, configurationIndex } = world.node(leader.id);
  if (configuration === null || configurationIndex === null) return null;
  return { leader: leader.id, members: configuration, index: configurationIndex };
}

/** A leader, and the configuration that it uses. */
interface LeaderConfiguration {
  readonly leader: NodeId;
  /** The leader's configuration. */
  readonly members: Configuration;
  /** The log index of the leader's configuration. */
  readonly index: number;
}

/**
 * The number of members at which the `membership` fault stops adding nodes. More would only slow a
 * run down.
 */
export const MEMBERS_MAX = 7;

/**
 * Once a run has created this many nodes, including removed and lost ones, faults that would need
 * another node no longer begin.
 */
export const NODES_MAX = 12;

/**
 * Asks the leader for a membership change, on condition that its configuration is still the one at
 * `index`. The members that the change removes or replaces stay in `state.leaving` until the
 * request ends.
 */
export function requestMembershipChange(
  { world, state, marks }: FaultPhase,
  { leader, index }: LeaderConfiguration,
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

/**
 * Permanently shuts down nodes that were removed but still believe that they are members. Each call
 * spares about half of them, so that some keep requesting votes for a long time.
 */
export function shutDownSomeRemovedNodes(phase: FaultPhase): void {
  const { world } = phase;
  const others = world.nodes.filter(({ id }) => world.hasStarted(id) && !world.lost.has(id));
  for (const { id, isUp, lastConfiguration, configurationIndex } of others) {
    const isIn = ({ members }: Configuration) => members.some((member) => member.id === id);
    if (!isUp || !isIn(lastConfiguration) || phase.random() < 0.5) continue;
    // Every peer must agree that the node is out. The leader's view is not enough, since the leader
    // may not know of its successor or of a later change.
    const peers = others.filter((other) => other.id !== id);
    if (peers.some((peer) => isIn(peer.lastConfiguration))) continue;
    // One peer must also know a later configuration to be committed. A new node may omit the member
    // merely because its own log is still empty.
    const knows = (peer: SimulatedNode<unknown>) =>
      peer.isConfigurationCommitted && peer.configurationIndex! > configurationIndex!;
    if (!peers.some(knows)) continue;
    phase.note(`membership: ${id} is turned off`);
    world.lose(id);
  }
}

/**
 * Starts a new node, and asks the leader every two seconds to add it, until it is a member or the
 * fault phase is over.
 */
export function startAndAddNode(
  phase: FaultPhase,
  role: { readonly votes: boolean; readonly replaces: NodeId | null },
): void {
  const { world } = phase;
  const id = world.addNode();
  phase.note(`membership: ${id} comes${role.replaces === null ? "" : ` for ${role.replaces}`}`);
  world.start(id);
  const ask = () => {
    const found = findLeaderConfiguration(world);
    if (found?.members.members.some((member) => member.id === id)) return;
    phase.after(2_000, ask);
    if (found === null) return;
    // The member to replace may have left by another change meanwhile.
    const replaces = found.members.voters.includes(role.replaces as NodeId) ? role.replaces : null;
    requestMembershipChange(phase, found, { add: [{ ...world.member(id), ...role, replaces }] });
  };
  ask();
}
