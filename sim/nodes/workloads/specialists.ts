// Programs that make only one kind of call, for as long as they live. No other request teaches their
// clients the members, and each must go on when the node that it began with is gone.
//
// A probe writes the number of a round to all that they follow, and waits until each has reported it.

import { check, isExpected } from "./checkers/failures.ts";
import type { User } from "./user.ts";

const KEY = "own/round";
const TTL_SECONDS = 3;

/** The time in which a client must find a node that serves: a watch waits 15 s at a silent one. */
const PROGRESS_MS_MAX = 30_000;

/** The time in which a client that makes progress learns of a new member. */
export const LEARN_MS = 6_000;

interface Rounds {
  /** Returns the present round, to a program that reads no key. */
  readonly current: () => number;
  readonly report: (round: number | null | undefined) => void;
}

/** The calls. Each is made again when it ends or fails. */
const CALLS = {
  async "watch"({ kv }, { report }) {
    for await (const event of kv.watch<number>({ key: KEY })) {
      if (event.type === "put") report(event.entry.value);
      if (event.type === "reset") report(event.entries[0]?.value);
    }
  },
  async "read"({ kv }, { report }) {
    report((await kv.get<number>(KEY))?.value);
  },
  async "lock"(user, rounds) {
    await using lock = await user.kv.lock(user.draw.word(), { ttl: TTL_SECONDS });
    await hold(lock, { user, ...rounds });
  },
  async "lease"(user, rounds) {
    await using lease = await user.kv.lease({ ttl: TTL_SECONDS });
    await hold(lease, { user, ...rounds });
  },
  async "watch of Deno KV"(user, { report }) {
    const kv = user.resources.use(await user.openKv("rounds"));
    for await (const [entry] of kv.watch<[number]>([[KEY]])) report(entry.value);
  },
  async "listenQueue"(user, { report }) {
    const kv = user.resources.use(await user.openKv("rounds"));
    await kv.listenQueue(report, { onError: () => {} });
  },
} satisfies Record<string, (user: User, rounds: Rounds) => Promise<void>>;

/** One program for each kind of call. */
export class Specialists<U extends User> implements AsyncDisposable {
  /** The programs by their calls. One that is deleted here owes no more progress. */
  readonly users = new Map<string, U>();
  readonly #reported = new Map<string, number>();
  #round = 0;

  /** @param onError Takes each error that faults do not always explain. */
  constructor(createUser: () => U, onError: (error: unknown) => void) {
    for (const [name, call] of Object.entries(CALLS)) {
      const user = createUser();
      this.users.set(name, user);
      const rounds: Rounds = {
        current: () => this.#round,
        report: (round) => this.#reported.set(name, Math.max(round ?? 0, this.#roundOf(name))),
      };
      void this.#repeat(user, () => call(user, rounds), onError);
    }
  }

  /** Checks that each program makes progress. A majority must serve meanwhile. */
  async probe(user: User): Promise<void> {
    await using database = await user.openKv("rounds");
    const round = ++this.#round;
    const endMs = user.nowMs() + PROGRESS_MS_MAX;
    for (;;) {
      const behind = [...this.users.keys()].filter((name) => this.#roundOf(name) < round);
      if (behind.length === 0) return;
      check.failover(user.nowMs() < endMs, `No progress of: ${behind.join(", ")}`);
      // A watch that has not begun misses a write.
      await user.kv.put(KEY, round);
      await database.atomic().set([KEY], round).enqueue(round).commit();
      await user.sleep(1_000);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.users.values().map((user) => user[Symbol.asyncDispose]()));
  }

  #roundOf(name: string): number {
    return this.#reported.get(name) ?? 0;
  }

  async #repeat(user: U, call: () => Promise<void>, onError: (error: unknown) => void) {
    while (!user.resources.disposed) {
      await call().catch((error) => user.resources.disposed || isExpected(error) || onError(error));
      await user.sleep(1_000);
    }
  }
}

/** Reports each round that a lock or a lease outlives by its time to live, until it is lost. */
async function hold(
  held: { readonly signal: AbortSignal },
  { user, current, report }: Rounds & { readonly user: User },
): Promise<void> {
  while (!held.signal.aborted) {
    const round = current();
    void user.sleep(1_000 * TTL_SECONDS).then(() => held.signal.aborted || report(round));
    await user.sleep(500);
  }
}
