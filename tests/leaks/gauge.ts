// Loaded before a node or a client, in Deno or in Node. At SIGUSR2 it collects the garbage, and writes
// what only the process itself can count into a file.

import { renameSync, writeFileSync } from "node:fs";
import process from "node:process";
import { heapDataBytes } from "../support/probes/heap.ts";

declare const gc: () => void;

const timers = new Set<unknown>();
const { setTimeout: start, clearTimeout: stop } = globalThis;
Object.assign(globalThis, {
  setTimeout(ring: (...args: unknown[]) => void, delayMs: number, ...args: unknown[]) {
    const timer = start(() => {
      timers.delete(timer);
      ring(...args);
    }, delayMs);
    timers.add(timer);
    return timer;
  },
  clearTimeout(timer: Parameters<typeof stop>[0]) {
    timers.delete(timer);
    stop(timer);
  },
});

/**
 * A listener counts until it or its signal is collected. Node's `fetch` gives all signals the same
 * function, which never is.
 */
let listeners: WeakRef<object>[][] = [];
let sweepAt = 1_000;
const { addEventListener } = AbortSignal.prototype;
Object.assign(AbortSignal.prototype, {
  addEventListener(...args: Parameters<typeof addEventListener>) {
    if (listeners.push([new WeakRef(args[1]), new WeakRef(this)]) > sweepAt) sweep();
    addEventListener.apply(this, args);
  },
});

function sweep(): void {
  listeners = listeners.filter((pair) => pair.every((each) => each.deref() !== undefined));
  sweepAt = 1_000 + 2 * listeners.length;
}

process.on("SIGUSR2", async () => {
  // Finalizers run between two collections.
  gc();
  sweep();
  await new Promise((resolve) => start(resolve, 1));
  gc();
  const counts = {
    heapBytes: heapDataBytes(),
    bufferBytes: process.memoryUsage().external,
    timers: timers.size,
    listeners: listeners.length,
    // Node queues the lookups for which it has no thread.
    lookups: process.getActiveResourcesInfo().filter((name) => name.includes("AddrInfo")).length,
  };
  const path = `${import.meta.dirname}/${process.pid}`;
  writeFileSync(path, JSON.stringify(counts));
  renameSync(path, `${path}.json`);
});
