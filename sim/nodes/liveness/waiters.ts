// I87: While disks and links stay slow, watches deliver new writes, and a lock passes from holder
// to holder.
//
// `run.ts` starts these programs before the slowness. Each opens a watch and queues for one lock,
// at a different node: its home. A home either gets a hung disk or is in the core, the majority
// whose slowness stays within the promised limits. A program may later move to the home of another.
//
// A violation:
// 1. A program watches through a node whose disk then hangs.
// 2. The node keeps the connection open, but applies no more entries.
// 3. The program stays there, and never receives the next write.

import { type Client, connect } from "@raftkv/client";
import { connectOptionsOf } from "../clients/native_client.ts";
import type { Operator } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import { Process } from "../world/process.ts";
import { WRITTEN_PREFIX } from "./requests.ts";

/**
 * The options of the lock for which the programs queue. Its `ttl` is long enough for a renewal to
 * wait out an election on slow disks.
 */
const LOCK_OPTIONS = { ttl: 120 };
const REQUEST_TIMEOUT_MS = 60_000;

/** The time in which a watch must catch up, and in which a lock must reach its next holder. */
const PROGRESS_WAIT_MS_MAX = 20_000;

interface WatchAndLockClient {
  readonly home: Machine;
  readonly process: Process;
  readonly kv: Client;
  /** The last revision that the program's watch has delivered. */
  revision: number;
  hasHeldLock: boolean;
}

/**
 * Client programs that each watch a prefix and queue for one lock. They must make progress while
 * the cluster is slow.
 */
export class WatchAndLockClients {
  readonly #operator: Operator;
  readonly #waiters: readonly WatchAndLockClient[];
  readonly #release = Promise.withResolvers<void>();

  /** Connects a program to each of these machines. */
  constructor(operator: Operator, homes: readonly Machine[]) {
    this.#operator = operator;
    this.#waiters = homes.map((home) => this.#connect(home));
  }

  /**
   * Makes each program open its watch and queue for the lock. The first holder keeps it until
   * `check`.
   */
  async start(): Promise<void> {
    const { world } = this.#operator.site;
    for (const waiter of this.#waiters) {
      world.spawn(async () => {
        for await (const { revision } of waiter.kv.watch({ prefix: WRITTEN_PREFIX })) {
          waiter.revision = revision;
        }
      });
      world.spawn(async () => {
        await using _ = await waiter.kv.lock("liveness", LOCK_OPTIONS);
        waiter.hasHeldLock = true;
        await this.#release.promise;
      });
    }
    await world.sleep(2_000);
    const isHome = (to: string) => this.#waiters.some(({ home }) => home.address === to);
    for (const { process } of this.#waiters) process.mayDial = isHome;
  }

  /** Checks that all watches deliver a new write, and that the lock passes through all programs. */
  async check(): Promise<void> {
    const waiters = this.#waiters;
    const { revision } = await waiters[0]!.kv.put(`${WRITTEN_PREFIX}last`, 1);
    await this.#expect(
      `revision ${revision}`,
      (each) => each.revision >= revision,
      PROGRESS_WAIT_MS_MAX,
    );
    this.#release.resolve();
    await this.#expect(
      "the lock",
      (each) => each.hasHeldLock,
      waiters.length * PROGRESS_WAIT_MS_MAX,
    );
    for (const { process } of waiters) process.kill({ isPowerCut: false });
  }

  async #expect(
    what: string,
    hasGot: (waiter: WatchAndLockClient) => boolean,
    limitMs: number,
  ): Promise<void> {
    const { site } = this.#operator;
    if (await site.world.until(() => this.#waiters.every(hasGot), limitMs)) return;
    const names = this.#waiters.filter((each) => !hasGot(each)).map(({ home }) => home.name);
    site.world.fail("slowMajority", `The programs from ${names} lack ${what}\n${site.describe()}`);
  }

  #connect(home: Machine): WatchAndLockClient {
    const { world, members } = this.#operator.site;
    const program = this.#operator.programFor(
      Array.from(members, ({ url }) => url),
      REQUEST_TIMEOUT_MS,
    );
    const process = new Process(world, program.process.address);
    process.mayDial = (to) => to === home.address;
    const transport = program.prng.pick(["HTTP", "WebSocket"] as const);
    const kv = connect(connectOptionsOf({ ...program, process }, transport));
    return { home, process, kv, revision: 0, hasHeldLock: false };
  }
}
