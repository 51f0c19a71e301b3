// The messages by which members compare the contents of their stores.

import type { LogIndex, Term } from "./ids.ts";

/** A message of a comparison. */
export type ComparisonMessage =
  /** A member asks the leader for a round. */
  | { readonly type: "comparison_request" }
  /** The leader begins a round. */
  | { readonly type: "comparison_start"; readonly round: ComparisonRound }
  /** A member tells all others its hash. */
  | { readonly type: "comparison_hash" } & ContentHash;

/** One comparison of all members. An idle cluster has many at the same index. */
export interface ComparisonRound {
  /** The term of the leader that began it. */
  readonly term: Term;
  /** Orders the rounds of a term. */
  readonly number: number;
  /** The entry after which each member hashes its contents. */
  readonly index: LogIndex;
}

/** The result of one member in a round. */
export interface ContentHash {
  /** The round. */
  readonly round: ComparisonRound;
  /** The hash of its contents. */
  readonly hash: string;
  /** The time for which it has worked on the hash. */
  readonly workMs: number;
}
