// Matches the messages on a WebSocket to their requests and watches, by id (docs/websocket.md).

import { endOfString } from "@raftkv/core/api/json-scanner";
import { tryParseJsonKeepingRaw } from "../wire/response_checks.ts";
import { stringifyWithRawValues } from "../wire/raw_json.ts";

/** The part of `WebSocket` that the client uses. */
export interface SocketLike {
  /** Sends a text message. */
  send(text: string): void;
  /** Starts to close the connection. */
  close(code?: number): void;
  /** Adds a listener for the opening, closing or failure of the connection. */
  addEventListener(type: "open" | "close" | "error", listener: () => void): void;
  /** Listens to messages. */
  addEventListener(type: "message", listener: (event: { readonly data: unknown }) => void): void;
}

/** A WebSocket with an optional extra method, which the sockets that the client opens itself have. */
export interface ClientSocket extends SocketLike {
  /**
   * Sets whether the socket keeps the process alive. A socket with this method closes by itself
   * when it stays idle.
   */
  setReferenced?(isReferenced: boolean): void;
}

/** Opens a WebSocket, as `new WebSocket` does. */
export type OpenSocket = (url: string, protocol: string) => SocketLike;

/** A message from the node. */
export type SocketMessage = Readonly<Record<string, unknown>>;

/** Called with each message of a request or watch, and with null when the connection has ended. */
export interface Listener {
  (message: SocketMessage | null): void;
  /** The time at which the request was queued on the socket. */
  sentMs?: number;
  /** The length of the frame that carries the request, in characters. */
  frameLength?: number;
}

/** The greatest number of messages that are batched into one WebSocket frame. */
const FRAME_MESSAGES_MAX = 1_000;
/**
 * The greatest length of a frame in characters, each of which takes up to three bytes. A node
 * closes the connection if a frame has more than 1,572,864 bytes.
 */
const FRAME_LENGTH_MAX = 520_000;
/**
 * The greatest length of a frame that batches several messages. A node responds only after a whole
 * frame has arrived, so on a slow link a long frame would make the node seem silent.
 */
const BATCHED_FRAME_LENGTH_MAX = 65_536;

/** The callbacks through which a {@linkcode SocketMultiplexer} sends frames and reports its use. */
interface SocketMultiplexerContext {
  readonly send: (frame: string) => void;
  /** Called after a request has been queued for sending. */
  readonly onRequest: (listener: Listener | undefined) => void;
  /** Called after {@linkcode SocketMultiplexer.forget} has dropped a request or watch. */
  readonly onForget: () => void;
}

/** Multiplexes requests and watches over one WebSocket, and passes each response to its listener. */
export class SocketMultiplexer {
  readonly #context: SocketMultiplexerContext;
  readonly #requests = new Map<number, Listener>();
  readonly #watches = new Map<number, Listener>();
  /** The requests without a response, oldest first. */
  readonly requests: ReadonlyMap<number, Listener> = this.#requests;
  readonly watches: ReadonlyMap<number, Listener> = this.#watches;
  /** The messages that wait to be sent; null once the connection has ended. */
  #outgoing: string[] | null = [];
  #ids = 0;

  constructor(context: SocketMultiplexerContext) {
    this.#context = context;
  }

  /**
   * Sends a request. `listener` is called with the response, or null.
   *
   * @returns The request's id, for {@linkcode SocketMultiplexer.forget}. Null if it was not sent,
   *   because it is too large or too deeply nested for a frame.
   */
  request(fields: Readonly<Record<string, unknown>>, listener?: Listener): number | null {
    const id = this.#ids + 1;
    const text = `{"id":${id},${stringifyWithRawValues(fields).slice(1)}`;
    if (text.length > FRAME_LENGTH_MAX || isTooDeep(text)) return null;
    this.#ids = id;
    if (this.#outgoing === null) {
      listener?.(null);
      return id;
    }
    if (listener !== undefined) this.#requests.set(id, listener);
    this.#outgoing.push(text);
    // Requests of the same turn of the event loop share a frame. Fake timers would hold `queueMicrotask`.
    if (this.#outgoing.length === 1) void Promise.resolve().then(() => this.#flush());
    this.#context.onRequest(listener);
    return id;
  }

  /** Passes all further messages of a watch to `listener`. */
  follow(watch: number, listener: Listener): void {
    this.#watches.set(watch, listener);
  }

  /** Ignores all further messages of a request or watch. */
  forget(id: number): void {
    this.#requests.delete(id);
    this.#watches.delete(id);
    this.#context.onForget();
  }

  /** Passes the messages of a frame to their listeners, and those without an id to `onNotice`. */
  receive(frame: unknown, onNotice: (message: SocketMessage) => void): void {
    for (const message of parseFrameMessages(frame)) {
      const { id, watch } = message;
      if (typeof watch === "number") this.#watches.get(watch)?.(message);
      else if (typeof id === "number") {
        const listener = this.#requests.get(id);
        this.#requests.delete(id);
        listener?.(message);
      } else onNotice(message);
    }
  }

  /** Tells all listeners that the connection has ended, and sends nothing further. */
  end(): void {
    const listeners = [...this.#requests.values(), ...this.#watches.values()];
    this.#outgoing = null;
    this.#requests.clear();
    this.#watches.clear();
    for (const listener of listeners) listener(null);
  }

  #flush(): void {
    const outgoing = this.#outgoing?.splice(0) ?? [];
    // The waiting messages have the most recent ids, in order.
    let id = this.#ids - outgoing.length;
    for (const messages of groupIntoFrames(outgoing)) {
      const [first = ""] = messages;
      const frame = messages.length === 1 ? first : `[${messages.join(",")}]`;
      for (const _ of messages) {
        const listener = this.#requests.get(++id);
        if (listener !== undefined) listener.frameLength = frame.length;
      }
      this.#context.send(frame);
    }
  }
}

/**
 * The deepest JSON nesting of a message. A node accepts 200 levels, and batching into an array adds
 * one.
 */
const MESSAGE_DEPTH_MAX = 199;

/**
 * Whether a message's JSON is nested so deeply that a node would refuse its whole frame, including
 * the other requests in it.
 */
function isTooDeep(text: string): boolean {
  if (text.length <= 2 * MESSAGE_DEPTH_MAX) return false;
  for (let at = 0, depth = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') at = endOfString(text, at) - 1;
    else if (character === "]" || character === "}") depth--;
    else if ((character === "[" || character === "{") && ++depth > MESSAGE_DEPTH_MAX) return true;
  }
  return false;
}

/** Groups messages into frames, within the limits on a frame's length and number of messages. */
function groupIntoFrames(messages: readonly string[]): readonly string[][] {
  const frames: string[][] = [];
  let left = 0;
  for (const message of messages) {
    const frame = frames.at(-1);
    left -= message.length + 1;
    if (frame !== undefined && left >= 0 && frame.length < FRAME_MESSAGES_MAX) frame.push(message);
    else {
      frames.push([message]);
      left = BATCHED_FRAME_LENGTH_MAX - message.length;
    }
  }
  return frames;
}

function parseFrameMessages(data: unknown): readonly SocketMessage[] {
  if (typeof data !== "string") return [];
  const parsed = tryParseJsonKeepingRaw(data);
  const all: readonly unknown[] = Array.isArray(parsed) ? parsed : [parsed];
  return all.filter((each): each is SocketMessage => typeof each === "object" && each !== null);
}
