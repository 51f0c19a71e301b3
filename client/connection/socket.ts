// A WebSocket to one node for requests and watches (docs/websocket.md).

import { OPERATIONS } from "@raftkv/core/api";
import { endOfString } from "@raftkv/core/api/json-scanner";
import { parseJson } from "../wire/response_checks.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import { messageText } from "../wire/raw_json.ts";
import type { Timers } from "../time/timers.ts";
import { SLOW_MS } from "./limits.ts";

/** The part of `WebSocket` that the client uses. */
export interface SocketLike {
  /** Sends a text. */
  send(text: string): void;
  /** Starts to close the connection. */
  close(code?: number): void;
  /** Listens to changes of the connection. */
  addEventListener(type: "open" | "close" | "error", listener: () => void): void;
  /** Listens to messages. */
  addEventListener(type: "message", listener: (event: { readonly data: unknown }) => void): void;
}

/** A socket that the client may have opened itself. */
export interface ClientSocket extends SocketLike {
  /** Sets whether it keeps the process alive. A socket with this method closes by itself when it stays idle. */
  setReferenced?(isReferenced: boolean): void;
}

/** Opens a WebSocket, as `new WebSocket` does. */
export type OpenSocket = (url: string, protocol: string) => SocketLike;

/** A message from the node. */
export type SocketMessage = Readonly<Record<string, unknown>>;

/** Called with each message of a request or watch, and with null when the connection has ended. */
export interface Listener {
  (message: SocketMessage | null): void;
  /** Called if its node has no leader, and another socket has found a node that has one. */
  onStranded?: (() => void) | undefined;
  /** The time at which the socket has taken its request. */
  sentMs?: number;
}

const PROTOCOL = "raftkv.v1";
/** The greatest number of messages in a frame. */
const FRAME_MESSAGES_MAX = 1_000;
/**
 * The greatest length of a frame in characters of up to three bytes. A node closes the connection
 * at more than 1,572,864 bytes.
 */
const FRAME_LENGTH_MAX = 520_000;
/**
 * The greatest length of a frame with several messages. A node responds only to whole frames, so on a slow
 * link a long one makes it seem silent.
 */
const BATCH_LENGTH_MAX = 65_536;

/** The options of a {@linkcode Socket}. */
export interface SocketContext {
  readonly open: OpenSocket;
  readonly timers: Timers;
  /** Called when a node announces a new leader, new members or the id of its store. */
  readonly onAnnounced: (endpoint: string, from: ResponseSource) => void;
  /** Called when the socket has opened, ended, become busy or idle, or been heard after a silence. */
  readonly onChange: () => void;
}

/** A connection to a node. */
export class Socket {
  /** Resolves when the connection is closed. */
  readonly closed: Promise<void>;
  /** The time at which its dial began. */
  readonly dialedMs: number;
  readonly #timers: Timers;
  readonly #onChange: () => void;
  readonly #socket: ClientSocket;
  readonly #listeners = new Map<number, Listener>();
  readonly #watches = new Map<number, Listener>();
  #outgoing: string[] = [];
  #ids = 0;
  #state: "opening" | "open" | "retired" | "closed" = "opening";
  #isReferenced = true;
  #openedMs = Infinity;
  /** The time at which the node has opened the socket, or has last had a leader. */
  #ledMs = Infinity;
  #heardMs: number;
  /** The time since which the node owes a message; null if it owes none. */
  #owedMs: number | null = null;
  #askedMs: number | null;
  #isDoubted = false;
  #from: ResponseSource = { nodeId: null, leaderId: null };

  /** Connects to the node at a base URL. */
  constructor(endpoint: string, { open, timers, onAnnounced, onChange }: SocketContext) {
    this.#timers = timers;
    this.#onChange = onChange;
    this.dialedMs = this.#heardMs = this.#askedMs = timers.nowMs();
    const socket = open(endpoint.replace(/^http/, "ws") + OPERATIONS.webSocket.path, PROTOCOL);
    this.#socket = socket;
    socket.addEventListener("message", ({ data }) => {
      if (this.#state === "closed") return;
      this.#heardMs = timers.nowMs();
      for (const message of messagesIn(data)) {
        this.#onMessage(message);
        if (message["type"] === "leader" && !this.isEnded) onAnnounced(endpoint, this.#from);
      }
      this.#onHeard();
    });
    this.closed = new Promise((resolve) => {
      const onEnded = () => {
        this.#end();
        resolve();
      };
      socket.addEventListener("close", onEnded);
      // In some runtimes, no close event follows a failed dial.
      socket.addEventListener("error", onEnded);
    });
  }

  /** The time at which the node sent its `hello`; infinite if it has not. */
  get openedMs(): number {
    return this.#openedMs;
  }

  /** Whether it takes new requests, and is not silent. */
  get isReady(): boolean {
    return this.#state === "open" && !this.#isDoubted && this.silentMs < SLOW_MS;
  }

  /** The time of the dial or ping to which nothing has arrived; null if there is none. */
  get askedMs(): number | null {
    return this.#askedMs;
  }

  /** The age of that dial or ping; 0 if there is none. */
  get silentMs(): number {
    return this.#askedMs === null ? 0 : this.#timers.nowMs() - this.#askedMs;
  }

  /** The time for which the node of an open socket has had no leader; 0 if it has one. */
  get leaderlessMs(): number {
    return this.#from.leaderId === null ? this.#timers.nowMs() - this.#ledMs : 0;
  }

  /** Whether its node has no leader, and has let a request wait for long. */
  get isStuck(): boolean {
    if (this.#from.leaderId !== null) return false;
    const [oldest] = this.#listeners.values();
    return this.#timers.nowMs() - (oldest?.sentMs ?? Infinity) >= SLOW_MS;
  }

  /** Whether it is retired or closed. */
  get isEnded(): boolean {
    return this.#state === "retired" || this.#state === "closed";
  }

  /** Whether it carries a request or a watch. */
  get isBusy(): boolean {
    return this.#listeners.size > 0 || this.hasWatches;
  }

  /** Whether it is idle and does not keep the process alive, and the node owes it nothing. */
  get isAtRest(): boolean {
    return !this.#isReferenced && this.#owedMs === null && "setReferenced" in this.#socket;
  }

  /** Whether it carries a watch. */
  get hasWatches(): boolean {
    return this.#watches.size > 0;
  }

  /** The node at the other end, its cluster and its leader. */
  get from(): ResponseSource {
    return this.#from;
  }

  /** The time of the last message, by the timers' clock. */
  get heardMs(): number {
    return this.#heardMs;
  }

  /** The age of that message. */
  get quietMs(): number {
    return this.#timers.nowMs() - this.#heardMs;
  }

  /**
   * Sends a request. `listener` is called with the response, or null.
   *
   * @returns Its id, for {@linkcode Socket.forget}; null if it is too large or too deep for a frame,
   *   and was not sent.
   */
  request(fields: Readonly<Record<string, unknown>>, listener?: Listener): number | null {
    const id = this.#ids + 1;
    const text = messageText({ id, ...fields });
    if (text.length > FRAME_LENGTH_MAX || isTooDeep(text)) return null;
    this.#ids = id;
    if (this.#state === "closed") {
      listener?.(null);
      return id;
    }
    const nowMs = this.#timers.nowMs();
    if (listener !== undefined) {
      listener.sentMs = nowMs;
      this.#listeners.set(id, listener);
    }
    this.#owedMs ??= nowMs;
    this.#outgoing.push(text);
    // Requests of the same turn of the event loop share a frame. Fake timers would hold `queueMicrotask`.
    if (this.#outgoing.length === 1) void Promise.resolve().then(() => this.#flush());
    this.#onUse();
    return id;
  }

  /** Calls `listener` with the messages of a watch from now on. */
  follow(watch: number, listener: Listener): void {
    this.#watches.set(watch, listener);
  }

  /** Ignores all further messages of a request or watch. */
  forget(id: number): void {
    this.#listeners.delete(id);
    this.#watches.delete(id);
    this.#onUse();
  }

  /** Pings a node that has been slow to respond. Its answer tells a slow request from a dead connection. */
  maybePing(): void {
    if (this.#owedMs !== null && this.#timers.nowMs() - this.#owedMs >= SLOW_MS) this.#ping();
  }

  /** Ends its watches, and counts as silent until the next message. */
  doubt(): void {
    this.#isDoubted = true;
    this.#ping();
    this.#endWatches();
  }

  /** Ends its watches, and closes it after the last response to a request. */
  retire({ isStranded = false } = {}): void {
    if (this.isEnded) return;
    this.#state = "retired";
    this.#onChange();
    this.#endWatches();
    if (isStranded) this.#listeners.forEach((listener) => listener.onStranded?.());
  }

  close(): void {
    this.#end();
    this.#socket.close(1000);
  }

  #endWatches(): void {
    for (const [id, listener] of [...this.#watches]) {
      this.forget(id);
      listener(null);
    }
    this.#onUse();
  }

  /** Makes it keep the process alive just while it is busy or doubted. */
  #onUse(): void {
    if (this.#state === "retired" && !this.isBusy) return this.close();
    if (this.#state !== "open") return;
    const isNeeded = this.isBusy || this.#isDoubted;
    if (this.#isReferenced !== isNeeded) {
      this.#isReferenced = isNeeded;
      this.#socket.setReferenced?.(this.#isReferenced);
      this.#onChange();
    } else if (!this.#isReferenced) this.#onChange();
  }

  #ping(): void {
    if (this.#askedMs !== null) return;
    this.#askedMs = this.#timers.nowMs();
    this.request({ op: "ping" });
  }

  #onHeard(): void {
    this.#owedMs = this.#listeners.size > 0 ? this.#heardMs : null;
    if (this.#askedMs !== null && this.#state === "open") {
      this.#askedMs = null;
      this.#isDoubted = false;
      this.#onChange();
    }
    this.#onUse();
  }

  #onMessage(message: SocketMessage): void {
    const { type, id, watch, membersIndex } = message;
    if (typeof watch === "number") this.#watches.get(watch)?.(message);
    else if (typeof id === "number") {
      const listener = this.#listeners.get(id);
      this.#listeners.delete(id);
      listener?.(message);
    } else if (type === "hello" || type === "leader") {
      if (type === "hello" && this.#state === "opening") {
        this.#state = "open";
        this.#openedMs = this.#ledMs = this.#heardMs;
      }
      if (this.#from.leaderId !== null) this.#ledMs = this.#heardMs;
      this.#from = {
        nodeId: textIn(message, "nodeId") ?? this.#from.nodeId,
        clusterId: textIn(message, "clusterId") ?? this.#from.clusterId ?? null,
        storeId: textIn(message, "storeId"),
        membersIndex: typeof membersIndex === "number" ? membersIndex : null,
        leaderId: textIn(message, "leaderId"),
      };
    }
  }

  #flush(): void {
    if (this.#state === "closed") return;
    const outgoing = this.#outgoing;
    this.#outgoing = [];
    for (const messages of framesOf(outgoing)) {
      const [first = ""] = messages;
      this.#socket.send(messages.length === 1 ? first : `[${messages.join(",")}]`);
    }
  }

  #end(): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    const listeners = [...this.#listeners.values(), ...this.#watches.values()];
    this.#listeners.clear();
    this.#watches.clear();
    for (const listener of listeners) listener(null);
    this.#onChange();
  }
}

/** The deepest nesting of a message. A node reads 200 levels, and a frame of several adds one. */
const MESSAGE_DEPTH_MAX = 199;

/** Whether a node would refuse the whole frame of a message, and so answer none of its requests. */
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

/** Divides messages into frames. */
function framesOf(messages: readonly string[]): readonly string[][] {
  const frames: string[][] = [];
  let left = 0;
  for (const message of messages) {
    const frame = frames.at(-1);
    left -= message.length + 1;
    if (frame !== undefined && left >= 0 && frame.length < FRAME_MESSAGES_MAX) frame.push(message);
    else {
      frames.push([message]);
      left = BATCH_LENGTH_MAX - message.length;
    }
  }
  return frames;
}

function messagesIn(data: unknown): readonly SocketMessage[] {
  if (typeof data !== "string") return [];
  const parsed = parseJson(data);
  const all: readonly unknown[] = Array.isArray(parsed) ? parsed : [parsed];
  return all.filter((each): each is SocketMessage => typeof each === "object" && each !== null);
}

function textIn(message: SocketMessage, name: string): string | null {
  const value = message[name];
  return typeof value === "string" ? value : null;
}
