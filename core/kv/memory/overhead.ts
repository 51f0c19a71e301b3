// The memory that V8 takes for each item of the state, besides the item's own bytes.
// `tests/core/kv/memory_test.ts` compares these figures with the heap.

/**
 * Bytes for each item, on a 64-bit machine. Those of sessions and replies decide evictions, so only a new
 * version of the state may change them.
 */
export const OVERHEAD_BYTES = {
  /** The header and padding of a string, and a reference to it. */
  string: 32,
  /** A key in a tree: its string, its slot, and the unused part of its node. */
  treeKey: 56,
  /** The list of a key's old versions. */
  versionList: 160,
  /** One version in that list. */
  version: 48,
  /** A revision in the change log. */
  revision: 8,
  lease: 88,
  /** The count of the keys of a lease that a client has granted. */
  leaseCount: 48,
  author: 144,
  /** A role or token. */
  authItem: 288,
  session: 1_536,
  /** A reply in a session. */
  reply: 64,
  /** An idempotency key, beyond its reply. */
  idempotencyKey: 128,
  /** The buffer of a large reply. */
  buffer: 192,
} as const;
