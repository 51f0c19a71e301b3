// The table of leases, compared with a plain model and with the heap.

import { assert, assertAlmostEquals, assertEquals, assertLessOrEqual } from "@std/assert";
import * as fc from "fast-check";
import type { Key } from "@raftkv/core/kv";
import type { Lease, LeaseReader } from "../../../core/kv/leases/lease.ts";
import { LeaseTable } from "../../../core/kv/leases/lease_table.ts";
import { heavy } from "../../support/heavy.ts";
import { HEAP_MEASURING_FLAGS } from "../../support/probes/heap.ts";
import type { MeasuredLeases } from "./measure_leases.ts";

/** Changes a table and a model of it alike, by a stream of random numbers. */
class Pair {
  readonly table = new LeaseTable();
  readonly leases = new Map<number, Lease>();
  readonly #keys = new Map<number, Set<Key>>();
  readonly #dice: Iterator<number>;
  #lastId = 0;

  constructor(dice: Iterator<number>) {
    this.#dice = dice;
  }

  /** Adds private leases with ascending ids, and granted ones with scattered ids. */
  add(count: number): void {
    for (let left = count; left > 0; left--) {
      const times = { ttlMs: 1 + this.#below(9) * 1e12, expiresMs: this.#below(40) };
      const kind = this.#below(4);
      const id = kind < 2 ? ++this.#lastId : Number.MAX_SAFE_INTEGER - this.#below(2_000);
      const alias = BigInt.asIntN(64, BigInt(this.#below(1e6)) * 0x9e37_79b9_7f4a_7c15n);
      const extra = [{}, { deadlineRevision: this.#below(3) }, {}, { alias }][kind];
      this.#set({ id, ...times, isImplicit: kind < 2, ...extra });
      if (kind < 2) this.#attach(id);
    }
  }

  renew(count: number): void {
    for (const { deadlineRevision: _, ...lease } of this.#some(count)) {
      this.#set({ ...lease, expiresMs: lease.expiresMs + this.#below(40) });
    }
  }

  /** Attaches keys to one granted lease. */
  attach(count: number): void {
    const lease = this.#some(20).find(({ isImplicit }) => !isImplicit);
    for (let left = count; lease !== undefined && left > 0; left--) this.#attach(lease.id);
  }

  /** Detaches most keys of some leases. */
  detach(count: number): void {
    for (const { id, isImplicit } of this.#some(count)) {
      for (const key of this.#keys.get(id)!) {
        if (this.#below(8) === 0) continue;
        this.table.detach(id, key);
        this.#keys.get(id)!.delete(key);
        if (isImplicit) this.#forget(id);
      }
    }
  }

  revoke(count: number): void {
    for (const lease of this.#some(count)) this.#end(lease);
  }

  expire(count: number): void {
    for (const lease of this.#byExpiry(false).slice(0, count)) {
      assertEquals(this.table.first(), lease);
      this.#end(lease);
    }
  }

  check(): void {
    const { table } = this;
    assertSameLeases(table, this.leases);
    let memoryBytes = 0;
    for (const { id, isImplicit } of this.leases.values()) {
      const keys = [...this.#keys.get(id)!].sort();
      const bytes = keys.join("").length;
      const from = this.#key();
      assertEquals(
        JSON.stringify([
          table.keysOf(id),
          table.countOf(id),
          table.keyBytesOf(id),
          table.keyFrom(id, from),
        ]),
        JSON.stringify([
          keys,
          keys.length,
          isImplicit ? 0 : bytes,
          keys.find((key) => key >= from),
        ]),
      );
      // Stores have been filled by these figures, so higher ones would make some full.
      memoryBytes += (isImplicit ? 224 : 272) + 128 * keys.length + 2 * bytes;
    }
    assertEquals(table.memoryBytes, memoryBytes);
    assertEquals(table.nextExpiryMs, this.#byExpiry(false)[0]?.expiresMs ?? Infinity);
    this.#checkDeadlines({ timeMs: this.#below(40), revision: this.#below(3) });
  }

  #checkDeadlines(time: { timeMs: number; revision: number }): void {
    const all = this.#byExpiry(true);
    assertEquals(this.table.nextDeadlineMs, all[0]?.expiresMs ?? Infinity);
    const due = all.filter(({ expiresMs }) => expiresMs <= time.timeMs);
    const start = due.findIndex(({ deadlineRevision }) => deadlineRevision! <= time.revision);
    const rest = start < 0 ? [] : due.slice(start);
    const end = rest.findIndex(({ expiresMs, deadlineRevision }) =>
      expiresMs !== rest[0]!.expiresMs || deadlineRevision !== rest[0]!.deadlineRevision
    );
    assertEquals(this.table.firstPassed(time), end < 0 ? rest : rest.slice(0, end));
  }

  #byExpiry(hasDeadline: boolean): Lease[] {
    return [...this.leases.values()]
      .filter(({ deadlineRevision }) => (deadlineRevision !== undefined) === hasDeadline)
      .sort((a, b) => a.expiresMs - b.expiresMs || a.id - b.id);
  }

  #set(lease: Lease): void {
    this.table.set(lease);
    this.leases.set(lease.id, lease);
    if (!this.#keys.has(lease.id)) this.#keys.set(lease.id, new Set());
  }

  #attach(id: number): void {
    const key = this.#key();
    this.table.attach(id, key);
    this.#keys.get(id)!.add(key);
  }

  #end(lease: Lease): void {
    assertEquals(this.table.end(lease), [...this.#keys.get(lease.id)!].sort());
    this.#forget(lease.id);
    assertEquals([this.table.get(lease.id), this.table.countOf(lease.id)], [undefined, 0]);
  }

  #forget(id: number): void {
    this.leases.delete(id);
    this.#keys.delete(id);
  }

  /** Returns about `count` leases. */
  #some(count: number): Lease[] {
    return [...this.leases.values()].filter(() => this.#below(this.leases.size) < count);
  }

  /** Returns a key that may be a prefix of others, has any bytes, and is sometimes long. */
  #key(): Key {
    const text = this.#below(3_000).toString(3).replaceAll("0", "\0").replaceAll("2", "\xff");
    return text.padEnd(this.#below(5) === 0 ? this.#below(2_048) : 0, "k") as Key;
  }

  #below(limit: number): number {
    return this.#dice.next().value % limit;
  }
}

function assertSameLeases(reader: LeaseReader, model: ReadonlyMap<number, Lease>): void {
  const ids = [...model.keys()].sort((a, b) => a - b);
  const half = ids.length >> 1;
  assertEquals([reader.size, reader.ids(0, Infinity)], [ids.length, ids]);
  assertEquals(reader.ids(ids[half] ?? 0, 130), ids.slice(half + 1, half + 131));
  assertEquals(reader.ids(ids.at(-1) ?? 0, 1), []);
  for (const id of ids) assertEquals(reader.get(id), model.get(id));
}

/** Yields pseudo-random integers below 2^31. */
function* diceOf(seed: number): Generator<number> {
  for (let state = seed;;) yield state = state * 48_271 % 2_147_483_647;
}

Deno.test(
  "the table of leases agrees with a plain model, and its views never change",
  heavy,
  async () => {
    const step = fc.tuple(
      fc.constantFrom("add", "add", "renew", "attach", "detach", "revoke", "expire", "view"),
      fc.constantFrom(1, 30, 200, 700),
    );
    const steps = fc.array(step, { minLength: 16, maxLength: 16 });
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 2 ** 30 }), steps, (seed, steps) => {
        const pair = new Pair(diceOf(seed));
        const views: [LeaseReader, Map<number, Lease>][] = [];
        pair.add(500);
        for (const [action, count] of steps) {
          if (action === "view") views.push([pair.table.view(), new Map(pair.leases)]);
          else pair[action](count);
          pair.check();
        }
        views.push([pair.table.view(), new Map(pair.leases)]);
        pair.renew(100);
        pair.revoke(Infinity);
        pair.check();
        for (const [view, model] of views) assertSameLeases(view, model);
      }),
      { numRuns: 15 },
    );
  },
);

Deno.test(
  "a lease and its key take about 100 bytes besides the key, mostly off the heap, as heapBytes estimates",
  heavy,
  async () => {
    const args = [
      "run",
      "--quiet",
      HEAP_MEASURING_FLAGS,
      import.meta.resolve("./measure_leases.ts"),
    ];
    const { stdout, success } = await new Deno.Command(Deno.execPath(), { args, stderr: "inherit" })
      .output();
    assert(success);
    for (const line of new TextDecoder().decode(stdout).trim().split("\n")) {
      const { estimated, heap, buffers, keyBytes }: MeasuredLeases = JSON.parse(line);
      assertAlmostEquals(estimated, heap + buffers, 0.1 * estimated, line);
      assertLessOrEqual(heap + buffers - keyBytes, 110, line);
      assertLessOrEqual(heap, 25, line);
    }
  },
);
