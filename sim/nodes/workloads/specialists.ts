// I78: A client fails over to other members, whichever kind of call it makes. A "specialist" is a
// program that makes only one kind of call, such as a watch, for its whole life. Its client cannot
// learn the member list through other requests.
//
// To test for progress, `probe` starts a new round. It writes the round's number to the keys and
// the queue that the specialists follow, and waits until each has reported that number.
// `../clients/failover.ts` and the endurance tests take nodes away between probes.
//
// A violation:
// 1. A program only watches a key, through node A.
// 2. A is shut down for good, while a majority keeps serving.
// 3. The program does not report the next round within `FAILOVER_PROGRESS_WAIT_MS_MAX`.
//
// Exceptions:
// - A program that the caller has deleted from `users` need not make progress.

import { check, isExpectedFailure } from "./checkers/failures.ts";
import type { User } from "./user.ts";

const PROBE_ROUND_KEY = "own/round";
const TTL_SECONDS = 3;

/**
 * The time within which a client must find a serving node. It allows for the 15 s that a watch
 * waits at a silent node.
 */
const FAILOVER_PROGRESS_WAIT_MS_MAX = 30_000;

/**
 * The time within which a client that is making progress must learn of a new member of the cluster.
 */
export const MEMBER_DISCOVERY_MS = 6_000;

interface ProgressReporter {
  /** Returns the number of the current round, for programs that read no key. */
  readonly current: () => number;
  readonly report: (round: number | null | undefined) => void;
}

/**
 * The kinds of calls, one for each program of `OneCallKindClients`. A program repeats its call
 * whenever the call ends or fails.
 */
const CALLS_BY_CLIENT_KIND = {
  async "watch"({ kv }, { report }) {
    for await (const event of kv.watch<number>({ key: PROBE_ROUND_KEY })) {
      if (event.type === "put") report(event.entry.value);
      if (event.type === "reset") report(event.entries[0]?.value);
    }
  },
  async "read"({ kv }, { report }) {
    report((await kv.get<number>(PROBE_ROUND_KEY))?.value);
  },
  async "lock"(user, rounds) {
    await using lock = await user.kv.lock(user.draw.word(), { ttl: TTL_SECONDS });
    await reportProgressWhileHeld(lock, { user, ...rounds });
  },
  async "lease"(user, rounds) {
    await using lease = await user.kv.lease({ ttl: TTL_SECONDS });
    await reportProgressWhileHeld(lease, { user, ...rounds });
  },
  async "watch of Deno KV"(user, { report }) {
    const kv = user.resources.use(await user.openKv("rounds"));
    for await (const [entry] of kv.watch<[number]>([[PROBE_ROUND_KEY]])) report(entry.value);
  },
  async "listenQueue"(user, { report }) {
    const kv = user.resources.use(await user.openKv("rounds"));
    await kv.listenQueue(report, { onError: () => {} });
  },
} satisfies Record<string, (user: User, rounds: ProgressReporter) => Promise<void>>;

/**
 * Runs client programs that each make only one kind of call, and checks that all of them make
 * progress.
 */
export class OneCallKindClients<U extends User> implements AsyncDisposable {
  /**
   * The programs, by the names of their calls. Delete one to exempt it from later calls of `probe`.
   */
  readonly users = new Map<string, U>();
  readonly #reported = new Map<string, number>();
  #round = 0;

  /**
   * Starts the programs.
   *
   * @param onError Receives each error that is not among those expected under faults.
   */
  constructor(createUser: () => U, onError: (error: unknown) => void) {
    for (const [name, call] of Object.entries(CALLS_BY_CLIENT_KIND)) {
      const user = createUser();
      this.users.set(name, user);
      const rounds: ProgressReporter = {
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
    const endMs = user.nowMs() + FAILOVER_PROGRESS_WAIT_MS_MAX;
    for (;;) {
      const behind = [...this.users.keys()].filter((name) => this.#roundOf(name) < round);
      if (behind.length === 0) return;
      check.failover(user.nowMs() < endMs, `No progress of: ${behind.join(", ")}`);
      // Write on every iteration, because a watch that is not yet established misses a write.
      await user.kv.put(PROBE_ROUND_KEY, round);
      await database.atomic().set([PROBE_ROUND_KEY], round).enqueue(round).commit();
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
      await call().catch((error) =>
        user.resources.disposed || isExpectedFailure(error) || onError(error)
      );
      await user.sleep(1_000);
    }
  }
}

/**
 * Reports progress for a program that holds a lock or a lease, until it loses it. A round counts if
 * the hold lasts for a whole time to live after the round began, which requires a renewal.
 */
async function reportProgressWhileHeld(
  held: { readonly signal: AbortSignal },
  { user, current, report }: ProgressReporter & { readonly user: User },
): Promise<void> {
  while (!held.signal.aborted) {
    const round = current();
    void user.sleep(1_000 * TTL_SECONDS).then(() => held.signal.aborted || report(round));
    await user.sleep(500);
  }
}
