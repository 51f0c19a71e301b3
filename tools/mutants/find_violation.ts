// Looks for a broken rule, inside a copy that may hold a mutant: told what to search on the command
// line as JSON, it answers with one line of JSON.

import { Explorer, type StartName } from "@raftkv/sim/explore";
import { type Simulator, SIMULATORS } from "../sim/simulators.ts";
import type { Killer } from "./mutant.ts";

/** Options of a search. */
export type SearchOptions = Exclude<Killer, { harness: "test" }>;

/** Broken rule, and the seed or the number of events that it took. */
export interface Find {
  readonly rule: string;
  readonly after: number;
}

/** Ends the search for a plan that no seed has. */
const PLANS_MAX = 200_000;

if (import.meta.main) {
  const find = await search(JSON.parse(Deno.args[0] as string) as SearchOptions);
  console.log(JSON.stringify(find));
}

async function search(options: SearchOptions): Promise<Find | null> {
  if (options.harness === "explore") return explore(options);
  const { only, stormMsMax = Infinity } = options;
  const simulator = SIMULATORS[options.harness === "sim" ? "replicas" : options.harness];
  const names = simulator.faults.map(({ name }) => name);
  const without = only === undefined ? [] : names.filter((name) => !only.includes(name));
  for (const seed of fittingSeeds(simulator, options).take(options.seeds)) {
    const { violation } = await simulator.runSeed(seed, { without, stormMsMax });
    if (violation !== null) {
      // Where something did not happen in time, the states of the nodes do not matter.
      const [rule = ""] = violation.invariant.split(/,? within /);
      return { rule, after: seed };
    }
  }
  return null;
}

/** Yields the seeds whose plans have all that the search asks for. */
function* fittingSeeds(
  simulator: Simulator,
  { from = 1, plan = [], only = [] }: Exclude<SearchOptions, { harness: "explore" }>,
): Generator<number> {
  for (let seed = from; seed < from + PLANS_MAX; seed++) {
    const { faults } = simulator.planOf(seed, {});
    if (!only.every((name) => faults.includes(name))) continue;
    if (plan.every((words) => simulator.describePlan(seed).includes(words))) yield seed;
  }
  throw new RangeError(`Cannot find enough plans with: ${[...plan, ...only].join(", ")}`);
}

function explore({ depth, start }: Extract<SearchOptions, { harness: "explore" }>): Find | null {
  const bounds = { terms: 2, entries: 2, crashes: 1, reads: 1 };
  const search = new Explorer({ ...bounds, start: start as StartName, depth, states: Infinity });
  const { violation } = search.run();
  if (violation === null) return null;
  const [rule = ""] = violation.error.message.split(": {");
  return { rule, after: violation.path.length };
}
