// Prints the bytes of heap that a store takes for each key. It needs --expose-gc.

import { KvStateMachine } from "@raftkv/core/kv";
import { Log, put } from "./apply.ts";

/** The output, by the order in which the keys were written. */
export type BytesPerKey = Readonly<Record<string, number>>;

declare const gc: () => void;

const [KEYS, BATCH] = [64_000, 128];

const ORDERS: Record<string, (at: number) => number> = {
  ascending: (at) => at,
  descending: (at) => KEYS - at,
  scattered: (at) => at * 7_919 % KEYS,
};

function filled(numberOf: (at: number) => number): KvStateMachine {
  const [machine, log] = [new KvStateMachine(), new Log()];
  for (let first = 0; first < KEYS; first += BATCH) {
    const keys = Array.from({ length: BATCH }, (_, at) => `key-${1e8 + numberOf(first + at)}`);
    log.apply(machine, { kind: "commit", operations: keys.map((key) => put(key, "v")) });
  }
  return machine;
}

function heapBytes(): number {
  gc();
  return Deno.memoryUsage().heapUsed;
}

// The first store pays for the compiled code.
const stores = [filled((at) => at)];
const results = Object.entries(ORDERS).map(([order, numberOf]) => {
  const beforeBytes = heapBytes();
  stores.push(filled(numberOf));
  return [order, (heapBytes() - beforeBytes) / stores.at(-1)!.size];
});
console.log(JSON.stringify(Object.fromEntries(results)));
