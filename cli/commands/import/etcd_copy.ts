// Copies the keys of etcd: first those without a lease, then each lease with its keys.

import { batchesOf, batchesOfStream, type BatchLimits } from "@raftkv/client/bulk/internal";
import type { EtcdPair } from "@raftkv/server/etcd-client";
import { isInDoubt } from "../../failures.ts";
import type { ImportCounts } from "./stop_report.ts";
import { type EtcdSource, sizeOf } from "../../etcd/source.ts";
import { commandFailureOf, describeKey, type EtcdTarget } from "../../etcd/target.ts";

/** The limits of a transaction. */
const BATCH: BatchLimits<EtcdPair> = {
  itemsMax: 128,
  sizeMax: 1_048_576,
  // A long key is a batch of its own, so that its failure names it.
  sizeOf: (pair) => pair.key.length > 2_048 ? Infinity : sizeOf(pair),
};
const LEASES_AT_ONCE = 16;

/** One import, and its counts. */
export class EtcdCopy implements ImportCounts {
  /** The keys without a lease that are stored or skipped. They come first in the next attempt, too. */
  done = 0;
  stored = 0;
  unknown = 0;
  leases = 0;
  /** The keys whose lease has ended before they were stored. */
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
    // They wait for the end, so that a short lease does not expire during a long import.
    const leased: EtcdPair[] = [];
    const unleased = this.#unleased({ revision, skip, leased });
    for await (const batch of batchesOfStream(unleased, BATCH)) {
      await this.#store(batch);
      this.done += batch.length;
    }
    const claims = await this.#copyLeases(leased);
    // The oldest claim holds a lock, so each gets a revision of its own, in their order.
    claims.sort((a, b) => Number(a.createRevision) - Number(b.createRevision));
    for (const claim of claims) await this.#store([claim]);
  }

  async *#unleased(
    { revision, skip, leased }: { revision: number; skip: number; leased: EtcdPair[] },
  ): AsyncGenerator<EtcdPair> {
    for await (const pair of this.#source.pairs(revision)) {
      // A copy does not keep its whole page in memory.
      const copyOf = (bytes: Uint8Array) => Uint8Array.from(bytes);
      if (pair.lease !== 0) {
        leased.push({ ...pair, key: copyOf(pair.key), value: copyOf(pair.value) });
      } else if (this.done < skip) this.done += 1;
      else yield pair;
    }
  }

  /** Copies several leases at once. After a failure it awaits the others, so that the counts are final. */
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
    if (failures.length > 0) throw failures.find(isInDoubt) ?? failures[0];
    return claims;
  }

  /** Grants a lease and stores its keys, except the claims, which it returns. */
  async #copyLease(lease: EtcdPair["lease"], pairs: readonly EtcdPair[]): Promise<EtcdPair[]> {
    const seconds = await this.#source.grantedSeconds(lease);
    if (seconds === null) {
      this.expired += pairs.length;
      return [];
    }
    await this.#target.grant(lease, seconds);
    this.leases += 1;
    for (const batch of batchesOf(pairs.filter((pair) => !isClaim(pair)), BATCH)) {
      await this.#store(batch);
    }
    return pairs.filter(isClaim);
  }

  async #store(batch: readonly EtcdPair[]): Promise<void> {
    const isStored = await this.#target.put(batch).catch((error) => {
      if (isInDoubt(error)) this.unknown += batch.length;
      const others = batch.length > 1 ? ` and the next ${batch.length - 1}` : "";
      throw commandFailureOf(error, `Cannot store ${describeKey(batch[0]!)}${others}: `);
    });
    if (isStored) this.stored += batch.length;
    else this.expired += batch.length;
    this.#onStored();
  }
}

/** Whether a key waits for a lock or an election: etcd's clients end such a key with its lease. */
function isClaim({ key, lease }: EtcdPair): boolean {
  const name = new TextDecoder().decode(key);
  return name.endsWith(lease.toString(16)) || name.endsWith(`${lease}`);
}
