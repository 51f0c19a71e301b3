// Counts the noteworthy situations of the protocol that a run reaches, such as two leaders at a
// time. The name of such a situation is a coverage mark. `runSeed` adds this observer to each run.
// A batch of seeds must reach every mark, or else its checks have left a part of the code untested.

import {
  type Configuration,
  type Entry,
  type Envelope,
  isJoint,
  type LogIndex,
  LogSetBackError,
  type Message,
  type NodeId,
  type PersistBatch,
  type SnapshotMeta,
} from "@raftkv/core/raft";
import { StoreFailedError } from "@raftkv/storage";
import { FileStorage } from "../storage/file_storage.ts";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { DiskEvent, SimulationObserver } from "../observe/observer.ts";
import type { World } from "../faults/fault.ts";
import type { Marks } from "../observe/marks.ts";

/**
 * The coverage marks (named situations) that a batch of simulated runs must reach with any
 * workload. `CoverageMarks` counts most of them, and the faults and `runSeed` count the rest.
 */
export const WORLD_MARKS = [
  "two leaders at a time",
  "an older term's entry was committed with one of the leader's own",
  "two entries or more were cut off",
  "entries were cut off across segments",
  "a log was cut right behind a snapshot",
  "a snapshot was installed several snapshots behind",
  "a snapshot with a joint configuration was installed",
  "a leader was removed",
  "a learner began to vote",
  "an election was won in a joint configuration",
  "a vote was refused to an older log",
  "a pre-vote was refused because a leader was heard",
  "a follower's read was sent away",
  "a command was forwarded",
  "an append was refused",
  "the leadership was handed over",
  "a node was made to campaign while its leader lived",
  "an election out of the blue was won",
  "a coup came off",
  "a snapshot was taken out of turn",
  "a leader that could not commit took no more",
  "all nodes started anew before they were healed",
  "a torn tail was cut",
  "lost entries came back from peers",
  "a bit turned over in blank room",
  "a disk was full and had room again",
  "a failing disk ended a node",
  "a sync failed",
  "a member that was set back ended",
  "the copy of a member that ran beside it ended",
  "a new node took the place of a lost one",
  "a leader stood still for longer than an election timeout",
  "a corrupted frame was dropped",
  "a stranger was refused: wrong_cluster",
  "a stranger was refused: wrong_node",
  "a stranger was refused: not_a_member",
  "a stranger was refused: other_incarnation",
  "a stranger was refused: bad_proof",
] as const;

/** The name of a coverage mark in {@linkcode WORLD_MARKS}, which do not depend on the workload. */
type WorldMark = typeof WORLD_MARKS[number];

/** The role and configuration of a node after its previous step. */
interface PreviousNodeState {
  readonly isLeader: boolean;
  readonly configuration: Configuration;
}

/**
 * An observer that counts the noteworthy situations that a run reaches, such as two leaders at a
 * time. It checks nothing.
 */
export class CoverageMarks implements Partial<SimulationObserver> {
  readonly #world: World;
  readonly #marks: Marks;
  readonly #before = new Map<NodeId, PreviousNodeState>();
  readonly #applied = new Map<NodeId, LogIndex>();
  /**
   * For each node, the sender of the last vote or pre-vote request, and the mark to count if the
   * node refuses. A request is recorded only if the reason for a refusal would be clear.
   */
  readonly #voteRequests = new Map<
    NodeId,
    { readonly from: NodeId; readonly refused: WorldMark }
  >();
  /** The indexes of the snapshots that each node has saved. */
  readonly #snapshots = new Map<NodeId, Set<LogIndex>>();

  /** Creates an observer of the cluster `world`, which adds its counts to `marks`. */
  constructor(world: World, marks: Marks) {
    this.#world = world;
    this.#marks = marks;
  }

  /** Counts noteworthy elections, removed leaders and promoted learners. */
  onStepped({ id }: ObservableNode): void {
    const { isLeader, configuration } = this.#world.node(id);
    const before = this.#before.get(id);
    // Most steps change neither.
    if (before?.isLeader === isLeader && before.configuration === configuration) return;
    if (configuration === null) return;
    this.#before.set(id, { isLeader, configuration });
    if (isLeader && before?.isLeader !== true) this.#onElected(id, configuration);
    const votes = configuration.voters.includes(id);
    if (isLeader && before?.configuration.voters.includes(id) === true && !votes) {
      this.#hit("a leader was removed");
    }
    if (before?.configuration.learners.includes(id) === true && votes) {
      this.#hit("a learner began to vote");
    }
  }

  #onElected(id: NodeId, configuration: Configuration): void {
    if (isJoint(configuration)) this.#hit("an election was won in a joint configuration");
    if (this.#world.nodes.some((other) => other.id !== id && other.isLeader)) {
      this.#hit("two leaders at a time");
    }
  }

  /** Remembers the last index that a node has applied. */
  onApplied(id: NodeId, { index }: Entry): void {
    this.#applied.set(id, index);
  }

  /** Counts the marks that a sent message shows, such as a refused vote. */
  onSent({ id }: ObservableNode, { to, message }: Envelope): void {
    switch (message.type) {
      case "vote_response":
      case "pre_vote_response": {
        const request = this.#voteRequests.get(id);
        if (request?.from === to && !message.granted) this.#hit(request.refused);
        return;
      }
      case "append_rejected":
        return this.#hit("an append was refused");
      case "forward_request":
        return this.#hit("a command was forwarded");
      case "timeout_now":
        return this.#hit("the leadership was handed over");
      case "forward_response":
        if (message.end.kind === "failed" && message.end.reason === "overloaded") {
          this.#hit("a leader that could not commit took no more");
        }
        return;
      case "read_index_response":
        if (message.granted === null) this.#hit("a follower's read was sent away");
        return;
      default:
    }
  }

  /** Remembers the reason that a node would have to refuse a vote or pre-vote request. */
  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    if (message.type !== "vote_request" && message.type !== "pre_vote_request") return;
    this.#voteRequests.delete(node.id);
    const status = node.status();
    if (status === null || message.term <= status.term) return;
    const ownTerm = node.disk.termAt(node.disk.lastIndex) ?? 0;
    const { term, index } = message.last;
    const isOlder = term < ownTerm || (term === ownTerm && index < node.disk.lastIndex);
    if (message.type === "vote_request" && isOlder) {
      this.#voteRequests.set(node.id, { from, refused: "a vote was refused to an older log" });
    }
    // If memory and disk differ, the node might refuse because of entries that are not yet durable.
    const isSaved = status.lastIndex === node.disk.lastIndex;
    if (message.type === "pre_vote_request" && !isOlder && isSaved) {
      const refused = "a pre-vote was refused because a leader was heard";
      this.#voteRequests.set(node.id, { from, refused });
    }
  }

  /** Counts repairs and truncations of the log when a batch becomes durable. */
  onPersisting(node: ObservableNode, { entries, repairs }: PersistBatch): void {
    if (repairs.length > 0) this.#hit("lost entries came back from peers");
    const first = entries[0]?.index;
    if (first === undefined || first > node.disk.lastIndex) return;
    if (first < node.disk.lastIndex) this.#hit("two entries or more were cut off");
    if (first === (node.status()?.snapshotIndex ?? 0) + 1 && first > 1) {
      this.#hit("a log was cut right behind a snapshot");
    }
    const { storage } = this.#world.node(node.id);
    if (storage instanceof FileStorage && first < storage.files.newestSegmentBegan) {
      this.#hit("entries were cut off across segments");
    }
  }

  /** Remembers the index of a snapshot that a node has saved. */
  onSnapshot({ id }: ObservableNode, { last }: SnapshotMeta): void {
    const saved = this.#snapshots.get(id) ?? new Set<LogIndex>();
    this.#snapshots.set(id, saved.add(last.index));
  }

  /** Counts the marks of a snapshot that a node has received and installed. */
  onInstalled(node: ObservableNode, { last, configuration }: SnapshotMeta): void {
    if (isJoint(configuration)) this.#hit("a snapshot with a joint configuration was installed");
    const had = this.#applied.get(node.id) ?? 0;
    // Whether a node with this snapshot has also saved others that the receiver has missed.
    const isSeveralBehind = [...this.#snapshots.values()].some((saved) => {
      return saved.has(last.index) && [...saved].some((at) => at > had && at < last.index);
    });
    if (isSeveralBehind) this.#hit("a snapshot was installed several snapshots behind");
  }

  /** Forgets the volatile state of a node that has crashed. */
  onCrashed(id: NodeId): void {
    this.#before.delete(id);
    this.#applied.delete(id);
    this.#voteRequests.delete(id);
  }

  /** Counts recoveries from torn writes and full disks. */
  onDiskEvent(_id: NodeId, event: DiskEvent): void {
    if (event === "torn_tail_cut") this.#hit("a torn tail was cut");
    else this.#hit("a disk was full and had room again");
  }

  /** Counts a corrupt frame that a link has dropped. */
  onFrameDropped(): void {
    this.#hit("a corrupted frame was dropped");
  }

  /** Counts the marks that are read from the cluster's totals. Call it at the end of the run. */
  onEnd(): void {
    const { observer, halted } = this.#world;
    if (observer.sightings.inherited > 0) {
      this.#hit("an older term's entry was committed with one of the leader's own");
    }
    if (halted.some(({ error }) => error instanceof LogSetBackError)) {
      this.#hit("a member that was set back ended");
    }
    if (halted.some(({ error }) => error instanceof StoreFailedError)) {
      this.#hit("a failing disk ended a node");
    }
  }

  #hit(mark: WorldMark): void {
    this.#marks.hit(mark);
  }
}
