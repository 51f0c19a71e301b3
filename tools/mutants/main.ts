// Puts known bugs in, one by one, and sees whether each is found by what must find it:
// `deno task stress mutants --help`.

import { parseArgs } from "@std/cli/parse-args";
import { Copy } from "./copy.ts";
import { FAMILIES } from "./families.ts";
import { kill, type MutantResult } from "./kill.ts";
import type { Mutant } from "./mutant.ts";
import { choose, tenthOf } from "./choice.ts";
import { lineOf, markdownOf } from "./report.ts";
import { readFlags, usageError } from "../usage_error.ts";
import { parseInteger } from "../whole_number.ts";

const TASK = "stress mutants";

const HELP = `deno task stress mutants [flags]

--family NAME   only these bugs: ${Object.keys(FAMILIES).join(", ")}
--row ROW       only the bugs of this row of tools/mutants/CHECKLIST.md, as in E7
--tenth N       only each tenth bug, from the Nth on (0 to 9), or "today" for that of the day
--jobs N        how many at once (2)
--write         write the results to dist/mutants.md
--list          only say which bugs there are`;

const flags = parseArgs(Deno.args, {
  string: ["family", "row", "tenth", "jobs"],
  boolean: ["help", "write", "list"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) {
  console.log(HELP);
  Deno.exit(0);
}

const { tenth, chosen, jobs } = readFlags(TASK, () => {
  const tenth = flags.tenth === undefined ? null : tenthOf(flags.tenth, new Date());
  const { family = null, row = null } = flags;
  const chosen = choose(FAMILIES, { family, row, tenth });
  const jobs = parseInteger("jobs", { text: flags.jobs, base: 2, min: 1 });
  return { tenth, chosen, jobs };
});
if (tenth !== null) console.log(`tenth ${tenth}: ${chosen.length} bugs`);
if (flags.list) { for (const { bug, row } of chosen) console.log(`${row}: ${bug}`); }
else Deno.exit(await killAll(chosen) ? 0 : 1);

/** Tries all of them; returns whether each was killed by what must kill it. */
async function killAll(mutants: readonly Mutant[]): Promise<boolean> {
  const results: MutantResult[] = [];
  const left = [...mutants];
  const work = async () => {
    await using copy = await Copy.make();
    for (let next = left.shift(); next !== undefined; next = left.shift()) {
      const result = await kill(next, copy);
      results.push(result);
      console.log(`${String(results.length).padStart(3)}/${mutants.length} ${lineOf(result)}`);
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
  const survivors = results.filter(({ kind }) => kind !== "killed");
  console.log(`${results.length - survivors.length} of ${results.length} killed`);
  for (const result of survivors) console.log(lineOf(result));
  if (flags.write) await write(results);
  return survivors.length === 0;
}

/** Writes the results to a page under dist/. */
async function write(results: readonly MutantResult[]): Promise<void> {
  const path = new URL("../../dist/mutants.md", import.meta.url);
  await Deno.mkdir(new URL(".", path), { recursive: true });
  await Deno.writeTextFile(path, markdownOf(FAMILIES, results));
  console.log("The results are in dist/mutants.md");
}
