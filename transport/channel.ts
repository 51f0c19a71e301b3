// An open connection: framing, the limit of the send buffer, and keepalive. A link is alive while
// bytes arrive, however long their frame takes.

import { invariant, LIMITS, unreachable } from "@raftkv/core";
import { freeIfTransient } from "@raftkv/core/codec";
import { encodeMessageFrame, encodePingFrame, parseFrame } from "./frame.ts";
import type { MeshLimits } from "./mesh_limits.ts";
import { IGNORE_EVENTS, type PeerSocket } from "./peer_socket.ts";
import type { Timers } from "./timers.ts";

/** The callbacks through which a channel reports to its link. */
interface ChannelEvents {
  readonly onMessage: (message: Uint8Array) => void;
  /**
   * Reports that a part of a long frame has arrived: at this node if it is `inbound`, else at the
   * peer.
   */
  readonly onPartArrived: (direction: "inbound" | "outbound") => void;
  /** Reports once that the channel has been open for a while, which resets the backoff. */
  readonly onStable: () => void;
  /** Reports a silent or faulty peer, whose socket is still open. Called once, and last. */
  readonly onBroke: (reason: string) => void;
  /** Reports that the socket has closed. Called once, and last. */
  readonly onGone: (reason: string) => void;
}

export interface ChannelTimersAndLimits {
  readonly timers: Timers;
  readonly limits: MeshLimits;
}

/**
 * How long a partly received frame may take before this side reports the progress, and sends the
 * peer a receipt. A fast link therefore sends no receipts.
 */
export const PARTIAL_FRAME_RECEIPT_DELAY_MS = 25;

/** Sends and receives messages over a socket whose handshake has succeeded. */
export class Channel {
  readonly #socket: PeerSocket;
  readonly #context: ChannelTimersAndLimits;
  readonly #events: ChannelEvents;
  readonly #keepalive: Keepalive;
  #ticks = 0;
  #cancelTick: () => void;
  /**
   * The number of socket reads since the last complete frame or receipt, including the read that
   * completed it. More than one means that a further frame is partly received.
   */
  #readCount = 0;
  #cancelReceipt: (() => void) | null = null;

  constructor(socket: PeerSocket, events: ChannelEvents, context: ChannelTimersAndLimits) {
    this.#socket = socket;
    this.#events = events;
    this.#context = context;
    this.#keepalive = new Keepalive(context.limits.silentTicksMax);
    this.#cancelTick = this.#nextTick();
    socket.listen({
      ...IGNORE_EVENTS,
      onMessage: (frame) => this.#onFrame(frame),
      onRead: () => this.#onRead(),
      onReceipt: () => {
        this.#onFrameEnd();
        this.#events.onPartArrived("outbound");
      },
      onClose: (reason) => {
        this.release();
        this.#events.onGone(reason);
      },
    });
  }

  /** Whether a long frame has arrived in part. */
  get isReceiving(): boolean {
    return this.#readCount > 1;
  }

  /** Sends a message, or drops it and returns false if the send buffer is full. */
  send(message: Uint8Array): boolean {
    invariant(message.length <= LIMITS.messageBytesMax, "a message fits in one frame");
    const waiting = this.#socket.bufferedBytes;
    if (waiting + message.length > this.#context.limits.sendBufferBytesMax) return false;
    const frame = encodeMessageFrame(message);
    this.#socket.send(frame, () => freeIfTransient(frame));
    this.#keepalive.onSent();
    return true;
  }

  /** Stops receiving. The caller closes the socket. */
  release(): void {
    this.#cancelTick();
    this.#cancelReceipt?.();
    this.#socket.listen(IGNORE_EVENTS);
  }

  #onRead(): void {
    this.#readCount += 1;
    if (!this.isReceiving) return;
    this.#keepalive.onReceived();
    this.#cancelReceipt ??= this.#context.timers.setTimer(PARTIAL_FRAME_RECEIPT_DELAY_MS, () => {
      this.#cancelReceipt = null;
      this.#socket.sendReceipt?.();
      this.#events.onPartArrived("inbound");
    });
  }

  #onFrameEnd(): void {
    this.#keepalive.onReceived();
    this.#readCount = 0;
    this.#cancelReceipt?.();
    this.#cancelReceipt = null;
  }

  #onFrame(bytes: Uint8Array): void {
    this.#onFrameEnd();
    const frame = parseFrame(bytes);
    switch (frame.kind) {
      case "message":
        return this.#events.onMessage(frame.message);
      case "ping":
        return;
      case "malformed":
        return this.#break(frame.reason);
      default:
        return unreachable(frame);
    }
  }

  #nextTick(): () => void {
    const { timers, limits: { keepaliveMs } } = this.#context;
    return timers.setTimer(timers.nextRoundMs?.(keepaliveMs) ?? keepaliveMs, () => this.#onTick());
  }

  #onTick(): void {
    const { keepaliveMs, silentTicksMax, stableTicks } = this.#context.limits;
    const action = this.#keepalive.onTick();
    if (action === "dead") {
      return this.#break(`Peer was silent for ${keepaliveMs * silentTicksMax} ms`);
    }
    if (action === "ping") this.#socket.send(encodePingFrame());
    this.#ticks += 1;
    if (this.#ticks === stableTicks) this.#events.onStable();
    this.#cancelTick = this.#nextTick();
  }

  #break(reason: string): void {
    this.release();
    this.#events.onBroke(reason);
  }
}

/** What to do after a keepalive tick: nothing, send a ping, or treat the connection as dead. */
type KeepaliveAction = "fine" | "ping" | "dead";

/**
 * Detects a dead connection. Raft's heartbeats cannot do that, since none pass between two
 * followers.
 *
 * Counts timer ticks without received bytes. Counting ticks avoids reading the clock for each
 * message. It also turns a pause of the process into a single late tick, so that waiting frames are
 * read before the peer is declared dead.
 */
export class Keepalive {
  readonly #silentTicksMax: number;
  #silentTicks = 0;
  #hasSent = false;

  /** @param silentTicksMax Most ticks in a row without received bytes. */
  constructor(silentTicksMax: number) {
    this.#silentTicksMax = silentTicksMax;
  }

  /** Records received bytes. */
  onReceived(): void {
    this.#silentTicks = 0;
  }

  /** Records a sent frame, after which the next tick needs no ping. */
  onSent(): void {
    this.#hasSent = true;
  }

  /** Counts a tick and returns the action. */
  onTick(): KeepaliveAction {
    this.#silentTicks += 1;
    if (this.#silentTicks > this.#silentTicksMax) return "dead";
    const hasSent = this.#hasSent;
    this.#hasSent = false;
    return hasSent ? "fine" : "ping";
  }
}
