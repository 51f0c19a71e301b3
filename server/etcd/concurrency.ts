// etcd's services Lock and Election. Each contender writes the key NAME/LEASE, and the oldest key wins, as
// in the package `concurrency` of etcd's Go client. Users of both therefore exclude each other.

import { ApiError } from "@raftkv/core/api";
import { bytesEqual } from "@raftkv/core/bytes";
import {
  type EtcdCompare,
  type EtcdPut,
  type EtcdRange,
  type Key,
  keyAfter,
  keyFromBytes,
  type KeyRange,
  keyToBytes,
  type KvRecord,
  prefixEnd,
  readEtcdRange,
  STORED_KEY_BYTES_MAX,
  type TxnResponse,
} from "@raftkv/core/kv";
import { ETCD_ERRORS } from "./protocol/status.ts";
import { commitOperation, commitTxn } from "./kv.ts";
import { grant } from "./leases.ts";
import {
  type CampaignRequest,
  type Event,
  EventType,
  type Int64,
  type LeaderResponse,
  type ProclaimRequest,
} from "./protocol/messages.ts";
import type { Call, EtcdService } from "./protocol/service.ts";
import { keyRangeOf, toPutOperation } from "./requests.ts";
import { keyValueOf } from "./responses.ts";
import type { EtcdStore } from "./store.ts";
import { createEtcdWatchFormat } from "./watcher.ts";
import { MultiWatchSession } from "../service/watches/range_watch.ts";

/** The time to live of the lease that a contender without one gets. */
const DEFAULT_LEASE_TTL_SECONDS = 60;

type LockOrElectionMethodName =
  | "lock"
  | "unlock"
  | "campaign"
  | "proclaim"
  | "leader"
  | "observe"
  | "resign";

/** Returns the methods of the services Lock and Election. */
export function concurrencyMethods(store: EtcdStore): Pick<EtcdService, LockOrElectionMethodName> {
  const wins = new RecentWinners();
  return {
    async lock({ name, lease }, call) {
      const won = await new ContenderQueue(store, name, call).join(
        { lease, value: EMPTY_BYTES },
        wins,
      );
      if (won === null) throw ETCD_ERRORS.sessionExpired;
      return { header: store.header(won.revision), key: won.key };
    },

    async unlock({ key }, call) {
      const { revision } = await commitOperation(
        store,
        deletionOf(singleKeyRange(key)),
        call,
      );
      return { header: store.header(revision) };
    },

    async campaign({ name, lease, value }, call) {
      const won = await new ContenderQueue(store, name, call).join({ lease, value }, wins);
      if (won === null) throw ETCD_ERRORS.notElected;
      const leader = { name, key: won.key, rev: won.createRevision, lease: won.lease };
      return { header: store.header(won.joinRevision), leader };
    },

    async proclaim({ leader, value }, call) {
      if (leader === undefined) throw ETCD_ERRORS.leaderMissing;
      const operations = [contenderPut(leader.key, { value, lease: leader.lease })];
      const txn = { compares: [stillLeaderTxnCondition(leader)], operations, otherwise: [] };
      const { succeeded, revision } = await commitTxn(store, txn, call).catch(
        rethrowMappingLeaseNotFound,
      );
      if (!succeeded) throw ETCD_ERRORS.notElected;
      return { header: store.header(revision) };
    },

    async leader({ name }, call) {
      const { record, revision } = await new ContenderQueue(store, name, call).first();
      if (record === undefined) throw ETCD_ERRORS.nobodyElected;
      return { header: store.header(revision), kv: keyValueOf(record) };
    },

    observe: ({ name }, call) => new ContenderQueue(store, name, call).observe(),

    async resign({ leader }, call) {
      if (leader === undefined) throw ETCD_ERRORS.leaderMissing;
      const operations = [deletionOf(singleKeyRange(leader.key))];
      const txn = { compares: [stillLeaderTxnCondition(leader)], operations, otherwise: [] };
      return { header: store.header((await commitTxn(store, txn, call)).revision) };
    },
  };
}

/** A contender that has won a lock or an election, because its key is the oldest. */
interface Winner {
  readonly key: Key;
  readonly lease: Int64;
  readonly createRevision: number;
  /** The revision of the store when the contender joined the queue. */
  readonly joinRevision: number;
  /** The revision at which it was seen to be first. */
  readonly revision: number;
}

/**
 * A contender's key in the queue of a lock or election, right after a call has created it or taken
 * it over.
 */
interface QueuedContenderKey extends Pick<Winner, "createRevision" | "joinRevision"> {
  readonly modRevision: number;
  /**
   * Whether an earlier call may already have won with this key. If so, this call must not delete it
   * when it gives up.
   */
  readonly mayBeHeld: boolean;
}

/**
 * The keys with which calls on this node have recently won a lock or election, by their create
 * revision. No call that gives up deletes such a key any more. Only the latest are remembered: a
 * forgotten one just costs its holder a write if it asks again.
 */
class RecentWinners {
  readonly #revisions = new Set<number>();

  has(createRevision: number): boolean {
    return this.#revisions.has(createRevision);
  }

  add(createRevision: number): void {
    const revisions = this.#revisions.add(createRevision);
    if (revisions.size > RECENT_WINNERS_MAX) revisions.delete(revisions.values().next().value!);
  }
}

/** The queue of contenders for one lock or election, as one call sees it. */
class ContenderQueue {
  readonly #store: EtcdStore;
  readonly #call: Call;
  readonly #keys: KeyRange;
  #hasWaited = false;

  constructor(store: EtcdStore, name: Uint8Array, call: Call) {
    this.#store = store;
    this.#call = call;
    if (name.length > STORED_KEY_BYTES_MAX) throw ETCD_ERRORS.keyTooLong;
    const start = `${keyFromBytes(name)}/` as Key;
    this.#keys = { start, end: prefixEnd(start) };
  }

  /** Returns the oldest key, and the revision of the read. */
  first(): Promise<{ readonly record: KvRecord | undefined; readonly revision: number }> {
    return this.#read({});
  }

  /**
   * Joins the queue and waits to be first. Returns null if the lease has ended by then.
   *
   * Calls with one lease share a key, on whichever nodes they run. A call that gives up deletes the key
   * only if no call can have won with it before its own write, and none has written it since. A call
   * therefore wins only as the last writer of its key, or after another that did.
   */
  async join(
    contender: Omit<CampaignRequest, "name">,
    wins: RecentWinners,
  ): Promise<Winner | null> {
    const store = this.#store;
    const call = this.#call;
    // A denied call must leave no lease behind.
    const needs = READ_AND_WRITE_MODES.map((mode) =>
      ({ kind: "range", mode, range: this.#keys }) as const
    );
    if (contender.lease === 0) await store.read(call, { needs, serializable: true }, () => {});
    const lease = contender.lease ||
      (await grant(store, { id: 0, ttl: DEFAULT_LEASE_TTL_SECONDS }, call)).id;
    const bytes = keyToBytes(`${this.#keys.start}${lease.toString(16)}` as Key);
    const put = contenderPut(bytes, { lease, value: contender.value });
    const own = singleKeyRange(bytes);
    const place = await this.#enter(put, wins).catch(rethrowMappingLeaseNotFound);
    const { createRevision, modRevision, joinRevision } = place;
    try {
      await this.#awaitEarlier(createRevision);
      const { record, revision } = await this.#read(own);
      call.signal.throwIfAborted();
      if (record?.createRevision !== createRevision) return null;
      if (record.modRevision !== modRevision && !wins.has(createRevision)) {
        const again = toPutOperation({ ...TOUCH_ONLY_PUT, key: bytes });
        if (!(await this.#rewrite(again, createRevision)).succeeded) return null;
      }
      wins.add(createRevision);
      return { key: put.key, lease, createRevision, joinRevision, revision };
    } catch (thrown) {
      // Delete the key, which would otherwise block the queue for as long as its client renews the
      // lease.
      if (!place.mayBeHeld) await this.#leave(own, modRevision);
      throw thrown;
    }
  }

  /** Creates the key of a contender, or takes it over from an earlier call. */
  async #enter(put: EtcdPut, wins: RecentWinners): Promise<QueuedContenderKey> {
    const own = { start: put.key, end: keyAfter(put.key) };
    while (true) {
      const { revision: joinRevision, results: [found] } = await commitTxn(this.#store, {
        compares: [{ ...own, target: "create", relation: "=", operand: 0 }],
        operations: [put],
        otherwise: [{ ...OLDEST_KEY_READ_OPTIONS, ...own }],
      }, this.#call);
      const before = firstRecordOfRangeResult(found);
      const { createRevision = joinRevision, modRevision = joinRevision } = before ?? {};
      const place = { joinRevision, createRevision, modRevision, mayBeHeld: before !== undefined };
      if (before === undefined) return place;
      // As in etcd, a holder that asks again causes no write, and so no new revision.
      if (wins.has(createRevision) && bytesEqual(before.value, put.value)) return place;
      const { succeeded, revision, results } = await this.#rewrite(put, createRevision);
      if (!succeeded) continue;
      return {
        ...place,
        modRevision: revision,
        mayBeHeld: firstRecordOfRangeResult(results[1])?.key === put.key,
      };
    }
  }

  /** Writes a key again unless it was deleted, and reads the oldest key. */
  #rewrite(put: EtcdPut, createRevision: number) {
    const own = { start: put.key, end: keyAfter(put.key) };
    return commitTxn(this.#store, {
      compares: [{ ...own, target: "create", relation: "=", operand: createRevision }],
      operations: [put, { ...OLDEST_KEY_READ_OPTIONS, ...this.#keys }],
      otherwise: [],
    }, this.#call);
  }

  /**
   * Deletes a contender's key unless it was written after `modRevision`. It runs even if the call
   * has already ended, and ignores failures.
   */
  async #leave(own: KeyRange, modRevision: number): Promise<void> {
    const { caller, signal } = this.#call;
    await commitTxn(this.#store, {
      compares: [{ ...own, target: "mod", relation: "=", operand: modRevision }],
      operations: [deletionOf(own)],
      otherwise: [],
    }, { caller, signal, timeoutMs: null, requiresLeader: false }).catch(() => {});
  }

  /** Yields each leader, and each value that it proclaims. */
  async *observe(): AsyncGenerator<LeaderResponse> {
    const store = this.#store;
    while (true) {
      const { record, revision } = await this.first();
      if (record === undefined) {
        for await (const _ of this.#events(this.#keys, revision)) break;
        continue;
      }
      yield { header: store.header(revision), kv: keyValueOf(record) };
      const key = { start: record.key, end: keyAfter(record.key) };
      for await (const { type, kv } of this.#events(key, revision)) {
        if (type === EventType.DELETE) break;
        yield { header: store.header(Number(kv!.modRevision)), kv };
      }
    }
  }

  /**
   * Waits until no contender's key was created before `createRevision`. Once this node has applied
   * that revision it has all such keys, so its reads need no leader.
   */
  async #awaitEarlier(createRevision: number): Promise<void> {
    const filter = { modMin: 0, modMax: Infinity, createMin: 0, createMax: createRevision - 1 };
    while (true) {
      const serializable = this.#store.machine.revision >= createRevision;
      const { record, revision } = await this.#read({ sortOrder: "descend", filter }, serializable);
      if (record === undefined) return;
      const key = { start: record.key, end: keyAfter(record.key) };
      for await (const { type } of this.#events(key, revision)) {
        if (type === EventType.DELETE) break;
      }
    }
  }

  async #read(fields: Partial<EtcdRange>, serializable = false) {
    const range = { ...OLDEST_KEY_READ_OPTIONS, ...this.#keys, ...fields };
    const needs = { kind: "range", mode: "read", range } as const;
    const [store, call] = [this.#store, this.#call];
    while (true) {
      try {
        return await store.read(call, { needs, serializable }, async () => {
          const reader = store.view(call);
          using _ = call.view;
          const { records: [record] } = await store.run(call, readEtcdRange(reader, range));
          return { record, revision: reader.revision };
        });
      } catch (thrown) {
        // Once a call has begun to wait, it retries through a Raft election, however long that takes.
        const isLeaderless = thrown instanceof ApiError && NO_LEADER_CODES.includes(thrown.code);
        if (!this.#hasWaited || !isLeaderless) throw thrown;
        this.#call.signal.throwIfAborted();
        await new Promise<void>((resolve) =>
          this.#store.service.host.clock.setTimer(NO_LEADER_RETRY_MS, resolve)
        );
      }
    }
  }

  /** Yields the events after a revision. It ends if they are compacted, or the tokens no longer allow them. */
  async *#events(range: KeyRange, after: number): AsyncGenerator<Event> {
    const { signal, caller } = this.#call;
    const session = new MultiWatchSession(
      this.#store.service,
      caller,
      createEtcdWatchFormat(this.#store),
    );
    this.#hasWaited = true;
    const close = () => session.close();
    signal.addEventListener("abort", close);
    try {
      session.add({ id: 0, session, ...range, next: after + 1, ...ALL_EVENTS_WATCH_OPTIONS });
      while (!signal.aborted) {
        const notice = await session.next();
        if (notice.kind !== "events") break;
        yield* notice.messages.flat();
      }
      signal.throwIfAborted();
      if (session.isEnded) throw ETCD_ERRORS.stopped;
    } finally {
      signal.removeEventListener("abort", close);
      close();
    }
  }
}

function firstRecordOfRangeResult(
  result: TxnResponse["results"][number] | undefined,
): KvRecord | undefined {
  return result?.kind === "range" ? result.records[0] : undefined;
}

function rethrowMappingLeaseNotFound(thrown: unknown): never {
  const lacksLease = thrown instanceof ApiError && thrown.code === "lease_not_found";
  throw lacksLease ? ETCD_ERRORS.contenderLeaseNotFound : thrown;
}

function contenderPut(key: Uint8Array, fields: Omit<CampaignRequest, "name">): EtcdPut {
  return toPutOperation({ key, ...fields, prevKv: false, ignoreValue: false, ignoreLease: false });
}

function stillLeaderTxnCondition(
  { key, rev }: NonNullable<ProclaimRequest["leader"]>,
): EtcdCompare {
  return { ...singleKeyRange(key), target: "create", relation: "=", operand: rev };
}

function singleKeyRange(key: Uint8Array): KeyRange {
  return keyRangeOf({ key, rangeEnd: EMPTY_BYTES });
}

function deletionOf({ start, end }: KeyRange) {
  return { kind: "delete_range", start, end } as const;
}

/** The options of a range that reads only the oldest key, by create revision. */
const OLDEST_KEY_READ_OPTIONS = {
  kind: "range",
  revision: 0,
  limit: 1,
  sortTarget: "create",
  sortOrder: "ascend",
  keysOnly: false,
  countOnly: false,
  filter: null,
} as const;

const ALL_EVENTS_WATCH_OPTIONS = {
  kinds: ["put", "delete"],
  previous: "none",
  isCurrent: false,
} as const;
const READ_AND_WRITE_MODES = ["read", "write"] as const;
const EMPTY_BYTES = new Uint8Array(0);
const NO_LEADER_CODES: readonly ApiError["code"][] = ["no_leader", "leadership_lost", "timeout"];
const NO_LEADER_RETRY_MS = 100;
const RECENT_WINNERS_MAX = 4_096;

/** The fields of a put that changes only the revision of a key. */
const TOUCH_ONLY_PUT = {
  value: EMPTY_BYTES,
  lease: 0,
  prevKv: false,
  ignoreValue: true,
  ignoreLease: true,
};
