// A link that moves to a new connection without losing or reordering a frame. A TLS connection
// keeps the certificates of its handshake, so a link that stayed on it would be closed when the old
// CA is removed. PROTOCOL.md describes the steps.

import { MESH_LIMITS } from "./mesh_limits.ts";
import { IGNORE_EVENTS, type PeerSocket, type PeerSocketHandlers } from "./peer_socket.ts";

/**
 * The HTTP headers with which a dialer opens a link, or moves it to a new connection. The value of
 * each is the link's random id.
 */
export const LINK_ID_HEADER_NAMES = { opens: "raftkv-link", moves: "raftkv-moves-link" } as const;

/** The one-byte frame with which the acceptor asks the dialer for a new connection. */
const REDIAL_REQUEST_FRAME = 0x23;
/** The one-byte frame that each side sends as its last on the old connection. */
const END_OF_OLD_CONNECTION_FRAME = 0x24;

/**
 * The most bytes of frames from the new connection to hold back until the old one is drained: twice
 * a full send buffer.
 */
export const FRAMES_HELD_IN_MOVE_BYTES_MAX = 2 * MESH_LIMITS.sendBufferBytesMax;
/** The memory overhead of a held frame, in addition to its bytes. */
const HELD_FRAME_OVERHEAD_BYTES = 128;

/** Options of a `MovingSocket`. They differ between the side that dials and the side that accepts. */
interface MovingSocketOptions {
  /** Opens the next connection; null on the side that accepts it. */
  readonly redial: (() => PeerSocket) | null;
  /** Called once the link has ended. */
  readonly onEnd: () => void;
}

/** The connection to which a link moves. */
interface MoveInProgress {
  readonly socket: PeerSocket;
  /** The frames that arrived on the new connection before the last frame of the old one. */
  readonly held: Uint8Array[];
  heldBytes: number;
  isOpen: boolean;
  /** Whether the other side's last frame has arrived on the old connection. */
  isDrained: boolean;
}

/**
 * A `PeerSocket` that can switch to a new connection, after a certificate has changed, without the
 * mesh noticing.
 */
export class MovingSocket implements PeerSocket {
  readonly #options: MovingSocketOptions;
  #handlers: PeerSocketHandlers = IGNORE_EVENTS;
  #reading: PeerSocket;
  #writing: PeerSocket;
  #move: MoveInProgress | null = null;
  /** The connection before the last move, which may still be closing. */
  #previous: PeerSocket | null = null;
  #isOpen: boolean;
  #isClosing = false;
  /** Whether another move is due as soon as the link is open and the current move has ended. */
  #isOutdated = false;

  /** @param first A socket that is connecting on the side that dials, and open on the other. */
  constructor(first: PeerSocket, options: MovingSocketOptions) {
    this.#options = options;
    this.#reading = this.#writing = first;
    this.#isOpen = options.redial === null;
    this.#listenTo(first);
  }

  get bufferedBytes(): number {
    return this.#writing.bufferedBytes;
  }

  isLookingUp(): boolean {
    return this.#writing.isLookingUp?.() ?? false;
  }

  listen(handlers: PeerSocketHandlers): void {
    this.#handlers = handlers;
  }

  send(bytes: Uint8Array<ArrayBuffer>, onWritten?: () => void): void {
    this.#writing.send(bytes, onWritten);
  }

  sendReceipt(): void {
    this.#writing.sendReceipt?.();
  }

  close(): void {
    this.#isClosing = true;
    this.#writing.close();
  }

  terminate(): void {
    this.#isClosing = true;
    this.#reading.terminate();
    this.#move?.socket.terminate();
  }

  /**
   * Moves the link to a new connection or, on the accepting side, asks the dialer to. If the new
   * connection fails before the accepting side has taken it, the link stays on the old one.
   */
  renew(): void {
    const { redial } = this.#options;
    if (this.#isClosing) return;
    this.#isOutdated = !this.#isOpen || this.#move !== null;
    if (this.#isOutdated) return;
    if (redial === null) this.send(Uint8Array.of(REDIAL_REQUEST_FRAME));
    else this.#begin(redial(), { isOpen: false });
  }

  /** On the accepting side, takes the new connection to which the dialer moves the link. */
  moveTo(socket: PeerSocket): void {
    if (this.#isClosing || this.#move !== null) {
      // The dialer finished the previous move before this side did. Refuse for now, and ask it
      // again afterwards.
      this.#isOutdated = true;
      return socket.terminate();
    }
    this.#begin(socket, { isOpen: true });
    this.#writeTo(socket);
  }

  #begin(socket: PeerSocket, { isOpen }: Pick<MoveInProgress, "isOpen">): void {
    this.#move = { socket, held: [], heldBytes: 0, isOpen, isDrained: false };
    this.#listenTo(socket);
  }

  #writeTo(socket: PeerSocket): void {
    this.send(Uint8Array.of(END_OF_OLD_CONNECTION_FRAME));
    this.#writing = socket;
  }

  #listenTo(socket: PeerSocket): void {
    socket.listen({
      onOpen: () => this.#onOpen(),
      onMessage: (bytes) => socket === this.#reading ? this.#onFrame(bytes) : this.#hold(bytes),
      // Frames that are held must not keep a link alive whose old connection has fallen silent.
      onRead: () => socket === this.#reading && this.#handlers.onRead?.(),
      onReceipt: () => this.#handlers.onReceipt?.(),
      onClose: (reason) => this.#onClose(socket, reason),
    });
  }

  #onOpen(): void {
    if (this.#move !== null) {
      this.#move.isOpen = true;
      return this.#finishMove();
    }
    this.#isOpen = true;
    this.#handlers.onOpen();
    if (this.#isOutdated) this.renew();
  }

  #onFrame(bytes: Uint8Array): void {
    const type = bytes.length === 1 ? bytes[0] : undefined;
    if (type === REDIAL_REQUEST_FRAME && this.#options.redial !== null) return this.renew();
    if (type !== END_OF_OLD_CONNECTION_FRAME) return this.#handlers.onMessage(bytes);
    if (this.#move === null) return this.terminate();
    this.#move.isDrained = true;
    this.#finishMove();
  }

  #hold(bytes: Uint8Array): void {
    const move = this.#move!;
    move.heldBytes += bytes.length + HELD_FRAME_OVERHEAD_BYTES;
    if (move.heldBytes > FRAMES_HELD_IN_MOVE_BYTES_MAX) this.terminate();
    else move.held.push(bytes.slice());
  }

  #finishMove(): void {
    const move = this.#move!;
    if (!move.isOpen || !move.isDrained) return;
    const old = this.#reading;
    if (this.#writing === old) this.#writeTo(move.socket);
    this.#reading = move.socket;
    this.#move = null;
    this.#previous?.terminate();
    this.#previous = old;
    old.listen(IGNORE_EVENTS);
    old.close();
    if (this.#isClosing) move.socket.close();
    for (const bytes of move.held) this.#onFrame(bytes);
    if (this.#isOutdated) this.renew();
  }

  #onClose(socket: PeerSocket, reason: string): void {
    const move = this.#move;
    if (socket !== this.#reading && socket !== this.#writing && move?.isDrained === false) {
      this.#move = null;
      if (this.#isOutdated) this.renew();
      return;
    }
    this.#isClosing = true;
    for (const each of [this.#reading, move?.socket, this.#previous]) {
      each?.listen(IGNORE_EVENTS);
      if (each !== socket) each?.terminate();
    }
    this.#options.onEnd();
    this.#handlers.onClose(reason);
  }
}
