// The connection to one peer. It carries out the actions of `link_state.ts` with sockets and a
// timer.

import { type NodeId, type Peer, type TransportEvents, unreachable } from "@raftkv/core";
import { isIncarnationMismatch } from "@raftkv/core/identity";
import { Backoff } from "./backoff.ts";
import { Channel, type ChannelTimersAndLimits } from "./channel.ts";
import type { Handshake, HandshakeResult } from "./handshake_session.ts";
import type { SocketCloserWithDeadline } from "./closing_sockets.ts";
import { DNS_LOOKUP_MS_MAX, setDialTimer } from "./dial_timer.ts";
import { dialHandshake, type Identity } from "./handshake.ts";
import { type LinkAction, type LinkEvent, type LinkPhase, stepLink } from "./link_state.ts";
import { type DialPeer, type PeerSocket, peerUrlOf } from "./peer_socket.ts";

/** The options that all links of a mesh share. */
export interface SharedLinkDependencies extends ChannelTimersAndLimits {
  /** The identity of this node. */
  readonly self: Identity;
  /** Receiver of messages and connection changes. */
  readonly events: TransportEvents;
  /** Opens sockets. */
  readonly dial: DialPeer;
  /** Source of the random delays between attempts: numbers in [0, 1). */
  readonly random: () => number;
  /** The sockets being closed. */
  readonly closingSockets: SocketCloserWithDeadline;
}

/** The state of a link, for operators. */
export interface LinkReport {
  /** The id of the peer. */
  readonly peer: NodeId;
  /** The phase of the link. */
  readonly phase: LinkPhase;
  /** Messages dropped because the send buffer was full. */
  readonly droppedCount: number;
  /** The reason of the last failure; null if there was none. */
  readonly lastFailure: string | null;
}

/** The reason why an attempt or a link ended. */
interface LinkFailure {
  readonly reason: string;
  /**
   * Whether the handshake, DNS, TLS or the HTTP upgrade failed in a way that an operator may have to
   * fix. Each new such reason is reported, up to `FAILURE_REPORTS_PER_OUTAGE_MAX`.
   */
  readonly refused: boolean;
  /**
   * Whether the peer has probably refused only because both nodes dialed at once. Such a failure is
   * not reported.
   */
  readonly isCrossing?: boolean;
}

const MUST_DIAL_PEER_CLOSE_REASON =
  "Closed the link, since this node must dial the peer at its configured URL";

/** The most failures that are reported in one outage. */
const FAILURE_REPORTS_PER_OUTAGE_MAX = 16;

/** The link to one peer. */
export class PeerLink {
  readonly #id: NodeId;
  /** Whether this node has the smaller id, and so is the one that normally dials. */
  readonly #isDialer: boolean;
  readonly #context: SharedLinkDependencies;
  readonly #backoff: Backoff;
  /** The peer, with its latest known URLs and incarnation. */
  #peer: Peer;
  /** Attempts since the link was last up. They use the peer's URLs in turn. */
  #attemptCount = 0;
  /**
   * A URL at which peer discovery has found the peer since the last attempt began. The next attempt
   * uses it.
   */
  #foundUrl: string | null = null;
  /** Whether the last attempt used a URL from peer discovery. */
  #wasFound = false;
  /** The incarnation that the peer named on the newest link. */
  #incarnation: string | null = null;
  #version = 0;
  /** The URL at which this node dialed the newest socket; null if it accepted that socket. */
  #dialedUrl: string | null = null;
  #phase: LinkPhase = "waiting";
  /** The accepted or dialed socket of the link. */
  #socket: PeerSocket | null = null;
  #adopted: PeerSocket | null = null;
  #handshake: Handshake | null = null;
  #channel: Channel | null = null;
  #cancelTimer: () => void = () => {};
  #failure: LinkFailure | null = null;
  /**
   * The failures reported since the link was last up. It is a set because attempts at different
   * URLs may fail with different reasons in turn.
   */
  readonly #reported = new Set<string>();
  #droppedCount = 0;

  constructor(peer: Peer, isDialer: boolean, context: SharedLinkDependencies) {
    this.#id = peer.id;
    this.#peer = peer;
    this.#isDialer = isDialer;
    this.#context = context;
    this.#backoff = new Backoff(context.limits, context.random);
  }

  /** Whether messages can be sent. */
  get isUp(): boolean {
    return this.#phase === "open";
  }

  /** Whether a long message of the peer has arrived in part. */
  get isReceiving(): boolean {
    return this.#channel?.isReceiving ?? false;
  }

  /**
   * Whether to accept a connection that the peer dials; never with `mustBeDialed`. If this node is
   * the dialer, it accepts one only until a socket of its own has connected, so that one side decides
   * which of two sockets becomes the link. An open link that this node has dialed is never replaced,
   * since this node cannot tell whether the new connection comes from a copy of the peer.
   */
  get mayPeerDial(): boolean {
    if (this.#peer.mustBeDialed === true || (this.isUp && this.#dialedUrl !== null)) return false;
    return !this.#isDialer || this.#phase === "waiting" || this.#phase === "dialing";
  }

  /** The state of the link, for operators. */
  get report(): LinkReport {
    return {
      peer: this.#id,
      phase: this.#phase,
      droppedCount: this.#droppedCount,
      lastFailure: this.#failure?.reason ?? null,
    };
  }

  /**
   * Updates the peer's URLs and incarnation. An open link stays open, unless the connected node has
   * another data directory, or `mustBeDialed` is set and this node did not dial the link at the
   * peer's URL.
   */
  setPeer(peer: Peer): void {
    const dialed = this.#dials;
    this.#peer = peer;
    if (this.isUp && !this.accepts(this.#incarnation)) {
      this.#fail("Refused the peer: other_incarnation", true);
    }
    if (this.isUp && this.#violatesMustBeDialed) this.#fail(MUST_DIAL_PEER_CLOSE_REASON);
    if (!dialed) this.start();
  }

  /** Closes an open link whose protocol version this node no longer speaks. */
  closeIfOutdated(): void {
    if (this.isUp && this.#version < this.#context.self.versions.min) {
      this.#fail("Refused the peer: protocol_unsupported", true);
    }
  }

  /** Whether the peer may connect with this data directory. */
  accepts(incarnation: string | null): boolean {
    return !isIncarnationMismatch(this.#knownIncarnation, incarnation);
  }

  /**
   * The incarnation that the peer must have. Until the log records one, that of the last link is
   * required, since the peer may already have voted.
   */
  get #knownIncarnation(): string | null {
    return this.#peer.incarnation ?? this.#incarnation;
  }

  /** Dials the peer, if this node is the side that dials. */
  start(): void {
    if (this.#dials) this.#on("dial");
  }

  /**
   * Makes the next attempt use `url`, where peer discovery has just found the peer. An attempt that
   * is still connecting to another URL is aborted, unless discovery had found that URL too. A silent
   * attempt would otherwise last until its timeout.
   */
  onFoundAt(url: string): void {
    if (this.isUp || this.#peer.mustBeDialed === true) return;
    this.#foundUrl = url;
    const isAstray = this.#phase === "dialing" && !this.#wasFound && this.#dialedUrl !== url;
    if (isAstray) this.#fail(`Gave up this attempt, since the peer was found at ${url}`);
  }

  get #dials(): boolean {
    return this.#isDialer || this.#peer.isUnaware === true || this.#peer.mustBeDialed === true;
  }

  /**
   * Whether `mustBeDialed` is set, but the newest socket was accepted, or dialed at a URL other
   * than the peer's configured one.
   */
  get #violatesMustBeDialed(): boolean {
    return this.#peer.mustBeDialed === true && this.#dialedUrl !== this.#peer.url;
  }

  /** Replaces the link's socket by an accepted one whose handshake has succeeded. */
  adopt(socket: PeerSocket, incarnation: string | null, version: number): void {
    this.#adopted = socket;
    this.#dialedUrl = null;
    this.#version = version;
    this.#incarnation = incarnation;
    if (this.isUp) this.#failure = { reason: "Peer opened a newer link", refused: false };
    this.#on("adopted");
    this.closeIfOutdated();
  }

  /** Closes the open link, which either side may then open again. */
  reconnect(reason: string): void {
    this.#fail(reason);
  }

  /** Closes the link for good, without a report. */
  stop(): void {
    this.#on("stop");
  }

  /** Sends a message, or drops it if the link is down or its buffer is full. */
  send(message: Uint8Array): boolean {
    if (this.#channel === null) return false;
    const taken = this.#channel.send(message);
    if (!taken) this.#droppedCount += 1;
    return taken;
  }

  #on(event: LinkEvent): void {
    const { phase, actions } = stepLink(this.#phase, event);
    this.#phase = phase;
    for (const action of actions) {
      // The host may have removed this peer in response to a report.
      if (this.#phase !== phase) return;
      this.#act(action);
    }
  }

  #act(action: LinkAction): void {
    switch (action) {
      case "connect":
        return this.#connect();
      case "handshake":
        return this.#startHandshake();
      case "drop":
        return this.#drop();
      case "adopt":
        this.#socket = this.#adopted;
        this.#adopted = null;
        return;
      case "listen":
        return this.#listen();
      case "wait":
        if (this.#dials) this.#setTimer(this.#backoff.nextDelayMs(), () => this.start());
        return;
      case "reportUp":
        this.#reported.clear();
        this.#attemptCount = 0;
        this.#foundUrl = null;
        return this.#context.events.onPeerUp(this.#id, this.#incarnation);
      case "reportDown":
        return this.#report();
      case "reportFailure":
        return this.#maybeReportFailure();
      default:
        return unreachable(action);
    }
  }

  #connect(): void {
    const { dial } = this.#context;
    const { otherUrls = [], mustBeDialed = false } = this.#peer;
    const urls = [this.#peer.url, ...mustBeDialed ? [] : otherUrls];
    const url = this.#foundUrl ?? urls[this.#attemptCount++ % urls.length] ?? this.#peer.url;
    this.#wasFound = this.#foundUrl !== null;
    this.#foundUrl = null;
    this.#dialedUrl = url;
    this.#startDialTimer(url);
    try {
      this.#socket = dial(peerUrlOf(url));
    } catch (error) {
      // Another node may have configured an invalid URL, which must not stop this one.
      return this.#fail(`Cannot dial "${url}": ${String(error)}`);
    }
    this.#socket.listen({
      onOpen: () => this.#on("connected"),
      onMessage: (bytes) => this.#handshake?.onFrame(bytes),
      onClose: (reason) => this.#onGone(reason),
    });
  }

  #startDialTimer(url: string): void {
    const { timers, limits: { handshakeMsMax: limitMs } } = this.#context;
    const isLookingUp = () => this.#socket?.isLookingUp?.() ?? false;
    const slowLookup = `DNS did not answer for ${url} within ${limitMs} ms`;
    this.#cancelTimer();
    this.#cancelTimer = setDialTimer(timers, {
      limitMs,
      lookupMsMax: DNS_LOOKUP_MS_MAX,
      isLookingUp,
      onSlowLookup: () => {
        this.#failure = { reason: slowLookup, refused: true };
        this.#maybeReportFailure();
      },
      onTimeout: () => {
        if (isLookingUp()) this.#fail(slowLookup, true);
        else this.#fail(`Peer did not respond within ${limitMs} ms`);
      },
    });
  }

  #startHandshake(): void {
    const expected = { id: this.#id, incarnation: this.#knownIncarnation };
    this.#handshake = dialHandshake(this.#context.self, expected, {
      send: (bytes) => this.#socket?.send(bytes),
      onEnd: (result) => this.#onHandshakeEnd(result),
    });
  }

  #onHandshakeEnd(result: HandshakeResult): void {
    switch (result.kind) {
      case "done":
        // The known incarnation may have changed during the handshake.
        if (!this.accepts(result.incarnation)) {
          return this.#fail("Refused the peer: other_incarnation", true);
        }
        if (this.#violatesMustBeDialed) return this.#fail(MUST_DIAL_PEER_CLOSE_REASON);
        this.#incarnation = result.incarnation;
        this.#version = result.version;
        this.#on("authenticated");
        // The oldest accepted protocol version may also have changed during the handshake.
        return this.closeIfOutdated();
      case "refused_by_peer":
        if (result.refusal === "runs_twice" && result.isProven) {
          this.#context.events.onRunsTwice?.(this.#id);
        }
        return this.#failRefused(result.refusal ?? "unknown reason");
      case "refused_peer":
        return this.#fail(`Refused the peer: ${result.refusal}`, true);
      case "violated":
        return this.#fail(`Peer violated the handshake protocol: ${result.reason}`, true);
      default:
        return unreachable(result);
    }
  }

  #listen(): void {
    const socket = this.#socket;
    if (socket === null) return;
    this.#cancelTimer();
    this.#channel = new Channel(socket, {
      onMessage: (message) => this.#context.events.onMessage(this.#id, message),
      onPartArrived: (direction) => this.#context.events.onPartArrived?.(this.#id, direction),
      onStable: () => this.#backoff.reset(),
      onBroke: (reason) => this.#fail(reason),
      onGone: (reason) => this.#onGone(reason),
    }, this.#context);
  }

  #drop(): void {
    this.#cancelTimer();
    this.#handshake?.abandon();
    this.#handshake = null;
    this.#channel?.release();
    this.#channel = null;
    if (this.#socket !== null) this.#context.closingSockets.close(this.#socket);
    this.#socket = null;
  }

  /** Handles a socket that has closed. */
  #onGone(reason: string): void {
    this.#socket = null;
    // A failure of DNS, TLS or HTTP is worth a report of its own, like a refusal in the handshake.
    this.#fail(reason, /getaddrinfo|certificate|SSL|server response: 4/i.test(reason));
  }

  #fail(reason: string, refused = false): void {
    this.#failure = { reason, refused };
    this.#on("broke");
  }

  #failRefused(refusal: string): void {
    const reason = `Peer refused: ${refusal}`;
    // If both nodes dialed at once, the peer's attempt opens the link right away. A second such
    // refusal means that another node has this id.
    const isCrossing = refusal === "wrong_direction" && this.#failure?.reason !== reason;
    this.#failure = { reason, refused: true, isCrossing };
    this.#on("broke");
  }

  #setTimer(delayMs: number, ring: () => void): void {
    this.#cancelTimer();
    this.#cancelTimer = this.#context.timers.setTimer(delayMs, ring);
  }

  /**
   * Reports a failed attempt if the outage has not been reported yet, as a broken link or a failed
   * attempt. After that, it reports only refusals with a new reason.
   */
  #maybeReportFailure(): void {
    if (this.#failure?.isCrossing === true) return;
    const isUnreported = this.#reported.size === 0 ||
      (this.#failure?.refused === true && !this.#reported.has(this.#failure.reason));
    if (isUnreported && this.#reported.size < FAILURE_REPORTS_PER_OUTAGE_MAX) this.#report();
  }

  #report(): void {
    const reason = this.#failure?.reason ?? "";
    this.#reported.add(reason);
    this.#context.events.onPeerDown(this.#id, reason);
  }
}
