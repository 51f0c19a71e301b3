// Maps etcd's lease ids, which are signed 64-bit integers, to the store's, which are positive safe
// integers. If an etcd id does not fit, the lease keeps it as its alias, and the store's id is a
// hash of it.

/** A signed 64-bit integer: a `number` if it is a safe integer, and otherwise a `bigint`. */
export type Int64 = number | bigint;

/**
 * The smallest lease id that {@linkcode leaseIdOf} can derive by hashing an etcd id that the store
 * cannot use directly.
 */
export const HASHED_LEASE_ID_MIN: number = 2 ** 52;

/**
 * Returns an etcd lease id as a bigint alias if it is negative or not a safe integer. Returns
 * undefined if the store can use the id directly.
 */
export function leaseAliasOf(etcdId: Int64): bigint | undefined {
  return typeof etcdId === "number" && etcdId >= 0 ? undefined : BigInt(etcdId);
}

/**
 * Returns the store's lease id for an etcd lease id: the id itself if possible, and otherwise a
 * hash of it. Two hashes collide with a probability of 1 in 2^52. The later grant then fails, as if
 * its id were in use.
 */
export function leaseIdOf(etcdId: Int64): number {
  const alias = leaseAliasOf(etcdId);
  if (alias === undefined) return etcdId as number;
  // Multiplicative hashing (Knuth), which spreads consecutive ids best.
  return HASHED_LEASE_ID_MIN + Number(BigInt.asUintN(64, alias * 0x9e37_79b9_7f4a_7c15n) >> 12n);
}

/**
 * Returns the id by which etcd clients know a lease: its alias if it has one, otherwise the store's
 * id, and 0 for no lease.
 */
export function etcdLeaseIdOf(id: number | undefined, alias: bigint | undefined): Int64 {
  return alias === undefined ? id ?? 0 : toNumberIfSafe(alias);
}

/** Converts a bigint to a number if it is a safe integer, and otherwise returns it unchanged. */
export function toNumberIfSafe(integer: bigint): Int64 {
  const number = Number(integer);
  return Number.isSafeInteger(number) ? number : integer;
}
