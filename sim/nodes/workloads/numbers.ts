// Keys with numbers, which every protocol writes, reads, counts and watches.
//
// Most keys are written once. The final state then shows the fate and the revision of every write, and so
// judges each outcome, count and watch. One key is overwritten by all, and two change together.

import { put } from "@raftkv/client";
import type { Consistency, Count } from "../clients/store_client.ts";
import { check } from "./checkers/failures.ts";
import { contentsOf, digestOf, type Ledger } from "./checkers/ledger.ts";
import { WatchChecker } from "./checkers/watch_checker.ts";
import type { User } from "./user.ts";
import type { Scenario, Workload } from "./workload.ts";

const PREFIX = "data/numbers/";
const SHARED_KEY = `${PREFIX}shared`;
/** The prefix of the keys that are written once. */
export const WRITTEN_ONCE = `${PREFIX}once/`;
/** A count takes one folder, which fits into a page. */
const FOLDER_KEYS = 500;

/** One order of the writes explains every response. */
export const NUMBERS: Workload = {
  rule: "serializable",
  users: 6,
  pauseMs: 200,
  create: ({ ledger }) => new Numbers(ledger),
};

/** The numbers of one store. */
export class Numbers implements Scenario {
  readonly #ledger: Ledger;
  readonly #counts: (Count & { readonly prefix: string })[] = [];
  #keys = 0;
  #values = 0;

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  step(user: User): Promise<void> {
    const { draw } = user;
    return draw.weighted([
      [8, () => this.write(user)],
      [3, () => this.#read(user, keyOf(this.#keys - draw.between(0, 3)))],
      [2, () => this.write(user, SHARED_KEY)],
      [2, () => this.#read(user, SHARED_KEY)],
      [1, () => this.#writePair(user)],
      [1, () => this.#count(user, "linearizable")],
      [4, () => this.#count(user, "stale")],
      [1, () => this.#watch(user)],
    ])();
  }

  async verify({ kv }: User): Promise<void> {
    const entries = await Array.fromAsync(kv.list({ prefix: WRITTEN_ONCE, pageSize: 1_000 }));
    for (const { prefix, count, revision } of this.#counts.splice(0)) {
      const { length } = entries
        .filter(({ key, modRevision }) => modRevision <= revision && key.startsWith(prefix));
      check.serializable(count === length, `A read saw ${count} of ${length} at ${revision}`);
    }
  }

  /** Writes a new number, by default to a new key. */
  async write({ client }: User, key: string = keyOf(++this.#keys)): Promise<void> {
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
    const prefix = folderOf(this.#keys);
    const { count, revision } = await client.count(prefix, consistency);
    check.fresh(revision >= least, `A read had revision ${revision} after ${least} was known`);
    this.#ledger.revision = Math.max(this.#ledger.revision, revision);
    if (revision >= this.#ledger.firstRevision) this.#counts.push({ prefix, count, revision });
  }

  /** Watches for a while, and then until the last write of that time has come. */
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
        if (entries !== undefined) ledger.witnessAll(contentsOf(entries), { matches, revision });
      } else checker!.onMessage(message);
      if (message.kind === "change") user.options.hit?.("a watch delivers events");
      if (reached >= due) break;
    }
  }
}

function folderOf(number: number): string {
  return `${WRITTEN_ONCE}${Math.floor(number / FOLDER_KEYS)}/`;
}

function keyOf(number: number): string {
  return folderOf(number) + number;
}
