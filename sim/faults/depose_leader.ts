// Deposes a leader as fast as possible, within the time of its lease. One node has not heard the
// leader for long and asks for votes. At that moment the leader is cut off from the others, and
// their links to it break or they restart. Independent faults do not coincide like this within an
// election timeout.

import type { NodeId } from "@raftkv/core/raft";
import type { FaultClass, FaultPhase } from "./fault.ts";
import { isolated, pathsBetween } from "./network_faults.ts";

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
    world.queue.after(lastsMs, world.network.cutAll(isolated(id, ids())));
    for (const other of ids()) if (other !== id) loseFaith(phase, { leader: id, id: other });
    phase.after(lastsMs, () => {
      // A leader that was deposed before it was cut off does not count for this fault.
      const isDeposed = isLeading && world.leaders().some((each) => each.term > term);
      if (isDeposed) marks.hit("a coup came off");
    });
  });
}

/** Breaks a node's link to the leader, restarts the node, or does neither, by chance. */
function loseFaith(phase: FaultPhase, { leader, id }: { leader: NodeId; id: NodeId }): void {
  const { world } = phase;
  const dice = phase.random();
  if (dice < 0.5) world.breakLink(id, leader);
  else if (dice < 0.9 && world.node(id).isUp) {
    world.crash(id);
    phase.after(phase.between(1, 20), () => world.start(id));
  }
}

/** A leader is deposed as fast as can be. */
export const DEPOSE_LEADER: FaultClass = {
  name: "coup",
  what: "the leader is cut off while another asks for votes, and the others forget about it",
  begin(phase) {
    phase.every(phase.between(2_000, 30_000), () => deposeLeader(phase));
  },
};
