// Loads on a leader: the keys that they use, and the generators' results.

import { cpuUsage } from "node:process";
import { run } from "../../tools/run.ts";
import { quantile } from "./statistics.ts";

/** Keys of a load that uses more than one. */
export const KEYS = 10_000;
/** The value of each key. */
export const VALUE: string = "v".repeat(256);

/** Returns the name of the key of this number. */
export function keyOf(number: number): string {
  return `key-${`${number}`.padStart(5, "0")}`;
}

/** Clients that send a request for each answer. */
export interface Load {
  readonly operation: "put" | "get";
  /** Connections. */
  readonly clients: number;
  /** Requests that a client keeps in flight on its connection. */
  readonly inFlight: number;
  /** Whether a system that has both versions of HTTP gets the second. */
  readonly isHttp2?: boolean;
  readonly seconds: number;
}

/** Rate and latencies of a load. */
export interface LoadResult {
  /** Responses a second. */
  readonly rate: number;
  /** The median latency, in milliseconds. */
  readonly p50Ms: number;
  /** The 99th percentile of the latency, in milliseconds. */
  readonly p99Ms: number;
  /** The share of one core that the generator used. */
  readonly generatorCores: number;
}

/**
 * Runs a generator of its own process for `seconds`.
 *
 * @throws if it fails
 */
export async function runGenerator(
  program: string,
  { args, seconds }: { readonly args: readonly string[]; readonly seconds: number },
): Promise<{ readonly said: string; readonly generatorCores: number }> {
  // h2load never ends if a server stalls while its clients connect.
  const script = `TIMEFORMAT="cpu %U %S"; time timeout --verbose ${seconds + 60} "$@"`;
  const { code, stdout, stderr } = await run("bash", ["-c", script, "bash", program, ...args]);
  const said = stdout + stderr;
  const [, user, system] = /^cpu ([\d.]+) ([\d.]+)$/m.exec(said) ?? [];
  if (code !== 0 || user === undefined) throw new Error(`Cannot use ${program}: ${said}`);
  return { said, generatorCores: (Number(user) + Number(system)) / seconds };
}

/** Measures a load that this process generates: `work` adds the latency of each response. */
export async function measured(work: (latencies: number[]) => Promise<void>): Promise<LoadResult> {
  const latencies: number[] = [];
  const startMs = performance.now();
  const before = cpuUsage();
  await work(latencies);
  const elapsedMs = performance.now() - startMs;
  const { user, system } = cpuUsage(before);
  latencies.sort((a, b) => a - b);
  return {
    rate: latencies.length / (elapsedMs / 1_000),
    p50Ms: quantile(latencies, 0.5),
    p99Ms: quantile(latencies, 0.99),
    generatorCores: (user + system) / 1_000 / elapsedMs,
  };
}

/** Returns the duration of some work in seconds. */
export async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1_000;
}
