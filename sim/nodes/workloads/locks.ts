// The two workloads that test locks. `workload.ts` explains how workloads run.
//
// I29: Only the current holder of a lock can write under it, and fencing tokens only increase.
// `LOCKS_WORKLOAD` tests this with a counter that nothing but a lock protects, in each protocol
// that has locks.
//
// I76: A holder learns that it has lost a lock before a rival acquires the lock.
// `LOST_LOCKS_WORKLOAD` tests this by cutting a holder off from the cluster.
//
// A violation:
// 1. A holds the lock, reads 5 from the counter, and stalls until its lock expires.
// 2. B acquires the lock, and writes 6.
// 3. A's write of 6 succeeds too, so one addition is lost. That breaks I29.

import type { FencedWrite, HeldLock, StoreClient } from "../clients/store_client.ts";
import { check } from "./checkers/failures.ts";
import { CounterBoundsChecker } from "./checkers/tally.ts";
import { CLIENT_FACTORY_BY_PROTOCOL, type User } from "./user.ts";
import type { Scenario, Workload } from "./workload.ts";

/**
 * Users increment a counter under a lock. Two holders at a time would lose an addition, or write
 * with tokens that are out of order.
 */
export const LOCKS_WORKLOAD: Workload = {
  rule: "fencing",
  users: 3,
  pauseMs: 2_000,
  create() {
    const times = { ttl: 2, holdMsMax: 3_000 };
    const native = new LockedCounter("own/locked", times);
    const etcd = new LockedCounter("own/etcd-locked", times);
    return {
      step: (user) => (lockingClientOf(user).isPlain ? etcd : native).step(user),
      verify: (user) => native.verify(user).then(() => etcd.verify(user)),
    };
  },
};

/**
 * Each step cuts off the holder of a lock or the winner of an election. The holder must notice its
 * loss before a rival takes over.
 */
export const LOST_LOCKS_WORKLOAD: Workload = {
  rule: "loss",
  users: 1,
  pauseMs: 1_000,
  create: () => ({
    async step(user) {
      const { draw } = user;
      const cut = new AbortController();
      await using holder = user.forkDisconnectable(cut.signal);
      const name = draw.word();
      const method = draw.pick(["lock", "elect"] as const);
      const options = { ttl: 1, timeoutMs: 5_000 };
      const lost = await holder.kv[method](name, options);
      void user.sleep(draw.between(0, 1_500)).then(() => cut.abort());
      await using won = await user.kv[method](name, options);
      check.loss(lost.signal.aborted, `The holder of ${lost.key} has not noticed its loss`);
      const { succeeded } = await user.kv.txn().if(lost.held()).commit();
      check.fencing(!succeeded && won.token > lost.token, `Token ${lost.token} is not fenced`);
    },
  }),
};

/**
 * The timing of a `LockedCounter`. `ttl` is the lock's time to live, in seconds. `holdMsMax` is the
 * longest pause between a holder's two writes.
 */
interface LockTtlAndHoldTime {
  readonly ttl: number;
  readonly holdMsMax: number;
}

/**
 * A counter under a lock. Each step acquires the lock, reads the counter, and increments it twice.
 */
export class LockedCounter implements Scenario {
  readonly writes: FencedWrite[] = [];
  /** The number of times that any user has acquired the lock. */
  holders = 0;
  lastHolder: User | null = null;
  readonly #key: string;
  readonly #times: LockTtlAndHoldTime;
  readonly #tally = new CounterBoundsChecker("fencing");
  #lastHold: HeldLock | null = null;

  constructor(key: string, times: LockTtlAndHoldTime) {
    this.#key = key;
    this.#times = times;
  }

  async step(user: User): Promise<void> {
    const client = lockingClientOf(user);
    const { draw, options: { connect: { timeoutMs }, hit } } = user;
    const { ttl, holdMsMax } = this.#times;
    await client.withLock!({ ttl, timeoutMs }, async (hold) => {
      if (hold.isHeld?.()) {
        check.loss(!this.#lastHold?.isHeld?.(), "Two programs believe that they hold a lock");
        this.#lastHold = hold;
      }
      this.lastHolder = user;
      if (this.holders++ > 0) hit?.("a lock changes hands");
      const count = (await client.get(this.#key))?.value ?? 0;
      await this.#write(hold, count + 1);
      await user.sleep(draw.random() ** 3 * holdMsMax);
      if (hold.isHeld?.() === false) hit?.("a holder loses its lock");
      // The store must refuse this write if the lock is lost.
      await this.#write(hold, count + 2);
    });
  }

  async verify({ client }: User): Promise<void> {
    await this.#tally.read(async () => (await client.get(this.#key))?.value ?? 0);
    const tokens = this.writes.sort((a, b) => a.revision - b.revision).map(({ token }) => token);
    const at = tokens.findIndex((token, at) => token < (tokens[at - 1] ?? 0));
    check.fencing(at < 0, `Token ${tokens[at]} wrote after ${tokens[at - 1]}`);
  }

  #write(hold: HeldLock, count: number): Promise<void> {
    return this.#tally.add(async () => {
      const write = await hold.put(this.#key, count);
      if (write !== null) this.writes.push(write);
      return write !== null;
    });
  }
}

function lockingClientOf(user: User): StoreClient {
  return user.client.withLock === undefined ? CLIENT_FACTORY_BY_PROTOCOL.native(user) : user.client;
}
