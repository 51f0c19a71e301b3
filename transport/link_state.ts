// The state machine of a link. `peer_link.ts` carries out its actions.

import { unreachable } from "@raftkv/core";

/**
 * The phase of a link.
 * - `waiting`: until the next attempt, or until the peer dials.
 * - `dialing`: a socket is connecting.
 * - `greeting`: the socket is connected and runs the handshake.
 * - `open`: messages can be sent.
 * - `closed`: the peer was removed or the mesh is closed.
 */
export type LinkPhase = "waiting" | "dialing" | "greeting" | "open" | "closed";

/**
 * An event of a link.
 * - `dial`: an attempt is due.
 * - `connected`: the dialed socket is connected.
 * - `authenticated`: its handshake succeeded.
 * - `adopted`: the handshake of an accepted socket succeeded.
 * - `broke`: the attempt or the link failed.
 * - `stop`: the peer was removed or the mesh is closed.
 */
export type LinkEvent = "dial" | "connected" | "authenticated" | "adopted" | "broke" | "stop";

/**
 * An action of a link.
 * - `connect`: dial a new socket.
 * - `handshake`: start the handshake on it.
 * - `drop`: close the socket, and cancel the timer and the handshake.
 * - `adopt`: use the accepted socket.
 * - `listen`: receive messages, and detect a silent peer.
 * - `wait`: set the timer for the next attempt, if this node dials.
 * - `reportUp`, `reportDown`: report to the host that the link opened or broke.
 * - `reportFailure`: report a failed attempt, if the outage has not been reported yet, or if it is
 *   a refusal with a new reason.
 */
export type LinkAction =
  | "connect"
  | "handshake"
  | "drop"
  | "adopt"
  | "listen"
  | "wait"
  | "reportUp"
  | "reportDown"
  | "reportFailure";

/** The result of an event. */
interface LinkStep {
  /** The phase after the event. */
  readonly phase: LinkPhase;
  /** The actions in order, reports last. */
  readonly actions: readonly LinkAction[];
}

/** Returns the next phase and the actions for an event. An unexpected event changes nothing. */
export function stepLink(phase: LinkPhase, event: LinkEvent): LinkStep {
  if (phase === "closed") return noChangeStep(phase);
  if (event === "stop") return { phase: "closed", actions: ["drop"] };
  switch (phase) {
    case "waiting":
      if (event === "dial") return { phase: "dialing", actions: ["connect"] };
      return event === "adopted" ? adoptAcceptedSocketStep() : noChangeStep(phase);
    case "dialing":
      if (event === "connected") return { phase: "greeting", actions: ["handshake"] };
      return stepWhileConnecting(phase, event);
    case "greeting":
      if (event === "authenticated") return { phase: "open", actions: ["listen", "reportUp"] };
      return stepWhileConnecting(phase, event);
    case "open":
      return stepWhileOpen(event);
    default:
      return unreachable(phase);
  }
}

function stepWhileConnecting(phase: LinkPhase, event: LinkEvent): LinkStep {
  if (event === "broke") return { phase: "waiting", actions: ["drop", "wait", "reportFailure"] };
  return event === "adopted" ? adoptAcceptedSocketStep() : noChangeStep(phase);
}

function stepWhileOpen(event: LinkEvent): LinkStep {
  if (event === "broke") return { phase: "waiting", actions: ["drop", "wait", "reportDown"] };
  if (event === "adopted") {
    // The peer dials again only after the old link broke. Messages on it are lost, so the host gets
    // both reports: a leader must probe the follower again.
    return { phase: "open", actions: ["drop", "adopt", "listen", "reportDown", "reportUp"] };
  }
  return noChangeStep("open");
}

/** Opens the link on the accepted socket, in place of any attempt of this node. */
function adoptAcceptedSocketStep(): LinkStep {
  return { phase: "open", actions: ["drop", "adopt", "listen", "reportUp"] };
}

function noChangeStep(phase: LinkPhase): LinkStep {
  return { phase, actions: [] };
}
