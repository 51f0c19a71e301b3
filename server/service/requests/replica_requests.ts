// The last step of a call that needs the replica: it becomes an input of the replica, and the reply
// ends it.

import { ApiError, FAILURES } from "@raftkv/core/api";
import { invariant, PendingMap, unreachable } from "@raftkv/core";
import type {
  Input,
  ReadMode,
  ReadTimings,
  Reply,
  RequestFailure,
  RequestId,
} from "@raftkv/core/replica";
import type { Clock } from "../../host/host.ts";
import type { Callbacks, TimeLimit } from "../services.ts";

/** A reply of the replica that is not a failure. */
type SuccessReply<Result> = Exclude<Reply<Result>, { kind: "failed" }>;

/** A request for the replica, and the callbacks for its end. */
export interface ReplicaRequest<Result> extends Callbacks<SuccessReply<Result>> {
  readonly inputOf: (requestId: RequestId, deadlineMs: number) => Input;
}

/** The pending requests of one replica. */
export class ReplicaRequests<Result> {
  readonly #push: (input: Input) => void;
  readonly #clock: Clock;
  readonly #pending = new PendingMap<RequestId, Callbacks<SuccessReply<Result>>>();
  #lastId = 0;
  #isStopping = false;

  /** @param push Hands an input to the replica. */
  constructor(push: (input: Input) => void, clock: Clock) {
    this.#push = push;
    this.#clock = clock;
  }

  /** Whether it refuses new requests. */
  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Whether it takes requests, and has none. */
  get isIdle(): boolean {
    return this.#pending.size === 0 && !this.#isStopping;
  }

  /** Sends a request to the replica and calls back when it ends. */
  send(limit: TimeLimit, request: ReplicaRequest<Result>): void {
    if (this.#isStopping) return request.reject(new ApiError("stopping"));
    const requestId = ++this.#lastId;
    this.#pending.set(requestId, request);
    this.#push(request.inputOf(requestId, this.#clock.nowMs() + limit.timeoutMs));
  }

  /** Sends a request to the replica and resolves to the reply. */
  replyTo(
    limit: TimeLimit,
    inputOf: ReplicaRequest<Result>["inputOf"],
  ): Promise<SuccessReply<Result>> {
    return new Promise((resolve, reject) => this.send(limit, { inputOf, resolve, reject }));
  }

  /** Asks the leader for a read index, and calls back when the node has applied it. */
  readIndex(mode: ReadMode, limit: TimeLimit, { resolve, reject }: Callbacks<ReadTimings>): void {
    this.send(limit, {
      inputOf: (requestId, deadlineMs) => ({ kind: "read", requestId, deadlineMs, mode }),
      resolve: (reply) => {
        invariant(reply.kind === "readable", "the reply to a read is of the kind readable");
        resolve(reply.round);
      },
      reject,
    });
  }

  /** Ends the request that a reply of the replica belongs to. */
  onReply(reply: Reply<Result>): void {
    const request = this.#pending.take(reply.requestId);
    if (reply.kind === "failed") request?.reject(requestFailureOf(reply.reason));
    else request?.resolve(reply);
  }

  /** Refuses all further requests. Called when the node begins to stop. */
  stop(): void {
    this.#isStopping = true;
  }

  /** Fails all pending requests: the replica has stopped and sends no more replies. */
  close(): void {
    for (const [requestId, { reject }] of this.#pending.entries()) {
      this.#pending.take(requestId);
      reject(new ApiError("leadership_lost"));
    }
  }
}

/** Returns the API error for a request that the replica failed. */
function requestFailureOf(reason: RequestFailure): ApiError {
  switch (reason) {
    case "no_leader":
    case "overloaded":
    case "storage_full":
    case "quota_exceeded":
    case "stopping":
    case "timeout":
      return new ApiError(reason);
    case "snapshot_unloadable":
      return new ApiError("internal", "The snapshot would not load. The node keeps its log.");
    case "unknown":
      return new ApiError("leadership_lost");
    case "lost":
      // Another entry was committed at its index, so the command was certainly not applied.
      return new ApiError("leadership_lost", FAILURES.leadership_lost.meaning, "not_applied");
    default:
      return unreachable(reason);
  }
}
