// I14: a vote goes only to a candidate whose log is at least as up to date as the voter's (§5.4.1).

import { invariant } from "@raftkv/core";
import type {
  Envelope,
  LogPosition,
  Message,
  NodeId,
  SnapshotMeta,
  VoteRequest,
} from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import type { Rule } from "./rule.ts";

/** A request, with the voter's log by then. */
interface ReceivedRequest {
  readonly request: VoteRequest;
  /** End of the durable log there by then; null if the node did not know that itself. */
  readonly own: LogPosition | null;
  /** Whether a snapshot took the place of that log, for the voter not before the request. */
  isReplaced: boolean;
}

/** I14 votes for what is up to date. */
export class UpToDateVotes implements Rule {
  /** The last request of each candidate to each voter, by voter. */
  readonly #requests = new Map<NodeId, Map<NodeId, ReceivedRequest>>();
  /** Nodes whose log was replaced by a snapshot on the disk, without their knowledge yet. */
  readonly #unaware = new Set<NodeId>();

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    if (message.type !== "vote_request") return;
    const isReplaced = this.#unaware.has(node.id);
    const own = isReplaced ? null : lastOf(node);
    const requests = this.#requests.get(node.id) ?? new Map<NodeId, ReceivedRequest>();
    this.#requests.set(node.id, requests.set(from, { request: message, own, isReplaced }));
  }

  onInstalled({ id }: ObservableNode, _meta: SnapshotMeta): void {
    this.#unaware.add(id);
    for (const received of this.#requests.get(id)?.values() ?? []) received.isReplaced = true;
  }

  onTold({ id }: ObservableNode, { kind }: NodeInput): void {
    if (kind === "installed") this.#unaware.delete(id);
  }

  onCrashed(id: NodeId): void {
    this.#unaware.delete(id);
  }

  onSent(node: ObservableNode, { to, message }: Envelope): void {
    if (message.type !== "vote_response" || !message.granted) return;
    const { id } = node;
    const received = this.#requests.get(id)?.get(to);
    if (received?.request.term !== message.term) return;
    const { request } = received;
    // It voted by the log that it had, and waited for its disk, which first had a snapshot to
    // install.
    const own = received.isReplaced ? received.own : lastOf(node);
    // What the voter has from this very term came from the one it voted for.
    if (own === null || own.term >= message.term) return;
    invariant(
      isAtLeast(request.last, own),
      "I14 votes for what is up to date: no vote goes to a log behind the voter's",
      () => ({ voter: id, own, candidate: to, last: request.last, term: message.term }),
    );
  }
}

/** Returns the end of a node's durable log; null if it is not known. */
function lastOf({ disk }: ObservableNode): LogPosition | null {
  const term = disk.termAt(disk.lastIndex);
  return term === null ? null : { index: disk.lastIndex, term };
}

/** Whether a log that ends at `a` is at least as up to date as one that ends at `b` (§5.4.1). */
export function isAtLeast(a: LogPosition, b: LogPosition): boolean {
  return a.term > b.term || (a.term === b.term && a.index >= b.index);
}
