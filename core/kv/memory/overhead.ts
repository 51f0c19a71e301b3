// The memory that V8 takes for each item of the state, besides the item's own bytes.
// `tests/core/kv/memory_test.ts` compares these figures with the heap.

/**
 * The heap overhead in bytes of each kind of item, on a 64-bit machine. The figures for sessions
 * and replies decide which ones are evicted, so changing them needs a new version of the state.
 */
export const HEAP_OVERHEAD_BYTES_BY_ITEM = {
  /** The header and padding of a string, and a reference to it. */
  string: 32,
  /** A key in a tree: its string, its slot, and the unused part of its node. */
  treeKey: 56,
  /** The list of a key's old versions. */
  versionList: 160,
  /** One entry in the list of a key's old versions. */
  version: 48,
  /** A revision in the change log. */
  revision: 8,
  /** A lease. This figure and the next two are generous: see `LeaseTable.heapBytes`. */
  lease: 224,
  /** The counters of attached keys that are kept for each lease that a client was granted. */
  leaseCount: 48,
  /** A key that is attached to a lease. */
  leaseKey: 128,
  /** The author of a key. This figure is generous too: see `AuthorTable.heapBytes`. */
  author: 200,
  /** A role or token. */
  authItem: 288,
  session: 1_536,
  /** A cached reply, in a session or under an idempotency key. */
  reply: 64,
  /** An idempotency key, not counting its cached reply. */
  idempotencyKey: 128,
  /** The extra cost of a cached reply that is large enough to be stored in its own buffer. */
  buffer: 192,
} as const;
