// etcd's ids of leases, which have 64 bits and a sign. The store's ids are positive safe integers. A lease
// with any other id of etcd has that as its alias, and an id of the store that follows from it.

/** An integer of 64 bits. It is a number whenever that is a safe integer. */
export type Int64 = number | bigint;

/** The smallest id that {@linkcode leaseIdOf} derives from an alias. */
export const ALIASED_ID_MIN: number = 2 ** 52;

/** Returns the alias for an id of etcd, or undefined if the store can use the id itself. */
export function leaseAliasOf(etcdId: Int64): bigint | undefined {
  return typeof etcdId === "number" && etcdId >= 0 ? undefined : BigInt(etcdId);
}

/**
 * Returns the store's id for an id of etcd. Two aliases have the same one with a probability of 1 in
 * 2^52: the later grant then fails, as if its id were in use.
 */
export function leaseIdOf(etcdId: Int64): number {
  const alias = leaseAliasOf(etcdId);
  if (alias === undefined) return etcdId as number;
  // Multiplicative hashing (Knuth), which spreads consecutive ids best.
  return ALIASED_ID_MIN + Number(BigInt.asUintN(64, alias * 0x9e37_79b9_7f4a_7c15n) >> 12n);
}

/** Returns etcd's id of a lease, or 0 for none. */
export function etcdLeaseIdOf(id: number | undefined, alias: bigint | undefined): Int64 {
  return alias === undefined ? id ?? 0 : toInt64(alias);
}

/** Returns an integer as a number, if that is safe. */
export function toInt64(integer: bigint): Int64 {
  const number = Number(integer);
  return Number.isSafeInteger(number) ? number : integer;
}
