// The keys that the simulated clients in this folder use. A few "hot" keys cause contention, and
// more "cold" keys are written less often. Accounts, counters, locks, leased keys and Deno KV have
// prefixes of their own, so that each check can rely on how its keys are used. `etcd.ts` also
// writes below the last two.

import type { Random } from "@raftkv/core";
import { type Key, keyAfter, type KeyRange, prefixEnd } from "@raftkv/core/kv";

/** Returns a key, or the bound of a range, from its ASCII text. */
export function keyOf(text: string): Key {
  return text as Key;
}

/** Returns the range that contains only `key`. */
export function singleKeyRange(key: Key): KeyRange {
  return { start: key, end: keyAfter(key) };
}

/** Returns the range of the keys that begin with `prefix`. */
export function under(prefix: string): KeyRange {
  const start = keyOf(prefix);
  return { start, end: prefixEnd(start) };
}

/** The range that contains all keys. */
export const ALL_KEYS_RANGE: KeyRange = { start: keyOf(""), end: null };

/**
 * The range of the keys that act as bank accounts. Clients transfer amounts between them, so their
 * sum must stay 0.
 */
export const ACCOUNTS_RANGE: KeyRange = under("bank/");

/** Returns a general-purpose key: one of 3 hot keys, or less often one of 30 cold keys. */
export function randomHotOrColdKey(random: Random): Key {
  const isHot = random() < 0.6;
  return keyOf(isHot ? `hot/${Math.floor(random() * 3)}` : `cold/${Math.floor(random() * 30)}`);
}

/** Returns a key that clients write with a lease or a time to live. */
export function randomLeasedKey(random: Random): Key {
  return keyOf(`leased/${Math.floor(random() * 5)}`);
}

/** Returns a key for the atomic writes of Deno KV. */
export function randomDenoKey(random: Random): Key {
  return keyOf(`deno/key/${Math.floor(random() * 8)}`);
}

/** Returns the key of a counter. */
export function randomCounterKey(random: Random): Key {
  return keyOf(`count/${Math.floor(random() * 2)}`);
}

/** Returns the key of an account. */
export function randomAccountKey(random: Random): Key {
  return keyOf(`bank/${Math.floor(random() * 4)}`);
}

/** Returns the key of a lock. */
export function randomLockKey(random: Random): Key {
  return keyOf(`lock/${Math.floor(random() * 2)}`);
}

/** Returns the key that the holder of a lock writes. */
export function keyGuardedByLock(lock: Key): Key {
  return keyOf(`guarded/${lock}`);
}

/** Returns the range of one of the prefixes, or at times the range of all keys. */
export function randomPrefixRange(random: Random): KeyRange {
  const dice = random();
  if (dice < 0.3) return under("hot/");
  if (dice < 0.5) return under("cold/");
  if (dice < 0.7) return ACCOUNTS_RANGE;
  if (dice < 0.8) return under("deno/");
  if (dice < 0.9) return under("leased/");
  return ALL_KEYS_RANGE;
}
