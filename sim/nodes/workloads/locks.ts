// A counter that only a lock protects, in each protocol that has locks.

import type { FencedWrite, Hold, StoreClient } from "../clients/store_client.ts";
import { check } from "./checkers/failures.ts";
import { Tally } from "./checkers/tally.ts";
import { PROTOCOLS, type User } from "./user.ts";
import type { Scenario, Workload } from "./workload.ts";

/** Two holders at a time would lose an addition, or write with a token that is out of order. */
export const LOCKS: Workload = {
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

/** The holder of a lock or a leadership is cut off. It must know of its loss before its rival takes over. */
export const LOST_LOCKS: Workload = {
  rule: "loss",
  users: 1,
  pauseMs: 1_000,
  create: () => ({
    async step(user) {
      const { draw } = user;
      const cut = new AbortController();
      await using holder = user.mortal(cut.signal);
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

/** The seconds for which a lock outlives its holder, and the longest time between its two writes. */
export interface LockTimes {
  readonly ttl: number;
  readonly holdMsMax: number;
}

/** One lock and its counter. */
export class LockedCounter implements Scenario {
  readonly writes: FencedWrite[] = [];
  /** The number of times that a user has got the lock. */
  holders = 0;
  lastHolder: User | null = null;
  readonly #key: string;
  readonly #times: LockTimes;
  readonly #tally = new Tally("fencing");
  #lastHold: Hold | null = null;

  constructor(key: string, times: LockTimes) {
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

  #write(hold: Hold, count: number): Promise<void> {
    return this.#tally.add(async () => {
      const write = await hold.put(this.#key, count);
      if (write !== null) this.writes.push(write);
      return write !== null;
    });
  }
}

function lockingClientOf(user: User): StoreClient {
  return user.client.withLock === undefined ? PROTOCOLS.native(user) : user.client;
}
