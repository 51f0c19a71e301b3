// The member lists that two nodes exchange at the end of a handshake, once both are authenticated.

import { decodeConfiguration, DecodeError, encodeConfiguration } from "@raftkv/core/codec";
import { configurationOf, type NodeId, type Roster } from "@raftkv/core/raft";
import type { HandshakeFrame } from "./handshake_frame.ts";

/** Supplies a node's member list for the handshake, and checks those of its peers. */
export interface RosterExchange {
  /** The node's current member list. */
  readonly roster: Roster;
  /** Checks the member list of an authenticated peer. Returns whether the two nodes may link. */
  onRoster(peer: Roster): boolean;
}

/**
 * Returns the frame field that carries the node's encoded member list, or no field if `exchange` is
 * undefined.
 */
export function encodeMemberListForHandshake(
  exchange: RosterExchange | undefined,
): Pick<HandshakeFrame, "roster"> {
  if (exchange === undefined) return {};
  return { roster: encodeConfiguration(configurationOf(exchange.roster.members)) };
}

/**
 * Decodes a peer's member list, has the node check it, and returns whether the two may link.
 *
 * @param sender The peer's hello or welcome, whose ids its proof covers.
 */
export function deliverAndCheckPeerMemberList(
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
