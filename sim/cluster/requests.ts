// Tracks client requests for `BaseCluster`, and checks that each ends once: with a reply, or with
// the crash of its node.
//
// I39: A node ends every request by its deadline.
//
// A violation:
// 1. A follower forwards a write to the leader, and the message is lost.
// 2. The deadline of the write passes.
// 3. The follower still has not replied after a further second of running time.
//
// Exceptions:
// - A node may be late by `DEADLINE_OVERRUN_MS_MAX`, because it checks deadlines only periodically,
//   and may be busy.
// - The time in which a node is paused does not count.

import { invariant } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import type { Input, Reply, RequestId } from "@raftkv/core/replica";
import type { EventQueue } from "../clock/event_queue.ts";
import type { Trace } from "../observe/trace.ts";

/** The outcome of a request, as its client sees it. */
export type RequestEnd<Result> =
  | Reply<Result>
  /** The node crashed or was down. The request may or may not have taken effect. */
  | { readonly kind: "disconnected"; readonly requestId: RequestId };

/** Options of a request. */
export interface RequestOptions<Result> {
  /** Longest time that the client waits, in milliseconds of the node's clock. */
  readonly timeoutMs?: number;
  /**
   * Called at the moment at which the request ends, perhaps before the call that began it returns.
   * A read may look at the node's state machine only during this call.
   */
  readonly onEnd?: (end: RequestEnd<Result>) => void;
}

/** A request that has not ended yet. */
export interface OpenRequest {
  /** The id that `Requests.begin` gave the request. The node's reply carries the same id. */
  readonly requestId: RequestId;
  /**
   * The kind of input that the node was given, such as `propose`, `read` or `change_membership`.
   */
  readonly kind: Input["kind"];
  /** The node to which the client sent the request. */
  readonly node: NodeId;
  /** When the client sent the request, in milliseconds of virtual time. */
  readonly sinceMs: number;
  /** The timeout of the request, in milliseconds of the node's clock. */
  readonly timeoutMs: number;
  /** The deadline of the request, on the node's monotonic clock. */
  readonly deadlineMs: number;
}

/** A request that has not ended. */
interface TrackedOpenRequest<Result> extends OpenRequest {
  readonly onEnd: RequestOptions<Result>["onEnd"];
  /**
   * When the node first ran after the request's deadline, on its monotonic clock minus all pauses.
   * Null until then.
   */
  overdueSinceMs: number | null;
}

/**
 * How long after its deadline a request may still be open. A node checks deadlines only twice in a
 * heartbeat interval, and a busy node must also wait for its CPU.
 */
const DEADLINE_OVERRUN_MS_MAX = 1_000;

/**
 * Tracks the client requests of a simulation, and checks that each ends once and by its deadline.
 */
export class Requests<Result> {
  /** Every reply that a node has sent so far, by request id. */
  readonly replies: Map<RequestId, Reply<Result>> = new Map();
  readonly #queue: EventQueue;
  readonly #trace: Trace;
  readonly #open = new Map<RequestId, TrackedOpenRequest<Result>>();
  #last = 0;

  /** Creates a tracker without requests. */
  constructor(queue: EventQueue, trace: Trace) {
    this.#queue = queue;
    this.#trace = trace;
  }

  /** The requests that have not ended, oldest first. */
  get open(): Iterable<OpenRequest> {
    return this.#open.values();
  }

  /** The number of requests that have not ended. */
  get openCount(): number {
    return this.#open.size;
  }

  /** Whether a request of this kind is still open. */
  isAnyOpen(kind: Input["kind"]): boolean {
    return this.#open.values().some((open) => open.kind === kind);
  }

  /** Records that a client has sent a request to `node`. Returns the id of the new request. */
  begin(
    node: NodeId,
    { deadlineMs, kind, onEnd, timeoutMs }:
      & RequestOptions<Result>
      & Pick<OpenRequest, "kind" | "timeoutMs" | "deadlineMs">,
  ): RequestId {
    const requestId = ++this.#last;
    const asked = { requestId, kind, node, sinceMs: this.#queue.nowMs, timeoutMs, deadlineMs };
    this.#open.set(requestId, { ...asked, onEnd, overdueSinceMs: null });
    return requestId;
  }

  /**
   * Checks the deadlines of a node's requests after the node has processed its inputs. A node may
   * be paused past a deadline, but must end the request soon after it resumes.
   *
   * `nowMs` is the node's monotonic clock, and `runningMs` is that reading minus all pauses.
   */
  onTurn(
    node: NodeId,
    { nowMs, runningMs }: { readonly nowMs: number; readonly runningMs: number },
  ): void {
    for (const open of this.#open.values()) {
      if (open.node !== node || open.deadlineMs > nowMs) continue;
      open.overdueSinceMs ??= runningMs;
      invariant(
        runningMs - open.overdueSinceMs <= DEADLINE_OVERRUN_MS_MAX,
        "I39 every request ends by its deadline",
        () => ({ ...open, nowMs, runningMs }),
      );
    }
  }

  /** Ends a request with the node's reply. Throws if the request is not open. */
  onReply(reply: Reply<Result>): void {
    const { requestId } = reply;
    const open = this.#open.get(requestId);
    invariant(open !== undefined, "each request ends once", () => reply);
    this.#open.delete(requestId);
    this.#trace.note(`request ${requestId} at ${open.node} ends: ${describeReply(reply)}`);
    this.replies.set(requestId, reply);
    open.onEnd?.(reply);
  }

  /**
   * Ends the requests of a node that is down. Their clients see the connection break 1 ms later.
   */
  onNodeEnded(node: NodeId): void {
    for (const [requestId, open] of this.#open) {
      if (open.node !== node) continue;
      this.#open.delete(requestId);
      this.#queue.after(1, () => open.onEnd?.({ kind: "disconnected", requestId }));
    }
  }
}

function describeReply(reply: Reply<unknown>): string {
  switch (reply.kind) {
    case "failed":
    case "membership_refused":
      return reply.reason;
    case "applied":
    case "membership_changed":
      return `${reply.kind} ${reply.index}`;
    default:
      return reply.kind;
  }
}
