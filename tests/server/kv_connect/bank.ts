// Transfers and counters by Deno's own client, with a book of what it was told.

import { assertEquals } from "@std/assert";
import { CounterBoundsChecker } from "../../../sim/nodes/workloads/checkers/tally.ts";
import { until } from "../../support/harness/until.ts";

const ACCOUNTS = 8;

/** Writes until it is audited. Each write has a receipt of its own, which counts its executions. */
export class Bank {
  readonly #kv: Deno.Kv;
  readonly #receipts: CounterBoundsChecker[] = [];
  readonly #workers: Promise<void>[];
  #isOpen = true;
  readonly errors: string[] = [];

  constructor(kv: Deno.Kv) {
    this.#kv = kv;
    this.#workers = Array.from({ length: 8 }, (_, worker) => this.#work(worker % 2 === 0));
  }

  /** Waits for further writes. */
  async progress(): Promise<void> {
    const goal = this.#receipts.length + 50;
    await until("further writes", () => this.#receipts.length >= goal);
  }

  /** Stops, and fails if money is lost, or a write was applied otherwise than its answer says. */
  async audit(): Promise<void> {
    this.#isOpen = false;
    await Promise.all(this.#workers);
    const balances = await Array.fromAsync(this.#kv.list<number>({ prefix: ["account"] }));
    assertEquals([balances.length > 0, balances.reduce((sum, { value }) => sum + value, 0)], [
      true,
      0,
    ]);
    const receipts = this.#kv.list<Deno.KvU64>({ prefix: ["receipt"] }, { batchSize: 500 });
    const counts = new Map(
      await Array.fromAsync(receipts, ({ key, value }) => [key[1], Number(value.value)] as const),
    );
    for (const [id, receipt] of this.#receipts.entries()) {
      await receipt.read(() => Promise.resolve(counts.get(id) ?? 0));
    }
  }

  async #work(transfers: boolean): Promise<void> {
    while (this.#isOpen) {
      const receipt = new CounterBoundsChecker("exactlyOnce");
      const id = this.#receipts.push(receipt) - 1;
      try {
        const atomic = this.#kv.atomic().sum(["receipt", id], 1n);
        if (transfers) {
          const [from, to] = await this.#kv.getMany<[number, number]>([["account", id % ACCOUNTS], [
            "account",
            (id + 3) % ACCOUNTS,
          ]]);
          atomic.check(from, to).set(from.key, (from.value ?? 0) - id).set(
            to.key,
            (to.value ?? 0) + id,
          );
        }
        await receipt.add(async () => (await atomic.commit()).ok);
      } catch (error) {
        this.errors.push(`${error}`);
      }
    }
  }
}
