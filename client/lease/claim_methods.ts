// The locks and elections of a client or a namespace, by their names.

import type { Client } from "../client.ts";
import { checkKey } from "../kv_error.ts";
import type { Value } from "../txn/value.ts";
import { watchWithReconnects } from "../watch/watcher.ts";
import { Claim, CLAIM_OPTIONS, type LockOptions } from "./claim.ts";
import { ELECTIONS_PREFIX, LOCKS_PREFIX } from "./claim_keys.ts";
import type { ClaimStore } from "./claim_store.ts";
import { claim, earliestCreatedEntry, tryClaim } from "./mutex.ts";
import { leaderChangesOf, leaderFromEntry } from "./observe.ts";
import { checkOptionNames, checkString, type OptionNames } from "../option_names.ts";
import { type ElectOptions, READ_OPTIONS } from "../options.ts";

/** The methods that {@linkcode claimMethods} creates. */
export type ClaimMethods = Pick<
  Client,
  "lock" | "tryLock" | "withLock" | "elect" | "elected" | "observe"
>;

const LOCK_OPTIONS: OptionNames<LockOptions> = { holder: true, ...CLAIM_OPTIONS };
const ELECT_OPTIONS: OptionNames<ElectOptions> = { value: true, ...CLAIM_OPTIONS };
const OBSERVE_OPTIONS: OptionNames<Parameters<Client["observe"]>[1]> = { signal: true };

/**
 * Creates the lock and election methods. They prepend `namePrefix`, which is that of a namespace or
 * empty, to every name.
 */
export function claimMethods(claims: ClaimStore, namePrefix: string): ClaimMethods {
  /**
   * Returns the key prefix of a lock's or election's queue. The name is URL-encoded, so that no
   * queue contains the keys of another.
   */
  const queueOf = (kind: string, name: string) => {
    checkKey(kind + checkString("name", name));
    return `${kind}${encodeURIComponent(namePrefix + name)}/`;
  };
  return {
    async lock(name, options = {}) {
      const request = lockRequestOf(name, options);
      return new Claim(await claim(claims, queueOf(LOCKS_PREFIX, name), request));
    },

    async tryLock(name, options = {}) {
      const request = lockRequestOf(name, options);
      const hold = await tryClaim(claims, queueOf(LOCKS_PREFIX, name), request);
      return hold === null ? null : new Claim(hold);
    },

    async withLock(name, work, options = {}) {
      const request = { ...lockRequestOf(name, options), isBusy: true };
      const hold = await claim(claims, queueOf(LOCKS_PREFIX, name), request);
      return await hold.releaseAfter(() => work(new Claim(hold)));
    },

    async elect(name, options = {}) {
      checkOptionNames(options, ELECT_OPTIONS);
      const { value = null, ...limits } = options;
      const request = { what: `leadership of ${name}`, value: value as Value, options: limits };
      return new Claim(await claim(claims, queueOf(ELECTIONS_PREFIX, name), request));
    },

    async elected(name, options = {}) {
      checkOptionNames(options, READ_OPTIONS);
      const { entries } = await claims.entries(queueOf(ELECTIONS_PREFIX, name), options);
      return leaderFromEntry(earliestCreatedEntry(entries));
    },

    observe(name, options = {}) {
      checkOptionNames(options, OBSERVE_OPTIONS);
      const { signal } = options;
      const prefix = queueOf(ELECTIONS_PREFIX, name);
      const queue = { ...signal && { signal }, prefix, initial: true, bookmarks: true };
      const context = { ...claims.watching, marksRevisions: true };
      return leaderChangesOf(watchWithReconnects(context, queue));
    },
  };
}

function lockRequestOf(name: string, options: LockOptions): Parameters<typeof claim>[2] {
  checkOptionNames(options, LOCK_OPTIONS);
  const { holder: value = null, ...limits } = options;
  return { what: `lock ${name}`, value, options: limits };
}
