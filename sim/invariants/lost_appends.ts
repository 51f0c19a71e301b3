// I50: A leader sends a lost append again. An append counts as lost if it is unacknowledged, and
// the leader has neither sent an append to that follower nor got a response to one for longer than
// the shortest election timeout. The leader must then send an append in the step in which the
// follower's next heartbeat response arrives.
//
// A violation:
// 1. The network drops the leader's last append to a follower.
// 2. The follower keeps responding to heartbeats, and no client writes.
// 3. The leader sends no further append, so the follower stays behind.
//
// Exceptions:
// - A follower that has acknowledged nothing after the leader's snapshot may need that snapshot
//   instead. It is not checked, and neither is a node that is no longer a member.
// - The leader has gone back to the first entry that the follower lacks, but must read it from its
//   disk first, or replace a corrupt entry by a snapshot. Either can take any time.
// - A follower that reports a corrupt disk takes back what it has acknowledged.
// - The wait starts again when the link goes up or down, or a long message makes progress.

import { invariant } from "@raftkv/core";
import type { Envelope, LogIndex, Message, NodeId, NodeStatus, Term } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import type { Rule } from "./rule.ts";

/** What a leader has sent to one follower in one term, and what the follower has acknowledged. */
interface FollowerAppendProgress {
  readonly term: Term;
  /** The highest index that the leader has sent. */
  end: LogIndex;
  acknowledged: LogIndex;
  /** The start of the wait for a response, by the leader's clock. */
  quietSinceMs: number;
  /**
   * Whether the leader must send the follower an append in the current step. `wasOwed` says the
   * same of the previous step.
   */
  isOwed: boolean;
  wasOwed: boolean;
}

/** Checks that a leader sends lost appends again (I50). */
export class ResendLostAppendsRule implements Rule {
  readonly #timeoutMs: number;
  readonly #sent = new Map<NodeId, Map<NodeId, FollowerAppendProgress>>();

  /** @param timeoutMs The shortest election timeout. */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  onSent({ clock, id }: ObservableNode, { to, message }: Envelope): void {
    if (message.type === "snapshot_request") this.#sent.get(id)?.delete(to);
    if (message.type !== "append_request") return;
    const { entries, previous, term } = message;
    const byFollower = this.#sent.get(id) ?? new Map<NodeId, FollowerAppendProgress>();
    const known = byFollower.get(to);
    const isSame = known?.term === term;
    const end = entries.at(-1)?.index ?? previous.index;
    byFollower.set(to, {
      term,
      end: isSame && known.end > end ? known.end : end,
      acknowledged: isSame ? known.acknowledged : 0 as LogIndex,
      quietSinceMs: clock.monotonicMs,
      isOwed: false,
      wasOwed: false,
    });
    this.#sent.set(id, byFollower);
  }

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    const sent = this.#sent.get(node.id)?.get(from);
    if (sent === undefined || !("term" in message) || message.term !== sent.term) return;
    const nowMs = node.clock.monotonicMs;
    switch (message.type) {
      case "append_accepted":
        if (message.matchIndex > sent.acknowledged) sent.acknowledged = message.matchIndex;
        restartResponseWait(sent, nowMs);
        break;
      case "append_rejected":
        if (message.isDamaged && message.hint.index < sent.acknowledged) {
          sent.acknowledged = message.hint.index;
        }
        restartResponseWait(sent, nowMs);
        break;
      case "snapshot_response":
        restartResponseWait(sent, nowMs);
        break;
      case "heartbeat_response":
        sent.isOwed = sent.acknowledged < sent.end && nowMs - sent.quietSinceMs > this.#timeoutMs &&
          this.#needsNoSnapshot(node, from, sent) && !awaitsRead(node, from, sent);
        break;
      default:
    }
  }

  /** Whether a follower is a member that certainly needs no snapshot. */
  #needsNoSnapshot(
    node: ObservableNode,
    follower: NodeId,
    { acknowledged }: FollowerAppendProgress,
  ): boolean {
    const snapshotIndex = node.status()?.snapshotIndex ?? Infinity;
    const members = node.configuration?.members ?? [];
    return acknowledged > snapshotIndex && members.some(({ id }) => id === follower);
  }

  onTold({ clock, id }: ObservableNode, input: NodeInput): void {
    const { kind } = input;
    if (kind !== "peer_up" && kind !== "peer_down" && kind !== "part_arrived") return;
    const sent = this.#sent.get(id)?.get(input.peer);
    if (sent !== undefined) restartResponseWait(sent, clock.monotonicMs);
  }

  onCycle({ id }: ObservableNode, { role, term }: NodeStatus): void {
    const byFollower = this.#sent.get(id);
    if (byFollower === undefined) return;
    if (role !== "leader") this.#sent.delete(id);
    else {
      for (const [follower, sent] of byFollower) {
        invariant(
          !sent.wasOwed || sent.term !== term,
          "I50 lost appends are sent again: who answers, but not to an append, is sent another",
          () => ({ leader: id, follower, ...sent }),
        );
        sent.wasOwed = sent.isOwed;
        sent.isOwed = false;
      }
    }
  }

  onCrashed(id: NodeId): void {
    this.#sent.delete(id);
  }
}

/** Whether the leader's next entry for a follower is the first that it lacks, and has left memory. */
function awaitsRead(
  { replica }: ObservableNode,
  follower: NodeId,
  { acknowledged }: FollowerAppendProgress,
): boolean {
  const inspection = replica?.inspect?.(Infinity);
  const nextIndex = inspection?.progress.find(({ id }) => id === follower)?.nextIndex;
  return nextIndex === acknowledged + 1 && nextIndex < (inspection?.entries[0]?.index ?? Infinity);
}

function restartResponseWait(sent: FollowerAppendProgress, nowMs: number): void {
  sent.quietSinceMs = nowMs;
  sent.isOwed = false;
}
