// The ids of leases as arguments.

/**
 * Returns the store's id for one that etcdctl has printed, in 16 hexadecimal digits. Returns any other
 * text unchanged: our ids are decimal, and never begin with 0.
 */
export async function leaseIdIn(text: string): Promise<string> {
  if (!/^[\da-f]{16}$/.test(text) || /^[1-9]\d*$/.test(text)) return text;
  // The module would slow down the start of every command.
  const { leaseIdOf } = await import("@raftkv/core/kv");
  const id = BigInt.asIntN(64, BigInt(`0x${text}`));
  return `${leaseIdOf(Number.isSafeInteger(Number(id)) ? Number(id) : id)}`;
}
