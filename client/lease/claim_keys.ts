// The keys of locks and elections.

/** The key prefix under which clients queue for locks. */
export const LOCKS_PREFIX = "raftkv/locks/";

/** The key prefix under which clients queue for elections. */
export const ELECTIONS_PREFIX = "raftkv/elections/";

/**
 * Whether a key belongs to the holder of a lock or leadership, or to a client that waits for one.
 * It recognizes the keys of this client and of etcd's clients.
 */
export function isClaimKey(key: string, lease: string | null | undefined): boolean {
  if (key.startsWith(LOCKS_PREFIX) || key.startsWith(ELECTIONS_PREFIX)) return true;
  if (typeof lease !== "string") return false;
  // etcd's clients end such a key with the id of its lease in hex. If that id is too large for a
  // JavaScript number, the native API shows a substitute id from 2^52 upwards.
  const name = key.slice(key.lastIndexOf("/") + 1);
  return name === Number(lease).toString(16) ||
    (Number(lease) >= 2 ** 52 && /^[\da-f]{13,16}$/.test(name));
}
