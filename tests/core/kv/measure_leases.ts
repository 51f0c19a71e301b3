// A program that fills tables of leases in several ways, and prints the estimated and the real memory of
// each. It needs `--v8-flags=--expose-gc`.

import type { Key } from "@raftkv/core/kv";
import { LeaseTable } from "../../../core/kv/leases/lease_table.ts";
import { heapDataBytes } from "../../support/probes/heap.ts";

/** One line of the output. The figures are bytes for each lease, or each key if there are more keys. */
export interface MeasuredLeases {
  readonly name: string;
  readonly estimated: number;
  readonly heap: number;
  readonly buffers: number;
  readonly keyBytes: number;
}

declare function gc(): void;

const COUNT = 50_000;
const KEY_BYTES = 40;

const keyAt = (at: number) => `session/${scatter(at)}`.padEnd(KEY_BYTES, "k") as Key;

function scatter(at: number): number {
  const mixed = Math.imul(at, 0x9e37_79b1);
  return Math.imul(mixed ^ mixed >>> 15, 0x85eb_ca77) >>> 0;
}

function addSessions(table: LeaseTable, from: number, to: number): void {
  for (let id = from; id <= to; id++) {
    table.set({ id, ttlMs: 1, expiresMs: scatter(id), isImplicit: true });
    table.attach(id, keyAt(id));
  }
}

/** Each load leaves `COUNT` leases or keys. */
const LOADS: Readonly<Record<string, (table: LeaseTable) => void>> = {
  "sessions": (table) => addSessions(table, 1, COUNT),
  "overwritten sessions": (table) => {
    addSessions(table, 1, COUNT);
    const ids = table.ids(0, COUNT);
    for (let id = COUNT + 1; id <= 4 * COUNT; id++) {
      const at = scatter(id) % COUNT;
      addSessions(table, id, id);
      table.detach(ids[at]!, keyAt(ids[at]!));
      ids[at] = id;
    }
  },
  "mostly expired sessions": (table) => {
    addSessions(table, 1, 4 * COUNT);
    while (table.size > COUNT) table.end(table.first()!);
  },
  "granted leases": (table) => {
    for (let at = 1; at <= COUNT; at++) {
      table.set({ id: scatter(at), ttlMs: 1, expiresMs: at, isImplicit: false });
    }
  },
  "one lease with descending keys": (table) => {
    table.set({ id: 1, ttlMs: 1, expiresMs: 1, isImplicit: false });
    for (let at = 0; at < COUNT; at++) {
      table.attach(1, `${at < 128 ? `a${at}` : `b${90_000 - at}`}`.padEnd(KEY_BYTES) as Key);
    }
  },
};

function realBytes(): { heap: number; buffers: number } {
  // The second collection waits until the first has freed its buffers.
  gc();
  gc();
  return { heap: heapDataBytes(), buffers: Deno.memoryUsage().external };
}

/** The table under measurement. Nothing else refers to it. */
const tables: LeaseTable[] = [];

function fill(load: (table: LeaseTable) => void): Pick<MeasuredLeases, "estimated" | "keyBytes"> {
  const table = new LeaseTable();
  load(table);
  tables.push(table);
  const keyBytes = table.keysOf(table.ids(0, 1)[0]!)[0]?.length ?? 0;
  return { estimated: table.heapBytes / COUNT, keyBytes };
}

for (const [name, load] of Object.entries(LOADS)) {
  const figures = fill(load);
  const full = realBytes();
  tables.length = 0;
  const empty = realBytes();
  const heap = (full.heap - empty.heap) / COUNT;
  const buffers = (full.buffers - empty.buffers) / COUNT;
  console.log(JSON.stringify({ name, ...figures, heap, buffers } satisfies MeasuredLeases));
}
