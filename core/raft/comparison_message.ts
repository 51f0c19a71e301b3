// The messages by which members compare the contents of their stores.

import type { LogIndex, Term } from "./ids.ts";

/** A message with which the members compare the hashes of their stores. */
export type ComparisonMessage =
  /** A member asks the leader for a round. */
  | { readonly type: "comparison_request" }
  /** The leader begins a round. */
  | { readonly type: "comparison_start"; readonly round: ComparisonRound }
  /** A member tells all others its hash. */
  | { readonly type: "comparison_hash" } & ContentHash;

/**
 * Identifies one comparison of all members' contents. In an idle cluster, many rounds have the same
 * index.
 */
export interface ComparisonRound {
  /** The term of the leader that began it. */
  readonly term: Term;
  /** The sequence number of the round within its term. */
  readonly number: number;
  /** The entry after which each member hashes its contents. */
  readonly index: LogIndex;
}

/** The result of one member in a round. */
export interface ContentHash {
  /** The round. */
  readonly round: ComparisonRound;
  /** The hash of the member's contents at the round's index. */
  readonly hash: string;
  /** The milliseconds that the member spent computing the hash. */
  readonly workMs: number;
}
