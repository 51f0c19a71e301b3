// The workload that tests strict serializability (I23) through every client protocol. Its users
// write, read, count and watch keys whose values are unique numbers. `workload.ts` explains how
// workloads run. `tests/process/load.ts` uses `UniqueNumbersScenario` too.
//
// Most keys are written only once. The final state therefore shows whether each such write took
// effect, and at which revision, so every reported outcome, count and watch can be checked against
// it. In addition, all users overwrite one shared key, and a transaction writes two keys together.
//
// A violation:
// 1. A count of a prefix returns 4 keys at revision 20.
// 2. The final state contains 5 keys with that prefix that were written at or before revision 20.
//
// Exceptions:
// - A stale count may return any revision, but must be right for that revision. It is not checked
//   if that revision is older than the ledger (`checkers/ledger.ts`).

import { put } from "@raftkv/client";
import type { Consistency, KeyCountAtRevision } from "../clients/store_client.ts";
import { check } from "./checkers/failures.ts";
import { digestOf, toObservedValuesByKey, type WriteLedger } from "./checkers/ledger.ts";
import { WatchChecker } from "./checkers/watch_checker.ts";
import type { User } from "./user.ts";
import type { Scenario, Workload } from "./workload.ts";

const PREFIX = "data/numbers/";
const SHARED_KEY = `${PREFIX}shared`;
/** The prefix of the keys that are written once. */
export const WRITE_ONCE_PREFIX = `${PREFIX}once/`;
/** The number of keys in a folder, the prefix that one count covers. They fit into one page. */
const KEYS_PER_FOLDER = 500;

/**
 * The workload that tests strict serializability, by writing, reading, counting and watching keys
 * whose values are unique numbers.
 */
export const UNIQUE_NUMBERS_WORKLOAD: Workload = {
  rule: "serializable",
  users: 6,
  pauseMs: 200,
  create: ({ ledger }) => new UniqueNumbersScenario(ledger),
};

/**
 * The steps and the final check of `UNIQUE_NUMBERS_WORKLOAD`, with the state that its clients
 * share.
 */
export class UniqueNumbersScenario implements Scenario {
  readonly #ledger: WriteLedger;
  readonly #counts: (KeyCountAtRevision & { readonly prefix: string })[] = [];
  #keys = 0;
  #values = 0;

  constructor(ledger: WriteLedger) {
    this.#ledger = ledger;
  }

  step(user: User): Promise<void> {
    const { draw } = user;
    return draw.weighted([
      [8, () => this.write(user)],
      [3, () => this.#read(user, writeOnceKeyOf(this.#keys - draw.between(0, 3)))],
      [2, () => this.write(user, SHARED_KEY)],
      [2, () => this.#read(user, SHARED_KEY)],
      [1, () => this.#writePair(user)],
      [1, () => this.#count(user, "linearizable")],
      [4, () => this.#count(user, "stale")],
      [1, () => this.#watch(user)],
    ])();
  }

  async verify({ kv }: User): Promise<void> {
    const entries = await Array.fromAsync(kv.list({ prefix: WRITE_ONCE_PREFIX, pageSize: 1_000 }));
    for (const { prefix, count, revision } of this.#counts.splice(0)) {
      const { length } = entries
        .filter(({ key, modRevision }) => modRevision <= revision && key.startsWith(prefix));
      check.serializable(count === length, `A read saw ${count} of ${length} at ${revision}`);
    }
  }

  /** Writes a new number, by default to a new key. */
  async write({ client }: User, key: string = writeOnceKeyOf(++this.#keys)): Promise<void> {
    const value = ++this.#values;
    const change = { key: client.storeKeyOf?.(key) ?? key, value };
    await this.#ledger.write([change], () => client.put(key, value));
  }

  async #writePair({ kv }: User): Promise<void> {
    const changes = ["a", "b"].map((name) => ({ key: PREFIX + name, value: ++this.#values }));
    const write = kv.txn().then(...changes.map(({ key, value }) => put(key, value)));
    await this.#ledger.write(changes, async () => (await write.commit()).revision);
  }

  async #read({ client }: User, key: string): Promise<void> {
    const stored = client.storeKeyOf?.(key) ?? key;
    await this.#ledger.read([stored], async () => {
      const found = await client.get(key);
      return new Map(found && [[stored, { ...found, digest: digestOf(found.value) }]]);
    });
  }

  async #count({ client }: User, consistency: Consistency): Promise<void> {
    if (client.count === undefined) return;
    const least = consistency === "stale" ? 0 : this.#ledger.revision;
    const prefix = writeOnceFolderOf(this.#keys);
    const { count, revision } = await client.count(prefix, consistency);
    check.fresh(revision >= least, `A read had revision ${revision} after ${least} was known`);
    this.#ledger.revision = Math.max(this.#ledger.revision, revision);
    if (revision >= this.#ledger.firstRevision) this.#counts.push({ prefix, count, revision });
  }

  /**
   * Watches for a random time, and then until the watch has reached the last write known by then.
   */
  async #watch(user: User): Promise<void> {
    const { client, draw } = user;
    if (client.watch === undefined) return;
    const ledger = this.#ledger;
    const matches = (key: string) => key.startsWith(PREFIX);
    const end = new AbortController();
    let reached = 0;
    let due = Infinity;
    void user.sleep(draw.between(300, 6_000)).then(() => {
      due = ledger.lastRevisionOf(matches);
      if (reached >= due) end.abort();
    });
    let checker: WatchChecker | undefined;
    for await (const message of client.watch(PREFIX, end.signal)) {
      reached = message.revision;
      if (message.kind === "start") {
        checker = new WatchChecker(ledger, { matches, after: reached });
        const { entries, revision } = message;
        if (entries !== undefined) {
          ledger.checkAllSeen(toObservedValuesByKey(entries), { matches, revision });
        }
      } else checker!.onMessage(message);
      if (message.kind === "change") user.options.hit?.("a watch delivers events");
      if (reached >= due) break;
    }
  }
}

function writeOnceFolderOf(number: number): string {
  return `${WRITE_ONCE_PREFIX}${Math.floor(number / KEYS_PER_FOLDER)}/`;
}

function writeOnceKeyOf(number: number): string {
  return writeOnceFolderOf(number) + number;
}
