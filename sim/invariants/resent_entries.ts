// I47: A late or repeated response does not make a leader send entries again (§5.3). The leader
// never resends what the follower has acknowledged. It resends other entries, or probes with an
// empty append, only in a step with one of these causes:
//
// - The follower accepts an append, or responds to a heartbeat.
// - The follower rejects the latest append. Unless the leader is probing, the rejection of any
//   append beyond the acknowledged entries counts too.
// - The link to the follower goes up or down, or the follower asks for entries that it has lost.
// - A snapshot transfer ends, because the follower has installed it or the leader cannot read it.
//   While the transfer lasts, only this cause counts.
// - The leader has read entries from its disk that an earlier acceptance was the cause to send.
//
// A violation:
// 1. A follower rejects an append. The leader goes back, and the follower catches up.
// 2. The network delivers a copy of the old rejection.
// 3. The leader goes back again, and resends entries that the follower holds.
//
// Exceptions:
// - An empty append may announce the commit of entries that are in flight, once for each index.
// - A follower that reports a corrupt disk may be sent acknowledged entries again, since it has
//   lost them.
// - Any acceptance counts as a cause, even a late one. It still allows no acknowledged entry to be
//   sent again.
// - A member that is removed and added again starts with nothing acknowledged.

import { invariant } from "@raftkv/core";
import {
  type AppendRequest,
  type Envelope,
  isReplicaMessage,
  type LogIndex,
  type Message,
  type NodeId,
  type NodeStatus,
  type RaftMessage,
  type Term,
} from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** The state of replication to one follower in one term. */
interface FollowerReplication {
  /** The `previous` index and the last index of the latest append; null before the first append. */
  last: { readonly after: LogIndex; readonly end: LogIndex } | null;
  /**
   * Whether the leader is certainly probing the follower, and so waits only for the response to its
   * latest append.
   */
  isProbed: boolean;
  /** Whether a snapshot is being sent. */
  isSnapshot: boolean;
  /** Whether the follower has accepted an append, and has been sent no entries since. */
  isOwedEntries: boolean;
  /** A lower bound of the leader's match index for the follower. */
  acknowledged: LogIndex;
  /** The last commit index that an empty append has announced. */
  announced: number;
  /**
   * The reason for resending entries that has arisen in the current step: the follower has accepted
   * an append, or something else has happened that the top of this file lists.
   */
  cause: "none" | "accepted" | "other";
  /**
   * The value that `cause` had when the last step ended. It justifies the messages of that step.
   */
  due: "none" | "accepted" | "other";
}

/** One term of a leader, with the state of each follower. */
interface TermReplicationState {
  readonly term: Term;
  readonly feeds: Map<NodeId, FollowerReplication>;
}

/** Checks that a leader resends entries only with a cause (I47). */
export class NoNeedlessResendRule implements Rule {
  readonly #led = new Map<NodeId, TermReplicationState>();

  onReceived({ id }: ObservableNode, from: NodeId, message: Message): void {
    const led = this.#led.get(id);
    const feed = led?.feeds.get(from);
    if (feed === undefined) return;
    if (message.type === "entries_request" && !feed.isSnapshot) feed.cause = "other";
    if (!isReplicaMessage(message) && message.term === led?.term) {
      recordFollowerResponse(feed, message);
    }
  }

  onTold({ id }: ObservableNode, input: NodeInput): void {
    const feeds = this.#led.get(id)?.feeds;
    if (feeds === undefined) return;
    if (input.kind === "peer_up" || input.kind === "peer_down") {
      const feed = feeds.get(input.peer);
      if (feed?.isSnapshot === false) feed.cause = "other";
    } else if (input.kind === "entries_read" && input.reader.purpose === "append") {
      // Followers at the same index share an append.
      for (const feed of feeds.values()) {
        if (feed.isOwedEntries && feed.cause === "none") feed.cause = "accepted";
      }
    } else if (input.kind === "chunk_read" && input.chunk === null) {
      const feed = feeds.get(input.to);
      if (feed !== undefined) onSnapshotEnded(feed);
    }
  }

  /** Forgets what was sent to a member that joins again. */
  onStepped({ node, now, before }: NodeStatusChange): void {
    if (before === null || now.configurationIndex === before.configurationIndex) return;
    const known = new Set(before.configuration.members.map(({ id }) => id));
    for (const { id } of now.configuration.members) {
      if (!known.has(id)) this.#led.get(node.id)?.feeds.delete(id);
    }
  }

  onCycle({ id }: ObservableNode, { role, term }: NodeStatus): void {
    const led = this.#led.get(id);
    if (led === undefined) return;
    if (role !== "leader" || term !== led.term) this.#led.delete(id);
    for (const feed of led.feeds.values()) {
      feed.due = feed.cause;
      feed.cause = "none";
    }
  }

  onCrashed(id: NodeId): void {
    this.#led.delete(id);
  }

  onSent({ id }: ObservableNode, { to, message }: Envelope): void {
    if (message.type !== "snapshot_request" && message.type !== "append_request") return;
    const led = this.#ledBy(id, message.term);
    const feed = led.feeds.get(to) ?? newFollowerReplication();
    led.feeds.set(to, feed);
    if (message.type === "snapshot_request") feed.isSnapshot = true;
    else checkAndRecordSentAppend(message, { feed, id, to });
  }

  #ledBy(id: NodeId, term: Term): TermReplicationState {
    const known = this.#led.get(id);
    if (known?.term === term) return known;
    const led = { term, feeds: new Map<NodeId, FollowerReplication>() };
    this.#led.set(id, led);
    return led;
  }
}

function checkAndRecordSentAppend(
  { entries, leaderCommit, previous, term }: AppendRequest,
  { feed, ...between }: {
    readonly feed: FollowerReplication;
    readonly id: NodeId;
    readonly to: NodeId;
  },
): void {
  const { acknowledged, due, last } = feed;
  const detail = () => ({ ...between, term, previous, entries: entries.length, ...feed });
  invariant(
    previous.index >= acknowledged,
    "I47 late answers move nothing: what was acknowledged is not sent again",
    detail,
  );
  const isNewCommit = leaderCommit > Math.max(acknowledged, feed.announced);
  const isInFlight = !feed.isSnapshot && leaderCommit <= (last?.end ?? 0);
  if (entries.length === 0 && previous.index === leaderCommit && isNewCommit && isInFlight) {
    feed.announced = leaderCommit;
    // A probe may look the same, so its rejection must count.
    feed.isProbed = false;
    return;
  }
  const goesOn = last === null || (entries.length > 0 && previous.index >= last.end);
  invariant(
    goesOn || due !== "none",
    "I47 late answers move nothing: nothing is sent again without cause",
    detail,
  );
  if (!goesOn) feed.isProbed = due === "other";
  feed.isSnapshot = false;
  if (entries.length > 0) feed.isOwedEntries = false;
  feed.last = { after: previous.index, end: entries.at(-1)?.index ?? previous.index };
}

function newFollowerReplication(): FollowerReplication {
  return {
    last: null,
    isProbed: false,
    isSnapshot: false,
    isOwedEntries: false,
    acknowledged: 0 as LogIndex,
    announced: 0,
    cause: "none",
    due: "none",
  };
}

/**
 * Notes the end of a snapshot transfer. It allows an append, but requires none: the follower may
 * acknowledge all entries in the same step.
 */
function onSnapshotEnded(feed: FollowerReplication): void {
  feed.isSnapshot = false;
  feed.cause = "other";
}

function recordFollowerResponse(feed: FollowerReplication, message: RaftMessage): void {
  switch (message.type) {
    case "append_accepted":
      if (message.matchIndex > feed.acknowledged) feed.acknowledged = message.matchIndex;
      if (feed.isSnapshot && feed.cause === "none") return;
      feed.isProbed = false;
      feed.isOwedEntries = true;
      feed.cause = "accepted";
      return;
    case "append_rejected": {
      const { hint, isDamaged, rejectedIndex } = message;
      const isFresh = rejectedIndex === feed.last?.after ||
        (!feed.isProbed && rejectedIndex > feed.acknowledged);
      if (isDamaged && hint.index < feed.acknowledged) feed.acknowledged = hint.index;
      if (isFresh && !feed.isSnapshot && feed.cause === "none") feed.cause = "other";
      return;
    }
    case "heartbeat_response":
      if (!feed.isSnapshot && feed.cause === "none") feed.cause = "other";
      return;
    case "snapshot_response":
      if (message.installed) onSnapshotEnded(feed);
      return;
    default:
  }
}
