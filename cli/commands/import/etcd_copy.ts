// Copies the keys of etcd: first those without a lease, then each lease with its keys.

import { batchesOf, batchesOfStream, type BatchLimits } from "@raftkv/client/bulk";
import type { EtcdPair } from "@raftkv/server/etcd-client";
import { CommandFailure, hasUnknownOutcome } from "../../failures.ts";
import { whyEtcdApiWouldReject } from "./etcd_only_pairs.ts";
import { isCausedByPair } from "./failure.ts";
import type { ImportCounts } from "./stop_report.ts";
import { etcdPairBytes, type EtcdSource } from "../../etcd/source.ts";
import { commandFailureOf, describeKey, type EtcdTarget } from "../../etcd/target.ts";

/** The limits of a transaction. */
const TXN_BATCH_LIMITS: BatchLimits<EtcdPair> = {
  itemsMax: 128,
  sizeMax: 1_048_576,
  // A long key is a batch of its own, so that its failure names it.
  sizeOf: (pair) => pair.key.length > 2_048 ? Infinity : etcdPairBytes(pair),
};
const LEASES_AT_ONCE = 16;

/** Copies the keys and leases of a running etcd into the cluster, and counts them. */
export class EtcdCopier implements ImportCounts {
  /**
   * The number of keys without a lease that are stored or skipped. Another attempt also copies
   * those keys first, so this is the value for `--skip`.
   */
  done = 0;
  /** The value for `--skip` that gets past a key that was refused. */
  past: number | undefined;
  stored = 0;
  unknown = 0;
  leases = 0;
  /** The number of keys whose lease ended before they were stored. */
  expired = 0;
  readonly #source: EtcdSource;
  readonly #target: EtcdTarget;
  readonly #onStored: () => void;

  constructor(source: EtcdSource, options: { target: EtcdTarget; onStored: () => void }) {
    this.#source = source;
    this.#target = options.target;
    this.#onStored = options.onStored;
  }

  /** Copies the keys of a revision, except the first `skip` without a lease. */
  async run(revision: number, skip: number): Promise<void> {
    // Keys with a lease are copied last, so that a short lease does not expire during a long
    // import.
    const leased: EtcdPair[] = [];
    const unleased = this.#unleased({ revision, skip, leased });
    for await (const batch of batchesOfStream(unleased, TXN_BATCH_LIMITS)) {
      await this.#store(batch).catch((error) => {
        if (batch.length === 1 && isCausedByPair(error)) this.past = this.done + 1;
        throw error;
      });
      this.done += batch.length;
    }
    const claims = await this.#copyLeases(leased);
    // The oldest key under a lock's name holds the lock, so each of these keys is stored at its own
    // revision, in the original order.
    claims.sort((a, b) => Number(a.createRevision) - Number(b.createRevision));
    for (const claim of claims) await this.#store([claim]);
  }

  async *#unleased(
    { revision, skip, leased }: { revision: number; skip: number; leased: EtcdPair[] },
  ): AsyncGenerator<EtcdPair> {
    for await (const pair of this.#source.pairs(revision)) {
      // Copy the bytes, because a view would keep its whole page in memory.
      const copyOf = (bytes: Uint8Array) => Uint8Array.from(bytes);
      if (isCopiedWithLease(pair)) {
        leased.push({ ...pair, key: copyOf(pair.key), value: copyOf(pair.value) });
      } else if (this.done < skip) this.done += 1;
      else yield pair;
    }
  }

  /**
   * Copies the leases concurrently, and returns the keys of locks and elections, which are not
   * stored yet. After a failure it awaits the copies in flight, so that the counts are final.
   */
  async #copyLeases(leased: readonly EtcdPair[]): Promise<EtcdPair[]> {
    const claims: EtcdPair[] = [];
    const failures: unknown[] = [];
    const byLease = Map.groupBy(leased, ({ lease }) => lease).entries();
    await Promise.all(Array.from({ length: LEASES_AT_ONCE }, async () => {
      for (const [lease, pairs] of byLease) {
        try {
          claims.push(...await this.#copyLease(lease, pairs));
        } catch (error) {
          failures.push(error);
        }
        if (failures.length > 0) return;
      }
    }));
    if (failures.length > 0) throw failures.find(hasUnknownOutcome) ?? failures[0];
    return claims;
  }

  /** Grants a lease and stores its keys, except for those of locks and elections, which it returns. */
  async #copyLease(lease: EtcdPair["lease"], pairs: readonly EtcdPair[]): Promise<EtcdPair[]> {
    const seconds = await this.#source.grantedSeconds(lease);
    if (seconds === null) {
      this.expired += pairs.length;
      return [];
    }
    await this.#target.grant(lease, seconds);
    this.leases += 1;
    for (
      const batch of batchesOf(pairs.filter((pair) => !isLockOrElectionKey(pair)), TXN_BATCH_LIMITS)
    ) {
      await this.#store(batch);
    }
    return pairs.filter(isLockOrElectionKey);
  }

  async #store(batch: readonly EtcdPair[]): Promise<void> {
    // A key that is too large is always a batch of its own.
    const fault = whyEtcdApiWouldReject(batch[0]!);
    if (fault !== null) {
      const message = `Cannot store ${describeKey(batch[0]!)}: ${fault}`;
      throw new CommandFailure(message, { code: "body_too_large" });
    }
    const isStored = await this.#target.put(batch).catch((error) => {
      if (hasUnknownOutcome(error)) this.unknown += batch.length;
      const others = batch.length > 1 ? ` and the next ${batch.length - 1}` : "";
      throw commandFailureOf(error, `Cannot store ${describeKey(batch[0]!)}${others}: `);
    });
    if (isStored) this.stored += batch.length;
    else this.expired += batch.length;
    this.#onStored();
  }
}

/**
 * Whether a key is copied last, with its lease. One that cannot be stored takes its turn among the
 * others, where `--skip` can get past it.
 */
export function isCopiedWithLease(pair: EtcdPair): boolean {
  return pair.lease !== 0 && whyEtcdApiWouldReject(pair) === null;
}

/**
 * Whether a key looks like that of a lock or an election. etcd's clients end such a key with the id
 * of its lease.
 */
function isLockOrElectionKey({ key, lease }: EtcdPair): boolean {
  const name = new TextDecoder().decode(key);
  return name.endsWith(lease.toString(16)) || name.endsWith(`${lease}`);
}
