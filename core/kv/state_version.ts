/**
 * The versions of the state. A version says which commands the log may hold, what they mean, and how
 * snapshots are written. It never decreases.
 *
 * @module
 */

/** The versions of the state, each named by what it adds. */
export const STATE_VERSIONS: {
  /** Keys, transactions, sessions and leases. */
  readonly first: number;
  /** Tokens, the audit and Deno KV. The first use of any of them begins it. */
  readonly extended: number;
  /** Deadlines, the time of a quorum, and real sizes. The command `set_version` begins it. */
  readonly deadlines: number;
  /** etcd's transactions, leases and compaction. The command `set_version` begins it. */
  readonly etcd: number;
  /** The newest one that this release reads. */
  readonly latest: number;
} = { first: 1, extended: 2, deadlines: 3, etcd: 4, latest: 4 };
