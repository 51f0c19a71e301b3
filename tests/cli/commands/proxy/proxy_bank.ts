// Transfers and counters of the built-in client behind a proxy, and of ours, while leaders fail.

/// <reference lib="deno.unstable" />

import { assert, assertEquals } from "@std/assert";
import { openKv } from "@raftkv/denokv";
import { Cluster } from "../../../support/harness/processes/cluster.ts";
import { until } from "../../../support/harness/until.ts";
import { openRemote } from "../../../support/harness/protocols/open_deno_kv.ts";
import { startProxy } from "../../../support/harness/processes/proxy_process.ts";

const ACCOUNTS = [0, 1, 2, 3, 4, 5].map((number) => ["account", number]);
const COUNTER = ["counter"];

/** Fails if a program gets an error, its books differ from the database, or its watch stops. */
export async function bankThrough(faults: readonly ("kill" | "hang")[]): Promise<void> {
  await using cluster = await Cluster.start();
  await using proxy = await startProxy(cluster.urls);
  using builtIn = await openRemote(proxy.url);
  await using denokv = await openKv({ endpoints: cluster.urls, database: "b", timeoutMs: 60_000 });
  const banks = [new Bank(builtIn), new Bank(denokv)];
  const progress = () => Promise.all(banks.map((bank) => bank.progress()));
  for (const fault of faults) {
    await Promise.all(banks.map((bank) => bank.rest()));
    const leader = await cluster.leader();
    for (const bank of banks) bank.work();
    await progress();
    if (fault === "kill") await leader.kill();
    else leader.pause();
    await progress();
    if (fault === "kill") leader.start();
    else leader.resume();
  }
  for (const bank of banks) await bank.audit();
  proxy.signal("SIGTERM");
  assertEquals((await proxy.ended).code, 0, proxy.stderr);
}

/** A program that keeps books of what the database has acknowledged. */
class Bank {
  readonly #kv: Deno.Kv;
  readonly #balances = ACCOUNTS.map(() => 0);
  readonly #errors: unknown[] = [];
  readonly #watch: ReadableStreamDefaultReader<[Deno.KvEntryMaybe<unknown>]>;
  #workers: Promise<unknown>[] = [];
  #isWorking = false;
  #counted = 0;
  #watched = 0;

  constructor(kv: Deno.Kv) {
    this.#kv = kv;
    this.#watch = kv.watch([COUNTER]).getReader();
    this.#follow().catch((error) => this.#errors.push(error));
  }

  work(): void {
    this.#isWorking = true;
    this.#workers = ACCOUNTS.map((_, from) =>
      this.#workFor(from).catch((error) => this.#errors.push(error))
    );
  }

  async rest(): Promise<void> {
    this.#isWorking = false;
    await Promise.all(this.#workers);
  }

  async progress(): Promise<void> {
    const goal = this.#counted + 20;
    await until("writes to reach the watch", () => this.#watched > goal || this.#errors.length > 0);
    assertEquals(this.#errors, []);
  }

  async audit(): Promise<void> {
    await this.rest();
    const stored = (await this.#kv.getMany([COUNTER, ...ACCOUNTS])).map(({ value }) =>
      Number(value)
    );
    assertEquals([this.#errors, stored], [[], [this.#counted, ...this.#balances]]);
    await until("the watch to see the last write", () => this.#watched === this.#counted);
    await this.#watch.cancel();
  }

  async #workFor(from: number): Promise<void> {
    const to = (from + 1) % ACCOUNTS.length;
    while (this.#isWorking) {
      await this.#kv.atomic().sum(COUNTER, 1n).commit();
      this.#counted += 1;
      const amount = this.#counted;
      const [payer, payee] = await this.#kv.getMany<[number, number]>([
        ACCOUNTS[from]!,
        ACCOUNTS[to]!,
      ]);
      const { ok } = await this.#kv.atomic().check(payer, payee)
        .set(payer.key, Number(payer.value) - amount)
        .set(payee.key, Number(payee.value) + amount)
        .commit();
      if (!ok) continue;
      this.#balances[from]! -= amount;
      this.#balances[to]! += amount;
    }
  }

  async #follow(): Promise<void> {
    for (let next = await this.#watch.read(); !next.done; next = await this.#watch.read()) {
      const count = Number(next.value[0].value);
      assert(count >= this.#watched, "The watch went back");
      this.#watched = count;
    }
  }
}
