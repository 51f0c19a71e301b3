// Meshes in virtual time, over sockets that a test can break, silence and inspect.

import type { NodeId } from "@raftkv/core";
import { PEER_PATH, type PeerSocket, SocketMesh, type Timers } from "@raftkv/transport";
import { EventLog } from "../support/transport/transport_cases.ts";
import { setImmediate } from "node:timers";
import { IGNORE_EVENTS, type PeerSocketHandlers } from "../../transport/peer_socket.ts";

/** Runs all pending microtasks and the tasks that they start. */
export function settle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Timers that fire when the test advances the time. */
export class VirtualTimers implements Timers {
  #nowMs = 0;
  readonly #timers = new Map<symbol, { readonly atMs: number; readonly ring: () => void }>();

  /** Number of timers that are set. */
  get pending(): number {
    return this.#timers.size;
  }

  setTimer(delayMs: number, ring: () => void): () => void {
    const key = Symbol();
    this.#timers.set(key, { atMs: this.#nowMs + delayMs, ring });
    return () => void this.#timers.delete(key);
  }

  /** Advances the time, timer by timer. */
  async advance(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms;
    await settle();
    for (;;) {
      let next: [symbol, { readonly atMs: number; readonly ring: () => void }] | undefined;
      for (const entry of this.#timers) {
        if (next === undefined || entry[1].atMs < next[1].atMs) next = entry;
      }
      if (next === undefined || next[1].atMs > untilMs) break;
      this.#timers.delete(next[0]);
      this.#nowMs = next[1].atMs;
      next[1].ring();
      await settle();
    }
    this.#nowMs = untilMs;
  }
}

/** One end of a connection in memory. */
export class VirtualSocket implements PeerSocket {
  bufferedBytes = 0;
  /** Frames sent by this end. */
  readonly sent: Uint8Array[] = [];
  /** Whether the connection has ended at this end. */
  isClosed = false;
  /** Whether the other machine has failed, so that nothing arrives any more. */
  isSilent = false;
  #handlers: PeerSocketHandlers = IGNORE_EVENTS;
  #other: VirtualSocket | null = null;

  /** Two ends of one connection, not yet open. */
  static pair(): [VirtualSocket, VirtualSocket] {
    const ends: [VirtualSocket, VirtualSocket] = [new VirtualSocket(), new VirtualSocket()];
    ends[0].#other = ends[1];
    ends[1].#other = ends[0];
    return ends;
  }

  listen(handlers: PeerSocketHandlers): void {
    this.#handlers = handlers;
  }

  send(bytes: Uint8Array): void {
    if (this.isClosed) return;
    this.sent.push(bytes);
    queueMicrotask(() => this.#other?.receive(bytes));
  }

  close(): void {
    queueMicrotask(() => {
      if (this.isSilent) return;
      this.#other?.end("Connection closed");
      this.end("Connection closed");
    });
  }

  terminate(): void {
    if (!this.isSilent) queueMicrotask(() => this.#other?.end("Connection reset"));
    queueMicrotask(() => this.end("Connection reset"));
  }

  /** The connection is established. */
  open(): void {
    this.#handlers.onOpen();
  }

  /** Bytes arrive from the other end. */
  receive(bytes: Uint8Array): void {
    if (!this.isClosed && !this.isSilent) this.#handlers.onMessage(bytes);
  }

  /** The connection ends. */
  end(reason: string): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#handlers.onClose(reason);
  }
}

/** A node of a {@linkcode VirtualNet}. */
export interface VirtualNode {
  readonly mesh: SocketMesh;
  readonly log: EventLog;
}

/** A connection that was dialed. */
export interface VirtualDial {
  readonly url: string;
  readonly near: VirtualSocket;
  readonly far: VirtualSocket;
}

/** Nodes that reach each other without sockets. */
export class VirtualNet {
  readonly timers = new VirtualTimers();
  /** Every attempt to connect, in order. */
  readonly dials: VirtualDial[] = [];
  readonly #meshes = new Map<string, SocketMesh>();
  /** Nodes whose machines do not answer at all. */
  readonly blackHoles = new Set<NodeId>();

  /**
   * Starts or restarts a node.
   *
   * @param address Its address, if not that of {@linkcode memberOf}.
   */
  start(
    id: NodeId,
    options: {
      readonly clusterId?: string;
      readonly incarnation?: string;
      readonly secret?: string;
      readonly versionMin?: () => number;
    } = {},
    address = addressOf(id),
  ): VirtualNode {
    const log = new EventLog();
    const mesh = new SocketMesh({
      clusterId: "test",
      nodeId: id,
      ...options,
      events: log,
      random: () => 0.5,
      timers: this.timers,
      dial: (url) => this.#dial(url),
    });
    this.#meshes.set(address, mesh);
    return { mesh, log };
  }

  /** Opens a connection to a node, for a dialer that sends anything. */
  dialRaw(id: NodeId): VirtualSocket {
    const [near, far] = VirtualSocket.pair();
    this.#meshes.get(addressOf(id))?.acceptPeer(far);
    return near;
  }

  #dial(url: string): PeerSocket {
    const [near, far] = VirtualSocket.pair();
    this.dials.push({ url, near, far });
    queueMicrotask(() => {
      if ([...this.blackHoles].some((id) => addressOf(id) === url)) return;
      const target = this.#meshes.get(url);
      if (target === undefined) return near.end("Connection failed: refused");
      target.acceptPeer(far);
      near.open();
    });
    return near;
  }
}

/** Ids for tests. */
export const nodeId = (id: string): NodeId => id as NodeId;

/** Returns a virtual node as a member. */
export const memberOf = (id: NodeId) => ({ id, url: `http://${id}.test` });

const addressOf = (id: NodeId): string => `ws://${id}.test${PEER_PATH}`;
