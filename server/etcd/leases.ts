// etcd's service Lease. Its leases are the store's, and a renewal is a command in the log.

import { ApiError } from "@raftkv/core/api";
import {
  ETCD_LIMITS,
  etcdLeaseIdOf,
  KEY_FIRST,
  leaseAliasOf,
  type LeaseGranted,
  leaseIdOf,
  type Steps,
} from "@raftkv/core/kv";
import { ETCD_ERRORS } from "./protocol/status.ts";
import type {
  Int64,
  LeaseGrantRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseStatus,
} from "./protocol/messages.ts";
import type { Call, EtcdService } from "./protocol/service.ts";
import type { EtcdStore } from "./store.ts";
import { drawId } from "@raftkv/core";

/** etcd's shortest time to live with its default timing. */
const TTL_SECONDS_MIN = 2;

/** The maximum number of renewals in progress on one keep-alive stream. */
const STREAM_RENEWALS_IN_FLIGHT_MAX = 256;

const LEASES_PER_PAGE = 1_024;

type LeaseMethodName = `lease${"Grant" | "Revoke" | "KeepAlive" | "TimeToLive" | "Leases"}`;

/** Returns the methods of the service Lease. */
export function leaseMethods(store: EtcdStore): Pick<EtcdService, LeaseMethodName> {
  return {
    leaseGrant: (request, call) => grant(store, request, call),

    async leaseRevoke({ id }, call) {
      const { revision } = await store.propose(call, {
        kind: "lease_revoke",
        lease: leaseIdOf(id),
      });
      return { header: store.header(revision) };
    },

    leaseKeepAlive: (requests, call) =>
      mapConcurrentlyKeepingOrder(requests, ({ id }) => renewLease(store, id, call)),

    leaseTimeToLive({ id, keys }, call) {
      const lease = leaseIdOf(id);
      const needs = { kind: "lease", mode: "read", lease } as const;
      return store.read(call, { needs }, () => {
        const header = store.header();
        const found = store.machine.leaseTerm(lease);
        if (found === null) return { header, id, ttl: -1 };
        // The store's clock advances only when an entry is applied, so subtract the time since the
        // last one.
        const ttl = Math.floor(Math.max(0, found.leftMs - store.service.monitor.idleMs) / 1_000);
        return {
          header,
          id,
          ttl,
          grantedTtl: ttlSecondsRoundedUp(found.ttlMs),
          keys: keys ? store.machine.leaseKeys(lease) : [],
        };
      });
    },

    leaseLeases: (_, call) =>
      store.read(call, { needs: READ_ALL_PERMISSION }, () => store.run(call, listLeases(store))),
  };
}

/**
 * Grants a lease. If the request has no id, it picks a large random one, so that it does not
 * collide with ids that clients choose.
 */
export async function grant(
  store: EtcdStore,
  request: LeaseGrantRequest,
  call: Call,
): Promise<{ readonly id: Int64 } & LeaseKeepAliveResponse> {
  const ttl = Math.max(TTL_SECONDS_MIN, Number(request.ttl));
  if (ttl * 1_000 > ETCD_LIMITS.leaseTtlMsMax) throw ETCD_ERRORS.ttlTooLarge;
  const id = request.id || 2 ** 51 + drawId(store.random) % 2 ** 51;
  const alias = leaseAliasOf(id);
  const { revision } = await store.propose(call, {
    kind: "etcd_lease_grant",
    lease: leaseIdOf(id),
    ttlMs: ttl * 1_000,
    ...alias === undefined ? {} : { alias },
  });
  return { header: store.header(revision), id, ttl };
}

/**
 * Renews a lease. For one that has ended, the response has no TTL, which is not an error. Applying
 * a renewal twice does no harm, so one whose outcome is unknown after a leader change is proposed
 * again, and its stream goes on.
 */
async function renewLease(
  store: EtcdStore,
  id: Int64,
  call: Call,
): Promise<LeaseKeepAliveResponse> {
  const command = { kind: "lease_keep_alive", lease: leaseIdOf(id) } as const;
  for (let attempt = 1;; attempt++) {
    try {
      // A renewal changes no key, so a follower that lags need not let its client wait.
      const { ttlMs } = await store.proposeAtLeader(call, command) as LeaseGranted;
      return { header: store.header(), id, ttl: ttlSecondsRoundedUp(ttlMs) };
    } catch (thrown) {
      const code = thrown instanceof ApiError ? thrown.code : null;
      if (code === "lease_not_found") return { header: store.header(), id };
      if (code !== "leadership_lost" || attempt === RENEWAL_ATTEMPTS_MAX) throw thrown;
      call.signal.throwIfAborted();
    }
  }
}

const RENEWAL_ATTEMPTS_MAX = 3;

/**
 * Lists the leases page by page. The result has all that exist during the whole listing, and
 * perhaps some that begin or end meanwhile.
 */
function* listLeases(store: EtcdStore): Steps<LeaseLeasesResponse> {
  const { machine } = store;
  const leases: LeaseStatus[] = [];
  for (let after = 0;;) {
    const ids = machine.leaseIds(after, LEASES_PER_PAGE);
    if (ids.length === 0) return { header: store.header(), leases };
    leases.push(...ids.map((id) => ({ id: etcdLeaseIdOf(id, machine.leaseAlias(id)) })));
    after = ids.at(-1)!;
    yield ids.length;
  }
}

/** Starts the work for each request as it arrives, and yields the results in the order of the requests. */
async function* mapConcurrentlyKeepingOrder<Request, Response>(
  requests: AsyncIterable<Request>,
  respond: (request: Request) => Promise<Response>,
): AsyncGenerator<Response> {
  const iterator = requests[Symbol.asyncIterator]();
  const pending: Promise<{ readonly response: Response }>[] = [];
  let next: Promise<IteratorResult<Request>> | null = withoutUnhandledRejection(iterator.next());
  while (next !== null || pending.length > 0) {
    const mayRead: boolean = next !== null && pending.length < STREAM_RENEWALS_IN_FLIGHT_MAX;
    const first = await Promise.race([...pending.slice(0, 1), ...mayRead ? [next!] : []]);
    if ("response" in first) {
      void pending.shift();
      yield first.response;
    } else if (first.done === true) next = null;
    else {
      pending.push(
        withoutUnhandledRejection(respond(first.value).then((response) => ({ response }))),
      );
      next = withoutUnhandledRejection(iterator.next());
    }
  }
}

/**
 * Suppresses the unhandled rejection of a promise that may fail before it is awaited, or after the
 * stream has ended.
 */
function withoutUnhandledRejection<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}

/** Rounds up, since a time to live of 0 tells a client that its lease has ended. */
function ttlSecondsRoundedUp(ttlMs: number): number {
  return Math.ceil(ttlMs / 1_000);
}

/**
 * The permission to list leases: read access to all keys. The ids of all leases would let a caller
 * find those that it may revoke or attach keys to.
 */
const READ_ALL_PERMISSION = {
  kind: "range",
  mode: "read",
  range: { start: KEY_FIRST, end: null },
} as const;
