// The handling of messages whose term is not the node's own (§5.1).

import { mayAdoptTerm, onPreVoteRequest } from "./election.ts";
import type { NodeId } from "./ids.ts";
import type { RaftMessage } from "./message.ts";
import { becomeFollower } from "./roles.ts";
import type { NodeState } from "./state.ts";

/**
 * Handles a message with a later term than the node's own: adopts the term and becomes a follower
 * (§5.1). There are two exceptions. A pre-vote request or grant names a term that the candidate has
 * not entered yet. And a vote request is ignored while this node still has a leader, unless that
 * leader has asked for the election.
 *
 * @returns Whether the node should go on to handle the message.
 */
export function onLaterTermMessage<Token>(
  state: NodeState<Token>,
  from: NodeId,
  message: RaftMessage,
): boolean {
  switch (message.type) {
    case "pre_vote_request":
      return true;
    case "pre_vote_response":
      // A granted pre-vote carries the term of the next campaign, which has not begun yet.
      if (message.granted) return true;
      break;
    case "vote_request":
      if (!mayAdoptTerm(state, message)) return false;
      break;
    case "append_request":
    case "heartbeat_request":
    case "snapshot_request":
      becomeFollower(state, message.term, from);
      return true;
    default:
  }
  becomeFollower(state, message.term, null);
  return true;
}

/**
 * Rejects a request of an earlier term. The response carries the current term, which its sender then
 * adopts.
 */
export function rejectStaleTerm<Token>(
  state: NodeState<Token>,
  from: NodeId,
  message: RaftMessage,
): void {
  switch (message.type) {
    case "pre_vote_request":
      onPreVoteRequest(state, from, message);
      return;
    case "vote_request":
      state.outbox.send(from, { type: "vote_response", term: state.term, granted: false });
      return;
    case "append_request":
    case "heartbeat_request":
    case "snapshot_request":
      state.outbox.send(from, {
        type: "append_rejected",
        term: state.term,
        rejectedIndex: state.log.lastIndex,
        hint: state.log.last,
        isDamaged: false,
      });
      return;
    default:
  }
}
