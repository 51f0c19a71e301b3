// The fault classes that disturb a cluster as an operator could: membership changes, leadership
// transfers, forced elections, forced snapshots, and the replacement of a node whose disk is lost.
// A run enables those that its plan names. `fault_budget.ts` keeps them from destroying a majority.

import type { SimulatedNode } from "../cluster/node.ts";
import type { FaultClass, FaultPhase } from "./fault.ts";
import { mayLoseDisk, mayRemoveVoter } from "./fault_budget.ts";
import {
  findLeaderConfiguration,
  MEMBERS_MAX,
  NODES_MAX,
  requestMembershipChange,
  shutDownSomeRemovedNodes,
  startAndAddNode,
} from "./operator.ts";

/** Requests a random change of the membership. */
function changeMembershipAtRandom(phase: FaultPhase): void {
  const { world } = phase;
  const found = findLeaderConfiguration(world);
  if (found === null) return;
  const { members } = found;
  const some = phase.oneOf(members.members).id;
  const dice = phase.random();
  if (dice < 0.5 && members.members.length < MEMBERS_MAX && world.nodes.length < NODES_MAX) {
    const votes = phase.random() < 0.8;
    const replaces = votes && phase.random() < 0.5 && members.voters.includes(some) ? some : null;
    startAndAddNode(phase, { votes, replaces });
    return;
  }
  const promote = dice < 0.8 ? [] : members.learners.slice(0, 1);
  const remove = promote.includes(some) || !mayRemoveVoter(phase, some, members) ? [] : [some];
  phase.note(`membership: promote ${promote}, remove ${remove}`);
  requestMembershipChange(phase, found, { promote, remove });
}

/**
 * Makes a random node start an election at once, even if the leader is healthy, by forging a
 * `timeout_now` message. Runs with lease reads skip this fault: a real leader gives up its lease
 * when it sends that message, but here the leader would go on serving reads.
 */
function forceElection(phase: FaultPhase): void {
  const { world, marks } = phase;
  const node = phase.anyUp();
  const status = node?.status() ?? null;
  if (node === null || status === null || world.timing.leaseDriftMs !== undefined) return;
  const { term, leaderId } = status;
  const from = leaderId === null || leaderId === node.id ? phase.anyNode().id : leaderId;
  if (from === node.id) return;
  phase.note(`campaign: ${node.id}`);
  node.step({ kind: "message", from, message: { type: "timeout_now", term } });
  const called = node.status()?.term ?? term;
  if (called === term) return;
  if (world.leaders().some((leader) => leader.term === term)) {
    marks.hit("a node was made to campaign while its leader lived");
  }
  phase.after(world.timing.electionTimeoutMsMin, () => {
    if (node.isLeader && node.status()?.term === called) {
      marks.hit("an election out of the blue was won");
    }
  });
}

/**
 * Makes a node take a snapshot now, even if none is due, and compact its log. Does nothing if the
 * node is down, paused or already saving, or has applied nothing since its last snapshot.
 */
function forceSnapshot(phase: FaultPhase, node: SimulatedNode<unknown>): void {
  const capture = node.isPaused || !node.saves.isEmpty ? null : node.capture();
  const status = node.status();
  if (capture === null || status === null) return;
  const { index, term } = capture.point.last;
  if (index <= status.snapshotIndex) return;
  // Skip the snapshot if its last entry is not durable yet. After a crash, that entry could be in
  // the snapshot but missing from the log.
  if (!node.disk.isCompacted(index) && node.disk.termAt(index) !== term) return;
  phase.note(`compaction: ${node.id} at ${index}`);
  phase.marks.hit("a snapshot was taken out of turn");
  node.saves.add(capture);
}

/** The fault classes of this file, for `FAULT_CLASSES`. */
export const OPERATOR_ACTION_FAULTS: readonly FaultClass[] = [
  {
    name: "membership",
    what: "nodes join, replace others, begin to vote and leave",
    begin(phase) {
      phase.every(phase.between(2_000, 20_000), () => {
        changeMembershipAtRandom(phase);
        // Some operators request a second change without waiting for the response to the first.
        if (phase.random() < 0.2) changeMembershipAtRandom(phase);
      });
      phase.every(5_000, () => shutDownSomeRemovedNodes(phase));
    },
  },
  {
    name: "transfer",
    what: "the leadership is handed over",
    begin(phase) {
      phase.every(phase.between(1_000, 20_000), () => {
        const node = phase.anyUp();
        const target = phase.random() < 0.5 ? null : phase.anyNode().id;
        node?.step({ kind: "transfer_leadership", target });
      });
    },
  },
  {
    name: "campaign",
    what: "a node is made to campaign, at any time, while its leader lives",
    begin(phase) {
      phase.every(phase.between(500, 20_000), () => forceElection(phase));
    },
  },
  {
    name: "compaction",
    what: "a node, or all of them, saves its state and lets go of log, due or not",
    begin(phase) {
      phase.every(phase.between(50, 10_000), () => {
        const { nodes } = phase.world;
        const some = phase.random() < 0.3 ? nodes : [phase.anyNode()];
        for (const node of some) forceSnapshot(phase, node);
      });
    },
  },
  {
    name: "wipe",
    what: "a disk is lost for good, and a new node takes its node's place",
    begin(phase) {
      phase.every(phase.between(10_000, 60_000), () => {
        const { id } = phase.anyNode();
        if (phase.world.nodes.length >= NODES_MAX || !mayLoseDisk(phase, id)) return;
        phase.note(`wipe: ${id}`);
        phase.world.lose(id);
        startAndAddNode(phase, { votes: true, replaces: id });
      });
    },
  },
];
