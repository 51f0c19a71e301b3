// The CPU time of a machine's default snapshot, as a multiple of the time for the bytes of its JSON.
//
// Run it with `deno run -A bench/machine_bench.ts`.
//
// On two shared cores of an AMD EPYC, the multiple is 1.4 for documents and numbers, 2.0 for one
// dictionary, and 4.5 (0.2 s) for 300,000 small objects. Those cost most, because the node checks
// each for getters, symbol keys and a second reference.

import process from "node:process";
import { defineStateMachine } from "@raftkv/embed";
import { exitIfHelpIsWanted } from "./help.ts";

exitIfHelpIsWanted(import.meta);

const ROUNDS = 9;

function listOf<Item>(length: number, itemOf: (at: number) => Item): Item[] {
  return Array.from({ length }, (_, at) => itemOf(at));
}

/** States of about 10 MB. */
const STATES: Readonly<Record<string, () => unknown>> = {
  "small objects": () =>
    listOf(100_000, (at) => ({
      order: at,
      customer: `customer ${at}`,
      items: ["tea", "milk"],
      price: { currency: "EUR", cents: at % 900 },
    })),
  "documents of 1 KB": () => listOf(10_000, (at) => ({ at, text: `${at}`.padEnd(1_000, " text") })),
  "one dictionary": () => Object.fromEntries(listOf(350_000, (at) => [`key ${at}`, `value ${at}`])),
  "numbers": () => listOf(600_000, (at) => at / 7),
};

function cpuMsOf(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

function medianOf(numbers: readonly number[]): number {
  return numbers.toSorted((one, other) => one - other)[numbers.length >> 1]!;
}

for (const [name, initial] of Object.entries(STATES)) {
  const apply = (state: unknown) => ({ state, result: null });
  const machine = defineStateMachine({ initial, apply, query: () => null }).create();
  // A state of its own, in case a snapshot changes the speed of JSON.
  const plain = initial();
  const rounds = listOf(ROUNDS, () => ({
    jsonMs: cpuMsOf(() => new TextEncoder().encode(JSON.stringify(plain))),
    snapshotMs: cpuMsOf(() => [...machine.snapshot()]),
  }));
  const ratios = rounds.map(({ jsonMs, snapshotMs }) => snapshotMs / jsonMs);
  const ms = medianOf(rounds.map(({ snapshotMs }) => snapshotMs));
  console.log(
    `${name}: ${ms.toFixed(0)} ms, ${medianOf(ratios).toFixed(1)} times JSON, ` +
      `the first snapshot ${ratios[0]!.toFixed(1)} times`,
  );
}
