// Requests at a fixed rate, whether or not earlier ones were answered. A latency counts from the
// moment the request was due, not from when it was sent, so a stall counts for every request that was
// due in it (no coordinated omission).

import { quantile } from "./statistics.ts";

/** Latencies of the requests, and the failures. */
export interface OpenLoopResult {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  /** Requests that failed. */
  readonly failed: number;
}

/** Calls `send` `rate` times a second for `seconds`, and longer until `isOver` returns true. */
export async function openLoop(
  send: (number: number) => Promise<void>,
  { rate, seconds, isOver = () => true }: {
    readonly rate: number;
    readonly seconds: number;
    readonly isOver?: () => boolean;
  },
): Promise<OpenLoopResult> {
  const startMs = performance.now();
  const latencies: number[] = [];
  let failed = 0;
  const one = async (number: number, dueMs: number) => {
    try {
      await send(number);
      latencies.push(performance.now() - dueMs);
    } catch {
      failed += 1;
    }
  };
  const underWay: Promise<void>[] = [];
  for (let sent = 0; sent < rate * seconds || !isOver();) {
    const due = (performance.now() - startMs) * rate / 1_000;
    for (; sent < due; sent++) underWay.push(one(sent, startMs + sent * 1_000 / rate));
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  await Promise.all(underWay);
  latencies.sort((a, b) => a - b);
  return {
    p50Ms: quantile(latencies, 0.5),
    p99Ms: quantile(latencies, 0.99),
    maxMs: latencies.at(-1) ?? NaN,
    failed,
  };
}
