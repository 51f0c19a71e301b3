// The requests that locks and elections send.

import type { Timers } from "../time/timers.ts";
import type { Kv } from "../kv.ts";
import type { RequestOptions } from "../request_options.ts";
import { when, whenCount } from "../txn/compare.ts";
import { put, remove } from "../txn/txn_operation.ts";
import type { Value } from "../txn/value.ts";
import { ClaimWatches } from "./claim_watches.ts";
import type { Leases } from "./leases.ts";
import type { LeasesToRevokeOnClose } from "./leases_to_revoke.ts";
import type { EntriesAtRevision } from "../watch/watcher.ts";
import type { ClientParts } from "../parts.ts";

/** What the locks and elections of one client share, and their requests on a queue. */
export class ClaimStore {
  readonly timers: Timers;
  /** Returns random numbers in [0, 1). */
  readonly random: () => number;
  readonly places: LeasesToRevokeOnClose;
  readonly watches: ClaimWatches;
  readonly kv: Pick<Kv, "put" | "txn" | "watch">;
  readonly leases: Leases;
  readonly watching: ClientParts["watching"];

  constructor(kv: ClaimStore["kv"], { leases, places, watching, hasSockets }: ClientParts) {
    this.timers = watching.timers;
    this.random = watching.random;
    this.places = places;
    this.watches = new ClaimWatches({ watch: (options) => kv.watch(options), hasSockets });
    this.kv = kv;
    this.leases = leases;
    this.watching = watching;
  }

  /** Puts a key if no key has the prefix, and returns its create revision; otherwise null. */
  async putFirst(
    prefix: string,
    { key, value, lease }: { readonly key: string; readonly value: Value; readonly lease: string },
    options: RequestOptions,
  ): Promise<number | null> {
    const isEmpty = whenCount({ prefix }).is("=", 0);
    const txn = await this.kv.txn().if(isEmpty).then(put(key, value, { lease })).commit(options);
    return txn.succeeded ? txn.revision : null;
  }

  /** Deletes a key only if its create revision is `token`. Returns whether it deleted the key. */
  async removePlace(
    { key, token }: { readonly key: string; readonly token: number },
    options: RequestOptions,
  ): Promise<boolean> {
    const isSame = when(key).createRevision("=", token);
    return (await this.kv.txn().if(isSame).then(remove(key)).commit(options)).succeeded;
  }

  entries(prefix: string, options: RequestOptions): Promise<EntriesAtRevision> {
    return this.watching.list({ prefix }, options);
  }
}
