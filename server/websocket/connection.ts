// The WebSocket of one client: its frames, its limits and its watches. A session (../session/) executes
// its requests. Messages that are ready together share a frame, up to a size limit.

import { ApiError } from "@raftkv/core/api";
import { LIMITS } from "@raftkv/core";
import { apiErrorOf, failureBody, ReplayedFailure } from "../service/calls/error_response.ts";
import { type JsonFields, requireJsonObject } from "../json/json_input.ts";
import type { Services } from "../service/services.ts";
import { servedJsonField } from "../service/response_info.ts";
import { authorizeAndRunCall } from "../service/calls/service_call.ts";
import { exceedsUtf8Bytes, Session } from "../session/session.ts";
import type { MessageOperation } from "../operations/operation.ts";
import type { ClientSocket } from "../listener/client_socket.ts";
import { bytesChargedToBudget, IncomingFrames, type ParsedClientFrame } from "./incoming.ts";
import type { WebSocketLimits } from "./limits.ts";
import { slowReaderFailure } from "../service/calls/delayed_reads.ts";
import { OutgoingMessages } from "./outgoing.ts";
import { ConnectionWatches } from "./connection_watches.ts";
import { DenoKvWatches, type KeysWatchOpener } from "./deno_kv_watches.ts";
import type { Caller } from "@raftkv/core/kv";
import { auth, setSocketTokenSchema } from "../operations/auth.ts";
import { cancel, watch, watchCall } from "../operations/watch.ts";

/** The services, limits and callbacks of one WebSocket connection. */
export interface ConnectionOptions extends Services {
  /** The caller that the WebSocket handshake has identified. */
  readonly caller: Caller;
  readonly limits: WebSocketLimits;
  /** The operations by the `op` of a message. */
  readonly operations: ReadonlyMap<string, MessageOperation>;
  /** Opens a watch of Deno KV, if the node serves that. */
  readonly watchKeys?: KeysWatchOpener | undefined;
  /**
   * Whether all clients together have so many unread response bytes that the read requests of slow
   * clients must wait.
   */
  readonly isCrowded: () => boolean;
  /** If this client has more unread response bytes than this, its requests are refused. */
  readonly refusedAboveBytes: number;
  /** Receives unexpected errors. */
  readonly onInternalError: (thrown: unknown) => void;
  /** Called when the connection has ended. */
  readonly onEnd: () => void;
}

/** Serves the requests and watches of one WebSocket client. */
export class Connection {
  readonly #socket: ClientSocket;
  readonly #options: ConnectionOptions;
  readonly #pending = new Set<number>();
  readonly #watches: ConnectionWatches;
  readonly #denoKvWatches: DenoKvWatches;
  readonly #outgoing: OutgoingMessages;
  readonly #incoming: IncomingFrames;
  readonly #session: Session;
  #caller: Caller;
  /** The last time at which the client had a valid token or needed none. */
  #lastAuthenticatedMs: number;
  #isEnded = false;
  #isPaused = false;

  constructor(socket: ClientSocket, hello: string, options: ConnectionOptions) {
    this.#socket = socket;
    this.#options = options;
    this.#session = new Session({ ...options, mustReadsWait: () => this.#mustReadsWait() });
    this.#caller = options.caller;
    const { host, budget } = options.service;
    this.#lastAuthenticatedMs = host.clock.nowMs();
    this.#outgoing = new OutgoingMessages(socket, {
      host,
      limits: options.limits,
      onCongested: () => this.#pause(),
      onDrained: () => this.#resume(),
      // A client that does not read would not read a closing frame either.
      onOverrun: () => {
        socket.terminate();
        this.#end();
      },
    });
    this.#watches = new ConnectionWatches(options.service, this.#caller, this.#outgoing);
    this.#watches.run().catch((thrown) => this.#onWatchFailed(thrown));
    this.#denoKvWatches = new DenoKvWatches(this.#outgoing);
    this.#incoming = new IncomingFrames({
      host,
      budget,
      frameMessagesMax: options.limits.frameMessagesMax,
      onMessage: (message, frame) => this.#onMessage(message, frame),
      onUnreadable: (thrown) => {
        this.#countRequest();
        this.#fail(null, thrown);
      },
      onOverloaded: () => this.close(1013, "The node is overloaded"),
      onDrained: () => this.#resume(),
    });
    socket.listen({
      onOpen: () => this.#outgoing.send(hello),
      onMessage: (text) => this.#onFrame(text),
      onClose: () => this.#end(),
    });
  }

  /** About how many bytes the client has not read, with the values of responses that are being written. */
  get unreadBytes(): number {
    return this.#outgoing.unreadBytes + this.#session.writingBytes;
  }

  /** The caller, as identified by the handshake or by the last `authenticate` message. */
  get caller(): Caller {
    return this.#caller;
  }

  get watchCount(): number {
    return this.#watches.size;
  }

  /**
   * Sends a message that is not a response to a request, ahead of the other messages that wait for
   * the next frame.
   */
  announce(message: string): void {
    this.#outgoing.send(message, "first");
  }

  /** Sends the messages that are left and closes the socket. */
  close(code: number, reason: string): void {
    this.#outgoing.flush();
    this.#socket.close(code, reason);
    this.#end();
  }

  /** Ends the connection of a client that has had no valid token for a while. */
  checkToken(nowMs: number): void {
    const { guard } = this.#options.service;
    if (!guard.isEnforced || guard.tokenOf(this.#caller) !== undefined) {
      this.#lastAuthenticatedMs = nowMs;
    } else if (nowMs - this.#lastAuthenticatedMs > UNAUTHENTICATED_MS_MAX) {
      this.close(1008, "The socket has no valid token");
    }
  }

  #onFrame(text: string | null): void {
    if (this.#isEnded) return;
    if (text === null) return this.close(1003, "Frames must be text");
    if (exceedsUtf8Bytes(text, this.#options.limits.messageBytesMax)) {
      return this.close(1009, "The message is too large");
    }
    this.#incoming.push(text);
    if (this.#incoming.waitingUnits > READ_AHEAD_CHARACTERS) this.#pause();
    // Requests beyond the limits are refused as `overloaded`. Only a flood of frames ends the socket.
    if (
      this.#incoming.waitingUnits >
        BACKLOG_TO_REQUEST_LIMIT_RATIO * this.#options.limits.requestBytesMax
    ) {
      this.close(1008, "The client sends frames faster than the node can process them");
    }
  }

  #onMessage(message: unknown, frame: ParsedClientFrame): void {
    let id: number | null = null;
    try {
      const fields = requireJsonObject(message);
      id = this.#idOf(fields);
      const { op } = fields;
      const operation = typeof op === "string" ? this.#options.operations.get(op) : undefined;
      frame.input.checkComplete(message, operation?.failures ?? []);
      switch (op) {
        case "watch":
          return this.#watch(id, fields);
        case "watchKeys":
          if (this.#options.watchKeys === undefined) break;
          return this.#watchKeys(id, (caller) => this.#options.watchKeys!(fields, caller));
        case "cancel":
          return this.#cancel(id, fields);
        case "authenticate": {
          const credential = this.#options.service.guard.credentialOf(
            setSocketTokenSchema.parse(fields).token,
          );
          if (credential !== this.#caller.credential) this.#denoKvWatches.end();
          this.#caller = { ...this.#caller, credential };
          this.#watches.recheck(this.#caller);
          return this.#startRequest(id, auth, { fields: {}, frame });
        }
        case "ping":
          return this.#outgoing.send(`{"id":${id},"result":{}}`);
      }
      if (operation === undefined) {
        throw new ApiError("route_not_found", "There is no operation of this name.");
      }
      this.#startRequest(id, operation, { fields, frame });
    } catch (thrown) {
      this.#fail(id, thrown);
    } finally {
      // Counted last, so that `authenticate` counts for the token that it brings.
      this.#countRequest();
    }
  }

  #countRequest(): void {
    this.#options.service.monitor.clients.onRequest(this.#caller);
  }

  #startRequest(
    id: number,
    operation: MessageOperation,
    { fields, frame }: { readonly fields: JsonFields; readonly frame: ParsedClientFrame },
  ): void {
    const sizeBytes = frame.messageBytes;
    this.#admit(id, sizeBytes);
    this.#pending.add(id);
    this.#options.service.budget.take(bytesChargedToBudget(sizeBytes));
    this.#session.start({
      operation,
      fields,
      caller: this.#caller,
      sizeBytes,
      isLarge: frame.isLarge,
      onResult: (json, { replayed }, served) => {
        this.#removePending(id, sizeBytes);
        const mark = replayed === true ? ',"replayed":true' : "";
        this.#outgoing.send(`{"id":${id},"result":${json}${mark}${servedJsonField(served)}}`);
      },
      onFailure: (failure) => {
        this.#removePending(id, sizeBytes);
        this.#sendFailure(id, failure);
      },
    });
  }

  #removePending(id: number, sizeBytes: number): void {
    this.#pending.delete(id);
    this.#options.service.budget.release(bytesChargedToBudget(sizeBytes));
    this.#resume();
  }

  /**
   * Checks the limits for one more request.
   *
   * @throws {ApiError} `overloaded`, or `invalid_argument` if the id is in use
   */
  #admit(id: number, sizeBytes: number): void {
    const { requestsMax, requestBytesMax } = this.#options.limits;
    if (this.#pending.has(id) || this.#watches.has(id) || this.#denoKvWatches.has(id)) {
      throw new ApiError("invalid_argument", `The id ${id} is in use.`);
    }
    const isTooMuch = this.#pending.size >= requestsMax ||
      (this.#pending.size > 0 && this.#session.pendingBytes + sizeBytes > requestBytesMax);
    if (isTooMuch) {
      throw new ApiError("overloaded", "This socket has too many unanswered requests.");
    }
    if (this.#hasTooMuchUnread()) throw slowReaderFailure();
    const isNearly = this.#pending.size + 1 >= requestsMax ||
      this.#session.pendingBytes + sizeBytes >= requestBytesMax / 2;
    if (isNearly) this.#pause();
  }

  #idOf({ id }: JsonFields): number {
    if (typeof id === "number" && Number.isSafeInteger(id) && id >= 0) return id;
    throw new ApiError("invalid_body", "The field id must be an integer from 0 to 2^53 - 1.");
  }

  /** @throws {ApiError} as `#admit` does, or if the socket has too many watches */
  #admitWatch(id: number): void {
    const { watchesMax } = this.#options.limits;
    this.#admit(id, 0);
    if (this.#watches.size + this.#denoKvWatches.size < watchesMax) return;
    throw new ApiError("overloaded", `A socket may have at most ${watchesMax} watches.`);
  }

  #watch(id: number, fields: JsonFields): void {
    const { service } = this.#options;
    this.#admitWatch(id);
    const call = watchCall(service, watch.parse(fields));
    this.#watches.expect(id);
    this.#pending.add(id);
    const caller = this.#caller;
    authorizeAndRunCall(service, call, {
      caller,
      resolve: (asked) => {
        this.#removePending(id, 0);
        this.#outgoing.send(`{"id":${id},"result":{"watch":${id},"revision":${asked.next}}}`);
        this.#watches.start(id, asked);
        if (caller !== this.#caller) this.#watches.recheck(this.#caller);
      },
      reject: (thrown) => {
        this.#removePending(id, 0);
        this.#watches.cancel(id);
        this.#fail(id, thrown);
      },
    });
  }

  #watchKeys(id: number, open: (caller: Caller) => ReturnType<KeysWatchOpener>): void {
    this.#admitWatch(id);
    this.#pending.add(id);
    const opening = open(this.#caller).finally(() => this.#removePending(id, 0)).then((watch) => {
      this.#outgoing.send(`{"id":${id},"result":{"watch":${id}}}`);
      return watch;
    }, (thrown) => {
      this.#fail(id, thrown);
      return null;
    });
    this.#denoKvWatches.serve(id, opening).catch((thrown) => this.#onWatchFailed(thrown));
  }

  #onWatchFailed(thrown: unknown): void {
    this.#options.onInternalError(thrown);
    this.close(1011, "A watch has failed");
  }

  #cancel(id: number, fields: JsonFields): void {
    const watchId = cancel.parse(fields).watch;
    const canceled = this.#watches.cancel(watchId) || this.#denoKvWatches.cancel(watchId);
    this.#outgoing.send(`{"id":${id},"result":{"watch":${watchId},"canceled":${canceled}}}`);
  }

  #fail(id: number | null, thrown: unknown): void {
    const failure = apiErrorOf(thrown);
    if (failure.code === "internal") this.#options.onInternalError(thrown);
    this.#sendFailure(id, failure);
  }

  #sendFailure(id: number | null, failure: ApiError): void {
    const mark = failure instanceof ReplayedFailure ? ',"replayed":true' : "";
    this.#outgoing.send(
      `{"id":${id},"error":${JSON.stringify(failureBody(failure).error)}${mark}}`,
    );
  }

  /** Whether the connection should read no more messages for now. */
  #isFull(): boolean {
    const { requestsMax, requestBytesMax } = this.#options.limits;
    return this.#outgoing.isCongested || this.#pending.size >= requestsMax / 2 ||
      this.#session.pendingBytes >= requestBytesMax / 2 ||
      this.#incoming.waitingUnits > READ_AHEAD_CHARACTERS;
  }

  /** Whether the client has so many unread response bytes that its requests are refused. */
  #hasTooMuchUnread(): boolean {
    return this.unreadBytes > this.#options.refusedAboveBytes;
  }

  /**
   * Whether read requests must wait until the client has received its earlier responses.
   *
   * @throws {ApiError} `overloaded` if the client is so far behind that they are refused, or has
   *   disconnected
   */
  #mustReadsWait(): boolean {
    if (this.#isEnded || this.#hasTooMuchUnread()) throw slowReaderFailure();
    const isBehind = this.#outgoing.isBehind || this.#session.writingBytes > LIMITS.valueBytesMax;
    return isBehind && this.#options.isCrowded();
  }

  #pause(): void {
    if (this.#isPaused) return;
    this.#isPaused = true;
    this.#socket.pause();
  }

  #resume(): void {
    if (!this.#isPaused || this.#isFull()) return;
    this.#isPaused = false;
    this.#socket.resume();
  }

  #end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#incoming.end();
    this.#outgoing.end();
    this.#watches.end();
    this.#denoKvWatches.end();
    this.#options.onEnd();
  }
}

/** The node stops reading a socket whose waiting frames have more characters. */
const READ_AHEAD_CHARACTERS = 65_536;

/** The socket is closed if its unprocessed frames exceed this multiple of `requestBytesMax`. */
const BACKLOG_TO_REQUEST_LIMIT_RATIO = 4;

const UNAUTHENTICATED_MS_MAX = 10_000;
