// The ids of leases as arguments.

/**
 * Converts a lease id in etcdctl's form, 16 hexadecimal digits, into the store's id. Returns any
 * other text unchanged, and also 16 digits that could be an id of the store: those are decimal, and
 * never begin with 0.
 */
export async function convertEtcdctlLeaseId(text: string): Promise<string> {
  if (!/^[\da-f]{16}$/.test(text) || /^[1-9]\d*$/.test(text)) return text;
  // Imported here, because the module would slow down the start of `put` and `lease`.
  const { leaseIdOf } = await import("@raftkv/core/kv");
  const id = BigInt.asIntN(64, BigInt(`0x${text}`));
  return `${leaseIdOf(Number.isSafeInteger(Number(id)) ? Number(id) : id)}`;
}
