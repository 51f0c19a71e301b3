// The keys of locks and elections.

/** The prefix of the queues of locks. */
export const LOCKS = "raftkv/locks/";

/** The prefix of the queues of elections. */
export const ELECTIONS = "raftkv/elections/";

/** Whether a key is a place in the queue of a lock or an election, of this client or of etcd's. */
export function isClaimKey(key: string, lease: string | null | undefined): boolean {
  if (key.startsWith(LOCKS) || key.startsWith(ELECTIONS)) return true;
  if (typeof lease !== "string") return false;
  // etcd's clients end such a key with the id of its lease in hex. An id too large for a number has
  // another one in this API, from 2^52 on.
  const name = key.slice(key.lastIndexOf("/") + 1);
  return name === Number(lease).toString(16) ||
    (Number(lease) >= 2 ** 52 && /^[\da-f]{13,16}$/.test(name));
}
