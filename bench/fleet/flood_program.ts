// The program with the other token: small puts over gRPC. It gets its settings as JSON in the variable
// FLOOD, and prints a line when it has connected, and one with its rates. `h2load` cannot do this job,
// since it takes a refused call for a success.

import { setTimeout as sleep } from "node:timers/promises";
import { putCall } from "../compare/grpc.ts";
import { GrpcCaller } from "../compare/grpc_caller.ts";
import { VALUE } from "../compare/load.ts";
import type { Access } from "./store_reader.ts";

/** The length of a load, and its puts a second. Without a rate, each answer brings the next put. */
export interface FloodShape {
  /** The time before the puts count. */
  readonly warmUpSeconds: number;
  readonly seconds: number;
  readonly rate?: number;
}

/** The puts a second that were sent, and those that succeeded within their deadline. */
export interface FloodRates {
  readonly offeredRate: number;
  readonly servedRate: number;
}

const DEADLINE_MS = 5_000;
const CLOSED_LOOP = { connections: 90, inFlight: 4 };
const OPEN_LOOP = { connections: 300, tickMs: 10 };
const PUT = putCall("flood", VALUE);

const { endpoints, ca, token, warmUpSeconds, seconds, rate }: Access & FloodShape = JSON.parse(
  Deno.env.get("FLOOD")!,
);
const { connections } = rate === undefined ? CLOSED_LOOP : OPEN_LOOP;
const callers = await Promise.all(Array.from({ length: connections }, (_, at) => {
  const url = endpoints[at % endpoints.length]!;
  return GrpcCaller.connect({ url, tls: { ca }, token, timeoutMs: DEADLINE_MS });
}));
// Thousands of puts a second are refused, and a trace for each would take CPU time from the nodes.
Error.stackTraceLimit = 0;

console.log("connected");

const counts = { offered: 0, served: 0 };
if (rate === undefined) callers.forEach(startClosedLoop);
else startOpenLoop(rate);
await sleep(1_000 * warmUpSeconds);
const before = { ...counts, ms: performance.now() };
await sleep(1_000 * seconds);
const countedSeconds = (performance.now() - before.ms) / 1_000;
const rates: FloodRates = {
  offeredRate: (counts.offered - before.offered) / countedSeconds,
  servedRate: (counts.served - before.served) / countedSeconds,
};
console.log(JSON.stringify(rates));
Deno.exit(0);

/** Sends and counts a put. Returns whether it has succeeded, however late. */
function maybePut(caller: GrpcCaller): Promise<boolean> {
  const deadlineMs = performance.now() + DEADLINE_MS;
  counts.offered += 1;
  return caller.call(PUT).then(() => {
    if (performance.now() <= deadlineMs) counts.served += 1;
    return true;
  }, () => false);
}

function startClosedLoop(caller: GrpcCaller): void {
  const repeat = async () => {
    // A closed connection fails at once, and would keep the timers from running.
    for (;;) if (!await maybePut(caller)) await sleep(1);
  };
  for (let at = 0; at < CLOSED_LOOP.inFlight; at++) void repeat();
}

function startOpenLoop(rate: number): void {
  const startMs = performance.now();
  setInterval(() => {
    const due = rate * (performance.now() - startMs) / 1_000;
    while (counts.offered < due) void maybePut(callers[counts.offered % connections]!);
  }, OPEN_LOOP.tickMs);
}
