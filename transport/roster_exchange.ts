// The rosters that two nodes show each other at the end of a handshake, behind the proofs.

import { decodeConfiguration, DecodeError, encodeConfiguration } from "@raftkv/core/codec";
import { configurationOf, type NodeId, type Roster } from "@raftkv/core/raft";
import type { HandshakeFrame } from "./handshake_frame.ts";

/** The part of a node that compares rosters. */
export interface RosterExchange {
  /** The present roster of the node. */
  readonly roster: Roster;
  /** Takes the roster of a peer that has proven its identity. Returns whether the two may link. */
  onRoster(peer: Roster): boolean;
}

/** Returns the field of a frame that shows the node's roster; none without an exchange. */
export function rosterField(exchange: RosterExchange | undefined): Pick<HandshakeFrame, "roster"> {
  if (exchange === undefined) return {};
  return { roster: encodeConfiguration(configurationOf(exchange.roster.members)) };
}

/**
 * Hands the roster of a peer to the node, and returns whether the two may link.
 *
 * @param sender The peer's hello or welcome, whose ids its proof covers.
 */
export function acceptsRoster(
  exchange: RosterExchange | undefined,
  { sender, roster }: { readonly sender: HandshakeFrame; readonly roster: Uint8Array | undefined },
): boolean {
  if (exchange === undefined || roster === undefined) return true;
  const { clusterId, from } = sender;
  try {
    const { members } = decodeConfiguration(roster);
    return exchange.onRoster({ clusterId, nodeId: from as NodeId, members });
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}
