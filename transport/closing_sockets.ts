// Sockets that are being closed.

import { IGNORE_EVENTS, type PeerSocket } from "./peer_socket.ts";
import type { Timers } from "./timers.ts";

/** Closes sockets, and terminates those that do not close in time. */
export class SocketCloserWithDeadline {
  readonly #timers: Timers;
  readonly #graceMs: number;
  readonly #closing = new Set<PeerSocket>();
  readonly #waiters: (() => void)[] = [];

  /** @param graceMs Longest time that a socket may take to close, in milliseconds. */
  constructor(timers: Timers, graceMs: number) {
    this.#timers = timers;
    this.#graceMs = graceMs;
  }

  /** Closes a socket after its sent messages have arrived. Received messages are ignored. */
  close(socket: PeerSocket): void {
    this.#track(socket);
    socket.close();
  }

  /** Closes a socket at once, without a closing handshake. */
  terminate(socket: PeerSocket): void {
    this.#track(socket);
    socket.terminate();
  }

  /** Resolves once all sockets are closed: at the latest `graceMs` after the last was added. */
  async allClosed(): Promise<void> {
    if (this.#closing.size === 0) return;
    await new Promise<void>((resolve) => this.#waiters.push(resolve));
  }

  #track(socket: PeerSocket): void {
    this.#closing.add(socket);
    const forget = () => {
      cancel();
      socket.listen(IGNORE_EVENTS);
      this.#closing.delete(socket);
      if (this.#closing.size > 0) return;
      for (const resolve of this.#waiters.splice(0)) resolve();
    };
    const cancel = this.#timers.setTimer(this.#graceMs, () => {
      socket.terminate();
      forget();
    });
    socket.listen({ ...IGNORE_EVENTS, onClose: forget });
  }
}
