// The sessions of the program that embeds a node. Its handles limit what they send at a time, so their
// requests need no byte budget.

import type { DirectRequest, DirectResponse, SendDirect } from "@raftkv/core/api";
import { EventLoopYielder } from "../flow/mod.ts";
import { DecodedMessage, type MessageOperation } from "../operations/operation.ts";
import { failureBody } from "../service/calls/error_response.ts";
import { Session, type SessionOptions } from "./session.ts";

interface DirectSessionsOptions extends SessionOptions {
  /** The operations by the `op` of a request. */
  readonly operations: ReadonlyMap<string, MessageOperation>;
}

/** Serves the calls of an embedding program, and keeps the program from starving the node. */
export class DirectSessions {
  readonly #options: DirectSessionsOptions;
  readonly #yielder: EventLoopYielder;
  /** The requests that wait for the end of a break. */
  readonly #paused: (() => void)[] = [];
  /** The responses that wait to be handed over. */
  readonly #ready: (() => void)[] = [];
  #isStarting = false;
  #isFlushDue = false;
  #from: DirectResponse["from"] = { nodeId: null, leaderId: null };

  constructor(options: DirectSessionsOptions) {
    this.#options = { ...options, isDirect: true, pace: (start) => this.#pace(start) };
    this.#yielder = new EventLoopYielder(options.service.host.scheduler.loop);
  }

  /** Opens a session. It holds nothing while it is idle, and need not be closed. */
  open({ mustReadsWait }: Pick<SessionOptions, "mustReadsWait"> = {}): SendDirect {
    const session = new Session({ ...this.#options, mustReadsWait });
    return (request, respond) => this.#start(session, request, respond);
  }

  /** Resolves when a break, which the node must not leave behind, has ended. */
  async close(): Promise<void> {
    await this.#yielder.pending;
  }

  #start(
    session: Session,
    { op, fields, body, message, token, mayWait }: DirectRequest,
    respond: (response: DirectResponse) => void,
  ): void {
    const { service: { guard, monitor }, operations } = this.#options;
    const caller = { credential: guard.credentialOf(token), address: "", requestId: "" };
    const decoded = message && ("fields" in message ? new DecodedMessage(message.fields) : message);
    monitor.clients.onRequest(caller);
    this.#isStarting = true;
    session.start({
      operation: operations.get(op)!,
      fields: decoded === undefined ? fields : { ...fields, message: decoded },
      body,
      caller,
      sizeBytes: 0,
      // A renewal and `lease.revoke()` have no key, and so wait for no write of the program.
      isIndependent: fields.idempotencyKey === undefined,
      isUrgent: !mayWait,
      onResult: (json, { direct }) => this.#handOver(respond, direct ?? { json }),
      onFailure: (failure) => this.#handOver(respond, failureBody(failure)),
    });
    this.#isStarting = false;
    if (!this.#isFlushDue && this.#ready.length > 0) this.#flush();
  }

  #pace(start: () => void): void {
    this.#yielder.onBegin();
    const { pending } = this.#yielder;
    if (pending === null && this.#paused.length === 0) return start();
    if (this.#paused.push(start) > 1) return;
    void pending!.then(() => this.#paused.splice(0).forEach((each) => each()));
  }

  /**
   * Gives the program its response outside the node's own work. The scheduler would count the
   * program's work as part of a slice, and then sleep for as long.
   */
  #handOver(
    respond: (response: DirectResponse) => void,
    content: Omit<DirectResponse, "from">,
  ): void {
    this.#ready.push(() => respond({ from: this.#from, ...content }));
    if (this.#isStarting || this.#isFlushDue) return;
    this.#isFlushDue = true;
    const { scheduler } = this.#options.service.host;
    if (scheduler.isInSlice) scheduler.loop.afterTurn(this.#flush);
    else void Promise.resolve().then(this.#flush);
  }

  readonly #flush = (): void => {
    this.#isFlushDue = false;
    const { service } = this.#options;
    const { nodeId, clusterId, storeId, servingLeaderId: leaderId } = service;
    const { index: membersIndex } = service.membership();
    const from = this.#from;
    const isSame = from.leaderId === leaderId && from.storeId === storeId &&
      from.membersIndex === membersIndex;
    if (!isSame) this.#from = { nodeId, clusterId, storeId, leaderId, membersIndex };
    const ready = this.#ready.splice(0);
    this.#yielder.onEnd(ready.length);
    for (const handOver of ready) handOver();
  };
}
