// Looks for a broken rule, inside a copy that may hold a mutant: told what to search on the command
// line as JSON, it answers with one line of JSON.

import { describePlan, planOf } from "@raftkv/sim";
import { Explorer, type StartName } from "@raftkv/sim/explore";
import { SIMULATORS } from "../sim/simulators.ts";
import type { Killer } from "./mutant.ts";

/** Options of a search. */
export type SearchOptions = Exclude<Killer, { harness: "test" }>;

/** Broken rule, and the seed or the number of events that it took. */
export interface Find {
  readonly rule: string;
  readonly after: number;
}

if (import.meta.main) {
  const find = await search(JSON.parse(Deno.args[0] as string) as SearchOptions);
  console.log(JSON.stringify(find));
}

async function search(options: SearchOptions): Promise<Find | null> {
  if (options.harness === "explore") return explore(options);
  const { from = 1, plan = [] } = options;
  const simulator = SIMULATORS[options.harness === "sim" ? "replicas" : options.harness];
  for (let seed = from; seed < from + options.seeds; seed++) {
    if (!plan.every((words) => describePlan(planOf(seed)).includes(words))) continue;
    const { violation } = await simulator.runSeed(seed, {});
    if (violation !== null) {
      // Where something did not happen in time, the states of the nodes do not matter.
      const [rule = ""] = violation.invariant.split(/,? within /);
      return { rule, after: seed };
    }
  }
  return null;
}

function explore({ depth, start }: Extract<SearchOptions, { harness: "explore" }>): Find | null {
  const bounds = { terms: 2, entries: 2, crashes: 1, reads: 1 };
  const search = new Explorer({ ...bounds, start: start as StartName, depth, states: Infinity });
  const { violation } = search.run();
  if (violation === null) return null;
  const [rule = ""] = violation.error.message.split(": {");
  return { rule, after: violation.path.length };
}
