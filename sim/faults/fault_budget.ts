// Limits the faults that destroy data. A fault asks these functions before it destroys, corrupts or
// rolls back a disk, or removes a voter. They ensure that a majority of every configuration that a
// node may be using keeps its disks intact. Raft cannot survive a greater loss, so a run would then
// fail without a bug.

import type { Configuration, NodeId } from "@raftkv/core/raft";
import type { FaultPhase, World } from "./fault.ts";

/**
 * Whether every configuration keeps a majority of intact disks if `id` loses its disk too. This
 * must hold both before and after the removals that are pending.
 */
export function mayLoseDisk({ world, state }: FaultPhase, id: NodeId): boolean {
  if (world.lost.has(id)) return false;
  const lost = new Set([...world.lost, ...state.doubtful, id]);
  return configurationsInUse(world).every((each) => {
    return hasIntactMajority(each, lost) &&
      hasIntactMajority(withoutVoters(each, state.leaving), lost);
  });
}

/**
 * Whether a fault may roll back the disk of member `id`, which loses the end of its log. The other
 * nodes that hold its whole log must form a majority. Otherwise a node that lacks an acknowledged
 * entry could become leader, and no node could detect that.
 */
export function mayRollBackDisk(phase: FaultPhase, id: NodeId): boolean {
  const { world, state } = phase;
  if (!mayLoseDisk(phase, id)) return false;
  const { disk } = world.node(id);
  const { lastIndex } = disk;
  const lacking = world.nodes.filter((other) => {
    const holds = other.disk.isCompacted(lastIndex) ||
      other.disk.termAt(lastIndex) === disk.termAt(lastIndex);
    return other.id === id || !holds || !other.disk.isWhole || world.lost.has(other.id) ||
      state.doubtful.has(other.id);
  });
  const ids = new Set(lacking.map((each) => each.id));
  return configurationsInUse(world).every((each) => hasIntactMajority(each, ids));
}

/**
 * Whether the voter `id` may leave, so that the remaining voters still have a majority with intact
 * disks.
 */
export function mayRemoveVoter(
  { world, state }: FaultPhase,
  id: NodeId,
  configuration: Configuration,
): boolean {
  const left = withoutVoters(configuration, new Set([...state.leaving, id]));
  return left.voters.length > 0 &&
    hasIntactMajority(left, new Set([...world.lost, ...state.doubtful]));
}

/**
 * Returns the last configuration of each node that has started and still has its disk. An outdated
 * configuration only makes the limits stricter.
 */
function configurationsInUse(world: World): readonly JointVoterSets[] {
  return world.nodes.filter(({ id }) => !world.lost.has(id) && world.hasStarted(id))
    .map((node) => node.lastConfiguration);
}

type JointVoterSets = Pick<Configuration, "voters" | "votersOutgoing">;

function withoutVoters(
  { voters, votersOutgoing }: JointVoterSets,
  gone: ReadonlySet<NodeId>,
): JointVoterSets {
  return { voters: voters.filter((id) => !gone.has(id)), votersOutgoing };
}

function hasIntactMajority(
  { voters, votersOutgoing }: JointVoterSets,
  lost: ReadonlySet<NodeId>,
): boolean {
  return [voters, votersOutgoing].every((half) => {
    const count = half.filter((id) => lost.has(id)).length;
    return half.length === 0 || 2 * (half.length - count) > half.length;
  });
}
