// The properties of a Raft node that the host of a replica may read.

import type { Configuration, Member } from "../raft/membership/configuration.ts";
import type { LogIndex, NodeId, Term } from "../raft/ids.ts";
import type { Inspection } from "../raft/inspection.ts";
import type { Role } from "../raft/message.ts";
import type { RaftNode } from "../raft/node.ts";
import type { StepDownReason } from "../raft/state.ts";
import type { Corruption } from "./inputs_and_outputs.ts";

/** Read access to a Raft node. */
export class RaftView {
  readonly #node: RaftNode<unknown>;

  /** Creates a live view: each property reads the node's current value. */
  constructor(node: RaftNode<unknown>) {
    this.#node = node;
  }

  /** The id of this node. */
  get id(): NodeId {
    return this.#node.id;
  }

  /** The role of the node in its term. */
  get role(): Role {
    return this.#node.role;
  }

  /** The node's current term. */
  get term(): Term {
    return this.#node.term;
  }

  /** The leader of the term, or null if the node knows none. */
  get leaderId(): NodeId | null {
    return this.#node.leaderId;
  }

  /** The reason why the node's last leadership ended; null if none has. */
  get stepDownReason(): StepDownReason | null {
    return this.#node.stepDownReason;
  }

  /**
   * The match index of each follower that lacks entries, except followers that wait for a snapshot or
   * have received a part of one.
   */
  get laggingFollowers(): ReadonlyMap<NodeId, LogIndex> {
    return this.#node.laggingFollowers;
  }

  /** All members of the cluster, ordered by id. */
  get members(): readonly Member[] {
    return this.#node.configuration.members;
  }

  /** The cluster's current configuration. */
  get configuration(): Configuration {
    return this.#node.configuration;
  }

  /** Whether the log is still empty, so that this node needs the vote of every founder. */
  get isFounding(): boolean {
    return this.#node.isFounding;
  }

  /** The index of the entry with {@linkcode RaftView.configuration}. */
  get configurationIndex(): LogIndex {
    return this.#node.configurationIndex;
  }

  /** Whether the node knows that {@linkcode RaftView.configuration} is committed. */
  get isConfigurationCommitted(): boolean {
    return this.#node.isConfigurationCommitted;
  }

  /**
   * The nodes to keep connections to: the other members, and removed ones until their removal is
   * committed.
   */
  get peers(): readonly Member[] {
    return this.#node.peers;
  }

  /** The last entry that is on this node's disk. */
  get durableIndex(): LogIndex {
    return this.#node.durableIndex;
  }

  /** Whether new entries, or the next one to apply, wait for disk work that has stalled. */
  get isHeldUpByDisk(): boolean {
    return this.#node.isHeldUpByDisk;
  }

  /** The corrupt entries and missing state that this node still has to repair. */
  get damage(): Corruption {
    return this.#node.repair;
  }

  /** Returns the term of the entry at `index`, or null if it is compacted or beyond the end. */
  termAt(index: LogIndex): Term | null {
    return this.#node.termAt(index);
  }

  /** Returns the configuration after the entry at `index`, the last applied or a later one. */
  configurationAt(index: LogIndex): Configuration {
    return this.#node.configurationAt(index);
  }

  /** Copies votes, timer, progress and the last `entriesMax` entries. */
  inspect(entriesMax: number): Inspection {
    return this.#node.inspect(entriesMax);
  }
}
