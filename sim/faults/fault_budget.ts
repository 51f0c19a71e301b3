// Limits the faults that lose data. A majority of every configuration that may be in force keeps
// its disks, because no cluster can survive more.

import type { Configuration, NodeId } from "@raftkv/core/raft";
import type { FaultPhase, World } from "./fault.ts";

/** Whether the disk of `id` may be lost as well. */
export function mayLoseDisk({ world, state }: FaultPhase, id: NodeId): boolean {
  if (world.lost.has(id)) return false;
  const lost = new Set([...world.lost, ...state.doubtful, id]);
  return configurationsInUse(world).every((each) => {
    return hasMajority(each, lost) && hasMajority(without(each, state.leaving), lost);
  });
}

/**
 * Whether a member may come back without the end of its log. A majority must hold that whole log
 * without it. Otherwise a leader could be elected without an acknowledged entry, and no node could
 * detect that.
 */
export function mayForget(phase: FaultPhase, id: NodeId): boolean {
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
  return configurationsInUse(world).every((each) => hasMajority(each, ids));
}

/**
 * Whether the voter `id` may leave, so that the remaining voters still have a majority with intact
 * disks.
 */
export function mayLeave(
  { world, state }: FaultPhase,
  id: NodeId,
  configuration: Configuration,
): boolean {
  const left = without(configuration, new Set([...state.leaving, id]));
  return left.voters.length > 0 &&
    hasMajority(left, new Set([...world.lost, ...state.doubtful]));
}

/** Every configuration that a node last saw in force. A stale one only makes this more careful. */
function configurationsInUse(world: World): readonly Voters[] {
  return world.nodes.filter(({ id }) => !world.lost.has(id) && world.hasStarted(id))
    .map((node) => node.lastConfiguration);
}

type Voters = Pick<Configuration, "voters" | "votersOutgoing">;

function without({ voters, votersOutgoing }: Voters, gone: ReadonlySet<NodeId>): Voters {
  return { voters: voters.filter((id) => !gone.has(id)), votersOutgoing };
}

function hasMajority({ voters, votersOutgoing }: Voters, lost: ReadonlySet<NodeId>): boolean {
  return [voters, votersOutgoing].every((half) => {
    const count = half.filter((id) => lost.has(id)).length;
    return half.length === 0 || 2 * (half.length - count) > half.length;
  });
}
