// The states of the connections to a node, and their transitions. All times are those of the client's timers.
//
// One WebSocket (subchannel.ts), which can close in any state:
//
//   connecting ── heard ──► ready ── suspected, or ping is slow ──► suspect
//                             │   ◄──────────── heard ─────────────    │
//                             └─ retired ──► draining ◄──── retired ───┘
//                                               └── last response ──► closed
//
// The dial of the next one (socket_channel.ts). A channel shows the state of its open socket, or else this:
//
//   idle ── started ──► connecting ─── failed ──► backoff
//        ◄── opened ───            ◄── started ──
//
// HTTP (http_channel.ts), which closes with its client:
//
//   idle ── dialed ──► connecting ── responded ──► ready ───── lost ────► suspect
//                          │                             ◄── responded ──    ▲
//                          └────────────────────── lost ─────────────────────┘

import { redialDelayMs } from "../time/backoff.ts";
import { PING_WAIT_MS_MIN, SLOW_RESPONSE_THRESHOLD_MS } from "./limits.ts";

/** When a socket was dialed, and when the node's `hello` arrived on it. */
interface DialAndOpenTimes {
  readonly dialedMs: number;
  readonly openedMs: number;
}

/**
 * The state of a socket. `askedMs` is the time of a dial or ping that has had no response yet, else
 * null.
 */
export type SocketState =
  | { readonly kind: "connecting"; readonly askedMs: number }
  /** Only a socket in this state accepts new attempts and watches. */
  | { readonly kind: "ready"; readonly askedMs: number | null; readonly opening: DialAndOpenTimes }
  | {
    readonly kind: "suspect";
    readonly askedMs: number;
    readonly opening: DialAndOpenTimes;
    readonly cause: "slow_ping" | SuspicionCause;
  }
  /** A socket that is ending keeps `askedMs`, which its channel uses as the start of the outage. */
  | { readonly kind: "draining" | "closed"; readonly askedMs: number | null };

/** A reason to mark a socket as suspect at once, without waiting until its ping is slow. */
export type SuspicionCause = "long_idle" | "unanswered_request";

/** An event in the life of a socket. */
export type SocketEvent =
  | "heard"
  | "pinged"
  | "time_passed"
  | SuspicionCause
  | "retired"
  | "closed";

/** Returns the state of a socket after an event. */
export function nextSocketState(
  state: SocketState,
  { event, nowMs }: { readonly event: SocketEvent; readonly nowMs: number },
): SocketState {
  const { kind, askedMs } = state;
  if (kind === "closed") return state;
  switch (event) {
    case "heard": {
      if (askedMs === null || kind === "draining") return state;
      const opening = "opening" in state ? state.opening : { dialedMs: askedMs, openedMs: nowMs };
      return { kind: "ready", askedMs: null, opening };
    }
    case "pinged":
      return askedMs === null ? { ...state, askedMs: nowMs } : state;
    case "time_passed":
      if (kind !== "ready" || askedMs === null || nowMs - askedMs < SLOW_RESPONSE_THRESHOLD_MS) {
        return state;
      }
      return { ...state, kind: "suspect", askedMs, cause: "slow_ping" };
    case "long_idle":
    case "unanswered_request":
      if (kind !== "ready" && kind !== "suspect") return state;
      return { ...state, kind: "suspect", askedMs: askedMs ?? nowMs, cause: event };
    case "retired":
      return { kind: "draining", askedMs };
    case "closed":
      return { kind: "closed", askedMs };
  }
}

/** Returns how long after a socket's dial or ping requests wait for it, before they also try HTTP. */
export function httpFallbackDelayMsOf(state: SocketState): number {
  if (state.kind === "connecting") return SLOW_RESPONSE_THRESHOLD_MS;
  if (state.kind !== "suspect" || state.cause !== "long_idle") return 0;
  // The dial has taken at least two round trips, and the ping takes one.
  const { dialedMs, openedMs } = state.opening;
  return Math.min(Math.max(PING_WAIT_MS_MIN, openedMs - dialedMs), SLOW_RESPONSE_THRESHOLD_MS);
}

/** The state between two dials. In `backoff`, the next dial normally waits until `untilMs`. */
type IdleOrBackoffState =
  | { readonly kind: "idle" }
  | { readonly kind: "backoff"; readonly failures: number; readonly untilMs: number };

/** The state of a channel's dial. */
export type DialState<Socket> =
  | IdleOrBackoffState
  | { readonly kind: "connecting"; readonly socket: Socket; readonly after: IdleOrBackoffState };

/**
 * An event of a dial. `needless` is a failure while another socket is ready, which causes no backoff.
 */
type DialEvent<Socket> =
  | { readonly kind: "started"; readonly socket: Socket }
  | { readonly kind: "opened" | "needless" }
  | { readonly kind: "failed"; readonly nowMs: number; readonly random: number };

/** Returns the state of a dial after an event. */
export function nextDialState<Socket>(
  state: DialState<Socket>,
  event: DialEvent<Socket>,
): DialState<Socket> {
  const pause = lastIdleOrBackoffStateOf(state);
  switch (event.kind) {
    case "started":
      return { kind: "connecting", socket: event.socket, after: pause };
    case "opened":
      return { kind: "idle" };
    case "needless":
      return pause;
    case "failed": {
      const failures = pause.kind === "backoff" ? pause.failures + 1 : 1;
      const untilMs = event.nowMs + redialDelayMs(failures, event.random);
      return { kind: "backoff", failures, untilMs };
    }
  }
}

/** Returns the idle or backoff state that the last finished dial left, ignoring a dial in progress. */
export function lastIdleOrBackoffStateOf(state: DialState<unknown>): IdleOrBackoffState {
  return state.kind === "connecting" ? state.after : state;
}

/**
 * The state of HTTP to one node. While it is `suspect`, requests wait until a probe gets a response.
 */
export type HttpState = "idle" | "connecting" | "ready" | "suspect" | "closed";

/**
 * Returns the next state of HTTP to one node. The event `lost` means that a request has ended, and
 * that the node has sent nothing since that request began.
 */
export function nextHttpState(
  state: HttpState,
  event: "dialed" | "responded" | "lost" | "closed",
): HttpState {
  if (state === "closed" || event === "closed") return "closed";
  if (event === "dialed") return state === "idle" ? "connecting" : state;
  return event === "responded" ? "ready" : "suspect";
}
