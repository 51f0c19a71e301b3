// I17: Only a voter campaigns or asks for pre-votes. The node must have a vote in the last
// configuration that it knows to be committed, or in a later one in its log.
//
// A violation:
// 1. D joins as a learner.
// 2. The leader crashes, and the election timer of D expires.
// 3. D asks for pre-votes.
//
// Exceptions:
// - A voter may campaign although its newest configuration removes it, as long as it does not know
//   that one to be committed. It may be the only node that holds the entry, and must then lead
//   until the entry is committed (thesis §4.2.2).
// - Every uncommitted configuration that the node has held or received since its start counts. The
//   checker does not track which of them the node has truncated.

import { invariant } from "@raftkv/core";
import { decodeConfiguration } from "@raftkv/core/codec";
import type {
  Configuration,
  Entry,
  Envelope,
  LogIndex,
  Message,
  NodeId,
  NodeStatus,
} from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { GlobalLog } from "./global_log.ts";
import { hasVote } from "./configurations.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** A configuration and its index in the log. */
interface IndexedConfiguration {
  readonly index: number;
  readonly configuration: Configuration;
}

/** What the checker remembers about a running node from its last two steps. */
interface LastStatusAndPriorCommit {
  /**
   * The node's commit index before its last step. If the node began a campaign in that step, it
   * knew at least this index to be committed.
   */
  committed: LogIndex;
  last: NodeStatus;
}

/** Checks that only voters campaign (I17). */
export class OnlyVotersCampaignRule implements Rule {
  readonly #globalLog: GlobalLog;
  /** The configuration that the cluster began with. */
  #first: Configuration | null = null;
  /** The configurations that each running node has held or received, including truncated ones. */
  readonly #held = new Map<NodeId, IndexedConfiguration[]>();
  readonly #known = new Map<NodeId, LastStatusAndPriorCommit>();

  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  onStarted({ configuration, disk, id }: ObservableNode): void {
    this.#first ??= configuration;
    const entries: Entry[] = [];
    for (let index = disk.baseIndex + 1; index <= disk.lastIndex; index++) {
      const term = disk.termAt(index as LogIndex);
      const written = term === null ? undefined : this.#globalLog.written(index as LogIndex, term);
      if (written !== undefined) entries.push(written.entry);
    }
    this.#held.set(id, []);
    this.#note(id, entries);
  }

  onReceived({ id }: ObservableNode, _from: NodeId, message: Message): void {
    if (message.type === "append_request") this.#note(id, message.entries);
  }

  onStepped(
    { node: { id }, now: { configuration, configurationIndex }, before }: NodeStatusChange,
  ): void {
    if (before?.configurationIndex === configurationIndex) return;
    this.#held.get(id)?.push({ index: configurationIndex, configuration });
  }

  onCycle(node: ObservableNode, status: NodeStatus): void {
    const known = this.#known.get(node.id);
    if (known === undefined) {
      this.#known.set(node.id, { committed: status.commitIndex, last: status });
      return;
    }
    const { last } = known;
    known.committed = last.commitIndex;
    known.last = status;
    if (status.role === "candidate" && status.term > last.term) this.#assertIsVoter(node);
  }

  onSent(node: ObservableNode, { message }: Envelope): void {
    // The request leaves at the end of the step in which the node began to campaign.
    if (message.type === "pre_vote_request") this.#assertIsVoter(node);
  }

  onCrashed(id: NodeId): void {
    this.#held.delete(id);
    this.#known.delete(id);
  }

  #note(id: NodeId, entries: readonly Entry[]): void {
    for (const { index, kind, payload } of entries) {
      if (kind !== "configuration") continue;
      this.#held.get(id)?.push({ index, configuration: decodeConfiguration(payload) });
    }
  }

  #assertIsVoter({ configuration, id }: ObservableNode): void {
    const { committed, last } = this.#known.get(id) ?? {};
    if (committed === undefined || configuration === null) return;
    const later = (this.#held.get(id) ?? []).filter(({ index }) => index > committed);
    const inForce = this.#globalLog.configurationAt(committed) ?? this.#first;
    const all = [
      inForce ?? configuration,
      ...later.map((each) => each.configuration),
      configuration,
    ];
    invariant(
      all.some((each) => hasVote(each, id)),
      "I17 only voters count: only who has a vote campaigns",
      () => ({ status: last, committed, inForce: configuration }),
    );
  }
}
