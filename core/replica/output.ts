// The output of a replica, in addition to that of its Raft node. All components of the replica
// write into one object, which `Replica.drain` empties.

import type { NodeId } from "../raft/ids.ts";
import type { Envelope, Message } from "../raft/message.ts";
import type { Reply, RequestFailure, RequestId, StorageTask } from "./inputs_and_outputs.ts";

/** Collects the messages, replies and tasks that a replica has produced since the last `take`. */
export class ReplicaOutput<Result> {
  /** Messages to peers. They can be sent at once, since none depends on a pending disk write. */
  #messages: Envelope[] = [];
  #replies: Reply<Result>[] = [];
  #tasks: StorageTask[] = [];

  /** Sends a message to a peer. */
  send(to: NodeId, message: Message): void {
    this.#messages.push({ to, message });
  }

  /** Ends a client's request. */
  reply(reply: Reply<Result>): void {
    this.#replies.push(reply);
  }

  /** Ends a client's request with a failure. */
  fail(requestId: RequestId, reason: RequestFailure): void {
    this.#replies.push({ kind: "failed", requestId, reason });
  }

  /** Gives the host background work to do. */
  addTask(task: StorageTask): void {
    this.#tasks.push(task);
  }

  /** Returns the collected output, and clears it. */
  take(): {
    readonly messages: readonly Envelope[];
    readonly replies: readonly Reply<Result>[];
    readonly tasks: readonly StorageTask[];
  } {
    const taken = { messages: this.#messages, replies: this.#replies, tasks: this.#tasks };
    this.#messages = [];
    this.#replies = [];
    this.#tasks = [];
    return taken;
  }
}
