// Two fault classes in which an operator misuses a copy of a member's data directory:
//
// - `set_back` restarts a member on an older copy, as after the rollback of a virtual machine. The
//   member either halts and is replaced, or receives the missing entries again.
// - `run_twice` starts a copy while the member is running. The copy must exit, which
//   `second_run.ts` checks.

import type { HardState, LogIndex } from "@raftkv/core/raft";
import type { SimulatedNode } from "../cluster/node.ts";
import { FileStorage } from "../storage/file_storage.ts";
import { NODES_MAX, startAndAddNode } from "./operator.ts";
import { checkDuplicateProcessExits } from "./second_run.ts";
import type { FaultClass, FaultPhase } from "./fault.ts";
import { mayRollBackDisk } from "./fault_budget.ts";

/** A copy of a running node's data directory, to which a fault can later roll the node back. */
interface DirectoryCopy {
  /** The term and vote in the copy. */
  readonly hardState: HardState;
  /** The index of the last log entry in the copy. */
  readonly lastIndex: LogIndex;
  /** Replaces the node's directory with the copy. */
  readonly restore: () => void;
}

function copyDataDirectory({ disk, storage }: SimulatedNode<unknown>): DirectoryCopy {
  const { hardState, lastIndex } = disk;
  const restore = storage instanceof FileStorage ? storage.copy() : disk.copy();
  return { hardState, lastIndex, restore };
}

/**
 * Whether the copy contains the node's current term, vote and configuration. The fault never rolls
 * those back, because no node could detect the loss. The node could then vote twice in a term, or
 * former members could elect a leader of their own.
 */
function hasCurrentVoteAndConfig(copy: DirectoryCopy, node: SimulatedNode<unknown>): boolean {
  const { term, votedFor } = node.disk.hardState;
  return term === copy.hardState.term && votedFor === copy.hardState.votedFor &&
    (node.configurationIndex ?? 0) <= copy.lastIndex;
}

/**
 * Restarts a node on an older copy of its directory. Waits until that would lose log entries and
 * `mayRollBackDisk` allows the loss. Gives up once the copy's term, vote or configuration is
 * outdated, or if the run cannot add a replacement node.
 */
function rollBackDirectory(
  phase: FaultPhase,
  node: SimulatedNode<unknown>,
  copy: DirectoryCopy,
): void {
  const { disk, id } = node;
  const { state, world } = phase;
  const isDue = () => disk.lastIndex > copy.lastIndex && mayRollBackDisk(phase, id);
  if (!hasCurrentVoteAndConfig(copy, node) || world.nodes.length >= NODES_MAX) return;
  if (!node.isUp || !isDue()) {
    return phase.after(phase.between(100, 5_000), () => rollBackDirectory(phase, node, copy));
  }
  world.crash(id);
  // Check again, because a write in progress may have reached the disk during the crash.
  if (hasCurrentVoteAndConfig(copy, node) && isDue()) {
    phase.note(`set_back: ${id} from ${disk.lastIndex} to ${copy.lastIndex}`);
    copy.restore();
    state.doubtful.add(id);
    state.setBack.add(id);
    replaceOnceHalted(phase, node);
  }
  world.start(id);
}

/**
 * Replaces a rolled-back member with a new node once it has halted for good. Stops watching if the
 * member's log regains its former length.
 */
function replaceOnceHalted(phase: FaultPhase, node: SimulatedNode<unknown>): void {
  phase.after(500, () => {
    if (phase.world.lost.has(node.id)) startAndAddNode(phase, { votes: true, replaces: node.id });
    else if (node.disk.isSetBack) replaceOnceHalted(phase, node);
  });
}

/** Picks a member and a peer, and lets two processes of the member connect to that peer. */
function runDuplicateProcessCheck(phase: FaultPhase): void {
  const nodes = phase.world.nodes.filter(({ id }) => phase.world.hasStarted(id));
  if (nodes.length < 2) return;
  const one = phase.oneOf(nodes);
  const other = phase.oneOf(nodes.filter((each) => each !== one));
  // Of two nodes, the one with the smaller id opens the connection.
  const [member, peer] = one.id < other.id ? [one, other] : [other, one];
  phase.note(`run_twice: ${member.id}, at ${peer.id}`);
  checkDuplicateProcessExits(phase, { member, peer });
}

/** Restarts a member on an older copy of its data directory. */
export const DIRECTORY_ROLLBACK_FAULT: FaultClass = {
  name: "set_back",
  what: "a member comes back with an older directory: it ends and is replaced",
  begin(phase) {
    phase.every(phase.between(2_000, 20_000), () => {
      const node = phase.anyUp();
      if (node === null) return;
      const copy = copyDataDirectory(node);
      phase.after(phase.between(200, 10_000), () => rollBackDirectory(phase, node, copy));
    });
  },
};

/** Runs a second process on a copy of a member's data directory. */
export const DUPLICATE_PROCESS_FAULT: FaultClass = {
  name: "run_twice",
  what: "a copy of a member is started beside it: the copy ends",
  begin(phase) {
    phase.every(phase.between(2_000, 30_000), () => runDuplicateProcessCheck(phase));
  },
};
