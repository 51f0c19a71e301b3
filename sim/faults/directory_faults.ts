// Faults of operators who copy the data directory of a member.

import type { HardState, LogIndex } from "@raftkv/core/raft";
import type { SimulatedNode } from "../cluster/node.ts";
import { FileStorage } from "../storage/file_storage.ts";
import { join, NODES_MAX } from "./operator.ts";
import { runTwice } from "./second_run.ts";
import type { FaultClass, FaultPhase } from "./fault.ts";
import { mayForget } from "./fault_budget.ts";

/** A copy of a running node's directory. */
interface DirectoryCopy {
  /** The term and vote that it holds. */
  readonly hardState: HardState;
  /** Last entry of its log. */
  readonly lastIndex: LogIndex;
  /** Puts it in the directory's place. */
  readonly restore: () => void;
}

function copyOf({ disk, storage }: SimulatedNode<unknown>): DirectoryCopy {
  const { hardState, lastIndex } = disk;
  const restore = storage instanceof FileStorage ? storage.copy() : disk.copy();
  return { hardState, lastIndex, restore };
}

/**
 * Whether the copy has the node's vote and its configuration. No node can find out that these are
 * forgotten: the vote could be given twice, and former members could elect a leader of their own.
 */
function isCurrent(copy: DirectoryCopy, node: SimulatedNode<unknown>): boolean {
  const { term, votedFor } = node.disk.hardState;
  return term === copy.hardState.term && votedFor === copy.hardState.votedFor &&
    (node.configurationIndex ?? 0) <= copy.lastIndex;
}

/** Starts a node again on a copy of its directory, as soon as that forgets something and may. */
function setBack(phase: FaultPhase, node: SimulatedNode<unknown>, copy: DirectoryCopy): void {
  const { disk, id } = node;
  const { state, world } = phase;
  const isDue = () => disk.lastIndex > copy.lastIndex && mayForget(phase, id);
  if (!isCurrent(copy, node) || world.nodes.length >= NODES_MAX) return;
  if (!node.isUp || !isDue()) {
    return phase.after(phase.between(100, 5_000), () => setBack(phase, node, copy));
  }
  world.crash(id);
  // The crash may have left more on the disk.
  if (isCurrent(copy, node) && isDue()) {
    phase.note(`set_back: ${id} from ${disk.lastIndex} to ${copy.lastIndex}`);
    copy.restore();
    state.doubtful.add(id);
    state.setBack.add(id);
    replaceOnceRefused(phase, node);
  }
  world.start(id);
}

/** Replaces the member once it has ended, unless it was sent again what it had forgotten. */
function replaceOnceRefused(phase: FaultPhase, node: SimulatedNode<unknown>): void {
  phase.after(500, () => {
    if (phase.world.lost.has(node.id)) join(phase, { votes: true, replaces: node.id });
    else if (node.disk.isSetBack) replaceOnceRefused(phase, node);
  });
}

/** Starts a copy of a member beside it; both reach the same peer. */
function startTwice(phase: FaultPhase): void {
  const nodes = phase.world.nodes.filter(({ id }) => phase.world.hasStarted(id));
  if (nodes.length < 2) return;
  const one = phase.oneOf(nodes);
  const other = phase.oneOf(nodes.filter((each) => each !== one));
  // Of each pair the node with the smaller id dials.
  const [member, peer] = one.id < other.id ? [one, other] : [other, one];
  phase.note(`run_twice: ${member.id}, at ${peer.id}`);
  runTwice(phase, { member, peer });
}

/** A member whose directory comes back older. */
export const SET_BACK: FaultClass = {
  name: "set_back",
  what: "a member comes back with an older directory: it ends and is replaced",
  begin(phase) {
    phase.every(phase.between(2_000, 20_000), () => {
      const node = phase.anyUp();
      if (node === null) return;
      const copy = copyOf(node);
      phase.after(phase.between(200, 10_000), () => setBack(phase, node, copy));
    });
  },
};

/** A member whose directory runs twice. */
export const RUN_TWICE: FaultClass = {
  name: "run_twice",
  what: "a copy of a member is started beside it: the copy ends",
  begin(phase) {
    phase.every(phase.between(2_000, 30_000), () => startTwice(phase));
  },
};
