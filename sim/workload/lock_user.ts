// Lets a simulated client (`kv_client.ts`) use locks. The client acquires a lock under a lease, and
// writes the key that the lock guards, on the condition that its fencing token is still current. It
// renews the lease, releases the lock, abandons it, or loses it without noticing.
//
// The acquisitions and successful writes are recorded for `../history/locks.ts`, which checks that
// tokens only increase (I29).

import type { Random } from "@raftkv/core";
import type { Compare, Key, LeaseCommand, TxnRequest, TxnResponse } from "@raftkv/core/kv";
import type { FencedWrite, LockHolding } from "../history/mod.ts";
import type { Marks } from "../observe/marks.ts";
import { keyGuardedByLock, randomLockKey, singleKeyRange } from "./keyspace.ts";

/** An acquisition of a lock. `kv_workload.ts` adds its start and end from the history. */
type LockAcquisition = Omit<LockHolding, "invoked" | "ended">;

/** The parts of a client that a `LockUser` needs. */
interface LockClient {
  readonly name: string;
  /** The random generator for the client's choices. */
  readonly random: Random;
  /** Counts coverage marks: the situations that a batch of runs must reach. */
  readonly marks: Marks;
  /** Returns a random value to write. */
  value(): Uint8Array;
  /**
   * Sends a transaction. `onEnd` gets null if it failed, was refused, or has an unknown outcome.
   */
  txn(
    branches: TxnRequest,
    onEnd?: (committed: TxnResponse | null, operation: number) => void,
  ): void;
  /**
   * Sends a lease command. `onEnd` gets the id after a successful grant or renewal, or else null.
   */
  lease(command: LeaseCommand, onEnd?: (lease: number | null) => void): void;
}

/** The locking behaviour of one client, which uses one lock at a time. */
export class LockUser {
  /** All successful acquisitions so far. */
  readonly holdings: LockAcquisition[] = [];
  /** All writes that succeeded under a lock. */
  readonly writes: FencedWrite[] = [];
  readonly #client: LockClient;
  #held: { readonly lock: Key; readonly token: number; readonly lease: number } | null = null;
  #isTaking = false;

  constructor(client: LockClient) {
    this.#client = client;
  }

  /**
   * Tries to acquire a lock if the client holds none. Otherwise it writes, renews the lease,
   * releases the lock or abandons it, at random.
   */
  act(): void {
    const { random } = this.#client;
    if (this.#isTaking) return;
    if (this.#held === null) return this.#take(randomLockKey(random));
    const dice = random();
    if (dice < 0.6) this.#write();
    else if (dice < 0.8) this.#client.lease({ kind: "lease_keep_alive", lease: this.#held.lease });
    else if (dice < 0.95) this.#release();
    else this.#held = null;
  }

  #take(lock: Key): void {
    const client = this.#client;
    this.#isTaking = true;
    const ttlMs = 500 + Math.floor(client.random() * 6_000);
    client.lease({ kind: "lease_grant", lease: 0, ttlMs }, (lease) => {
      if (lease === null) this.#isTaking = false;
      else this.#takeWith(lock, lease);
    });
  }

  #takeWith(lock: Key, lease: number): void {
    const client = this.#client;
    const isFree = {
      ...singleKeyRange(lock),
      target: "create",
      relation: "=",
      operand: 0,
    } as const;
    client.txn({
      compares: [isFree],
      operations: [{ kind: "put", key: lock, value: client.value(), encoding: "text", lease }],
      otherwise: [{ kind: "get", key: lock }],
    }, (committed, operation) => {
      this.#isTaking = false;
      if (committed === null || !committed.succeeded) return;
      const token = committed.revision;
      this.#held = { lock, token, lease };
      if (this.holdings.length > 0) client.marks.hit("a lock was taken again");
      this.holdings.push({ lock, client: client.name, token, operation });
    });
  }

  #write(): void {
    const held = this.#held!;
    const { lock, token } = held;
    const client = this.#client;
    const value = client.value();
    client.txn({
      compares: [lockStillHeldCompare(held)],
      operations: [{ kind: "put", key: keyGuardedByLock(lock), value, encoding: "text" }],
    }, (committed, operation) => {
      if (committed === null) return;
      if (committed.succeeded) {
        this.writes.push({ lock, token, revision: committed.revision, operation });
      } else this.#lose(committed);
    });
  }

  #release(): void {
    const held = this.#held!;
    this.#held = null;
    const { lock } = held;
    this.#client.txn({
      compares: [lockStillHeldCompare(held)],
      operations: [{ kind: "delete", key: lock }],
    });
  }

  #lose({ succeeded }: TxnResponse): void {
    if (succeeded) return;
    this.#client.marks.hit("a write was refused because its lock was lost");
    this.#held = null;
  }
}

function lockStillHeldCompare(
  { lock, token }: { readonly lock: Key; readonly token: number },
): Compare {
  return { ...singleKeyRange(lock), target: "create", relation: "=", operand: token };
}
