// In-memory sockets that deliver frames in virtual time. `second_run.ts` uses them to connect
// production transports (`Mesh`) to each other without a real network.

import {
  IGNORE_EVENTS,
  type Mesh,
  type PeerSocket,
  type PeerSocketHandlers,
} from "@raftkv/transport/links";
import type { EventQueue } from "../clock/event_queue.ts";

/** The timing of a connection: the event queue, and a function that draws each frame's delay. */
export interface VirtualSocketTiming {
  readonly queue: EventQueue;
  readonly frameMs: () => number;
}

/**
 * Opens a socket to the mesh that `listener` returns when the connection request arrives. The
 * socket closes if there is no such mesh.
 */
export function dialMesh(link: VirtualSocketTiming, listener: () => Mesh | undefined): PeerSocket {
  const [near, far] = LinkEnd.pair(link);
  near.later(() => {
    const mesh = listener();
    if (mesh === undefined) return near.end();
    mesh.acceptPeer(far);
    near.open();
  });
  return near;
}

/** One end of a connection; what it sends arrives in order. */
class LinkEnd implements PeerSocket {
  readonly bufferedBytes = 0;
  readonly #link: VirtualSocketTiming;
  #handlers: PeerSocketHandlers = IGNORE_EVENTS;
  #other: LinkEnd | null = null;
  #isClosed = false;
  #arrivesMs = 0;

  constructor(link: VirtualSocketTiming) {
    this.#link = link;
  }

  static pair(link: VirtualSocketTiming): [LinkEnd, LinkEnd] {
    const near = new LinkEnd(link);
    const far = new LinkEnd(link);
    near.#other = far;
    far.#other = near;
    return [near, far];
  }

  listen(handlers: PeerSocketHandlers): void {
    this.#handlers = handlers;
  }

  open(): void {
    if (!this.#isClosed) this.#handlers.onOpen();
  }

  send(bytes: Uint8Array): void {
    const other = this.#other;
    if (other === null || this.#isClosed) return;
    this.later(() => {
      if (!other.#isClosed) other.#handlers.onMessage(bytes);
    });
  }

  close(): void {
    this.later(() => {
      this.#other?.end();
      this.end();
    });
  }

  terminate(): void {
    this.close();
  }

  /** Runs `work` after the delay of one frame, but not before the frames already sent arrive. */
  later(work: () => void): void {
    const { frameMs, queue } = this.#link;
    this.#arrivesMs = Math.max(this.#arrivesMs, queue.nowMs + frameMs());
    scheduleCancellable(queue, this.#arrivesMs - queue.nowMs, work);
  }

  end(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#handlers.onClose("Connection closed");
  }
}

/**
 * Runs `work` in `delayMs` of virtual time, and sets `queue.owesTurn` so that promise callbacks run
 * before the next event. Returns a function that cancels the work.
 */
export function scheduleCancellable(
  queue: EventQueue,
  delayMs: number,
  work: () => void,
): () => void {
  let isWanted = true;
  queue.after(delayMs, () => {
    if (!isWanted) return;
    queue.owesTurn = true;
    work();
  });
  return () => {
    isWanted = false;
  };
}
