// The fault class `coup`, which tests lease reads. It tries to get a new leader elected while the
// old leader's lease is still valid:
//
// 1. It cuts one node off from the leader, until that node times out and asks for votes.
// 2. It then isolates the leader from all nodes.
// 3. At the same moment, most other nodes restart or see their link to the leader break. Either can
//    make a node forget the leader, and so vote sooner.
//
// Independent faults would hardly ever coincide like this within one election timeout.

import type { NodeId } from "@raftkv/core/raft";
import type { FaultClass, FaultPhase } from "./fault.ts";
import { pathsBetween, pathsIsolatingNode } from "./network_faults.ts";

function deposeLeader(phase: FaultPhase): void {
  const { world, marks } = phase;
  const ids = () => world.nodes.map(({ id }) => id);
  const [leader] = world.leaders();
  const candidate = phase.oneOf(ids().filter((id) => id !== leader?.id));
  if (leader === undefined || candidate === undefined) return;
  const { id, term } = leader;
  phase.note(`coup: ${candidate} misses ${id}`);
  const { electionTimeoutMsMax } = world.timing;
  const heal = world.network.cutAll(pathsBetween([id], [candidate]));
  const waitMs = electionTimeoutMsMax * (1 + phase.random());
  const lastsMs = electionTimeoutMsMax * (0.5 + phase.random());
  world.queue.after(waitMs + lastsMs, heal);
  phase.after(waitMs, () => {
    phase.note(`coup: ${id} is cut off`);
    const isLeading = world.leaders().some((each) => each.id === id && each.term === term);
    world.queue.after(lastsMs, world.network.cutAll(pathsIsolatingNode(id, ids())));
    for (const other of ids()) {
      if (other !== id) maybeMakeFollowerForgetLeader(phase, { leader: id, id: other });
    }
    phase.after(lastsMs, () => {
      // A leader that was deposed before it was cut off does not count for this fault.
      const isDeposed = isLeading && world.leaders().some((each) => each.term > term);
      if (isDeposed) marks.hit("a coup came off");
    });
  });
}

/** Breaks a node's link to the leader, restarts the node, or does neither, at random. */
function maybeMakeFollowerForgetLeader(
  phase: FaultPhase,
  { leader, id }: { leader: NodeId; id: NodeId },
): void {
  const { world } = phase;
  const dice = phase.random();
  if (dice < 0.5) world.breakLink(id, leader);
  else if (dice < 0.9 && world.node(id).isUp) {
    world.crash(id);
    phase.after(phase.between(1, 20), () => world.start(id));
  }
}

/**
 * The fault `coup`, which tests lease reads. At random times, it isolates the leader and tries to
 * get another node elected before the old leader's lease ends.
 */
export const DEPOSE_LEADER_FAULT: FaultClass = {
  name: "coup",
  what: "the leader is cut off while another asks for votes, and the others forget about it",
  begin(phase) {
    phase.every(phase.between(2_000, 30_000), () => deposeLeader(phase));
  },
};
