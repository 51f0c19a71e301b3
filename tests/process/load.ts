// Runs a number of writes of the workload `numbers` on real processes. None of them may fail.

import { assertEquals } from "@std/assert";
import type { Fetch } from "@raftkv/client";
import type { Consistency } from "../../sim/nodes/clients/store_client.ts";
import { toObservedValuesByKey, WriteLedger } from "../../sim/nodes/workloads/checkers/ledger.ts";
import { RandomDataSource } from "../../sim/nodes/workloads/draw.ts";
import { UniqueNumbersScenario } from "../../sim/nodes/workloads/numbers.ts";
import type { User } from "../../sim/nodes/workloads/user.ts";
import type { ServedNode } from "../support/harness/processes/served_node.ts";
import { realUser } from "./real_user.ts";

/** Amount and keys of the writes. */
export interface LoadOptions {
  readonly urls: readonly string[];
  /** Prefix of this load's keys, used by no other load. */
  readonly prefix: string;
  readonly clients: number;
  /** Writes of all clients together. */
  readonly writes: number;
  /** Timeout of a client's write; an attempt at one node gets a third of it. */
  readonly timeoutMs?: number;
}

/** Number of a client's writes of which one goes to a key that it has written already. */
const REPEAT_EVERY = 8;

/** Running writes; each client makes one at a time. */
export class Load implements AsyncDisposable {
  /** Resolves once every write was acknowledged; rejects if one failed. */
  readonly finished: Promise<unknown>;
  /** The longest time without an acknowledged write of any client. */
  gapMsMax = 0;
  readonly #options: LoadOptions;
  readonly #ledger = new WriteLedger(Date.now);
  readonly #numbers = new UniqueNumbersScenario(this.#ledger);
  readonly #users: readonly User[];
  readonly #waiting: { readonly count: number; readonly resolve: () => void }[] = [];
  #acknowledged = 0;
  #lastMs = performance.now();

  constructor(options: LoadOptions) {
    this.#options = options;
    this.#users = Array.from({ length: options.clients }, (_, index) => userOf(index, options));
    this.finished = Promise.all(this.#users.map((user, index) => this.#write(user, index)));
  }

  /** Resolves once `count` writes are acknowledged, or all. */
  async acknowledged(count: number): Promise<void> {
    const reached = new Promise<void>((resolve) => this.#waiting.push({ count, resolve }));
    await Promise.race([reached, this.finished]);
  }

  /** Checks that a node has applied each write once, at the revision of its response. */
  async verify({ id, client }: ServedNode, consistency: Consistency = "stale"): Promise<void> {
    const prefix = `${this.#options.prefix}/`;
    const entries = await Array.fromAsync(client.list({ prefix, consistency, pageSize: 1_000 }));
    await this.#ledger.read({ prefix }, () => Promise.resolve(toObservedValuesByKey(entries)));
    const writes = Map.groupBy(this.#ledger.changes(() => true), ({ key }) => key);
    for (const { key, version, createRevision } of entries) {
      assertEquals(version, writes.get(key)!.length, `The version of ${key} at ${id}`);
      assertEquals(
        createRevision,
        writes.get(key)![0]!.revision,
        `The creation of ${key} at ${id}`,
      );
    }
  }

  /** Ends the remaining writes after a failure. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled([this.finished, ...this.#users.map(({ kv }) => kv.close())]);
  }

  async #write(user: User, index: number): Promise<void> {
    await using _ = user;
    const { prefix, clients, writes } = this.#options;
    for (let number = 0; number < writes / clients; number++) {
      const name = number % REPEAT_EVERY === 0 ? "again" : number;
      await this.#numbers.write(user, `${prefix}/${index}/${name}`);
      this.gapMsMax = Math.max(this.gapMsMax, performance.now() - this.#lastMs);
      this.#lastMs = performance.now();
      this.#acknowledged++;
      for (const { count, resolve } of this.#waiting) if (this.#acknowledged >= count) resolve();
    }
  }
}

/**
 * Returns a user that begins at another node than its neighbours. Half of the users learn the
 * leader and write there; the others never learn it, so that a follower forwards their writes.
 */
function userOf(index: number, { urls, timeoutMs }: LoadOptions): User {
  const draw = new RandomDataSource(index);
  // The first random number of a client selects its first node.
  const first = [(index % urls.length + 0.5) / urls.length];
  return realUser({
    draw,
    endpoints: urls,
    random: () => first.pop() ?? draw.random(),
    ...timeoutMs === undefined ? {} : { timeoutMs },
    ...index % 2 === 1 ? { discover: false, fetch: fetchUnaware } : {},
  });
}

const fetchUnaware: Fetch = async (url, init) => {
  const response = await fetch(url, init);
  const headers = new Headers(response.headers);
  headers.delete("RaftKV-Leader");
  return new Response(response.body, { status: response.status, headers });
};
