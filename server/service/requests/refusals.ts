// API errors for requests that the leader refuses, and for reads of a node without state.

import { ApiError } from "@raftkv/core/api";
import { unreachable } from "@raftkv/core";
import type { MembershipRefusal, TransferRefusal } from "@raftkv/core/raft";

/** Returns the API error for a change of members that the leader refused. */
export function membershipFailureOf(reason: MembershipRefusal): ApiError {
  return new ApiError(reason === "unknown_member" ? "member_not_found" : reason);
}

/** Returns the API error for a leadership transfer that was refused or failed. */
export function transferFailureOf(reason: TransferRefusal, target: string | null): ApiError {
  if (reason === "not_taken_over" && target !== null) {
    return new ApiError(reason, `${target} did not take over in time: it may be slow or frozen.`);
  }
  switch (reason) {
    case "unknown_member":
      return new ApiError("member_not_found");
    case "not_a_voter":
    case "no_heir":
    case "not_taken_over":
      return new ApiError(reason);
    default:
      return unreachable(reason);
  }
}

/** Returns the error of a read on a node that lost its state to corruption. */
export function stateLostFailure(): ApiError {
  const reason =
    "The node lost its state to corruption, and is waiting for a snapshot: try another node.";
  return new ApiError("no_leader", reason);
}

/**
 * Returns the error of a read on a node that has not caught up since its start: it is new, or is
 * still behind the state that it had before the restart.
 */
export function catchingUpFailure(): ApiError {
  return new ApiError("no_leader", "The node has not caught up since its start: try another node.");
}

/**
 * The maximum estimated size of the member list: an eighth of what a snapshot's header can hold.
 * The rest is a margin for changes that this node has not seen.
 */
const MEMBER_LIST_BYTES_MAX = 131_072;
/** An upper bound on the encoded size of a member, without its URL. */
const MEMBER_OVERHEAD_BYTES = 256;

/**
 * Refuses to add members if the member list might then not fit in the header of a snapshot.
 *
 * @throws {ApiError} `invalid_body`
 */
export function checkMembersFitInSnapshot(
  members: readonly { readonly url: string }[],
  added: readonly { readonly url: string }[],
): void {
  const bytes = [...members, ...added].reduce(
    (sum, { url }) => sum + MEMBER_OVERHEAD_BYTES + url.length,
    0,
  );
  if (added.length === 0 || bytes <= MEMBER_LIST_BYTES_MAX) return;
  throw new ApiError("invalid_body", "The list of members would be too long: remove some first.");
}
