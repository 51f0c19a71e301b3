// Results of the mutants, as lines and as a Markdown page.

import type { Families } from "./families.ts";
import type { MutantResult } from "./kill.ts";
import type { Mutant } from "./mutant.ts";

/** Returns one result as a line. */
export function lineOf({ after, by, kind, mutant, seconds }: MutantResult): string {
  const count = after === null ? "" : ` after ${after}`;
  const label = { killed: "killed", alive: "ALIVE ", wrong: "WRONG " }[kind];
  return `${label} ${mutant.row}: ${mutant.bug} (${by}${count}, ${seconds.toFixed(1)} s)`;
}

/** Returns the results as a Markdown page, with a table for each family. */
export function markdownOf(families: Families, results: readonly MutantResult[]): string {
  const killed = results.filter(({ kind }) => kind === "killed").length;
  const lines = [
    "# Mutants",
    "",
    `**${killed} of ${results.length} killed.** _Took_ counts seeds of the simulator or events of`,
    "the explorer.",
  ];
  for (const { title, mutants, excused } of Object.values(families)) {
    lines.push("", `## ${title}`, "", "| row | bug | found by | took |", "| - | - | - | - |");
    for (const mutant of mutants) lines.push(rowOf(mutant, results));
    const tested = mutants.flatMap(({ bug, killer, row }) => {
      return killer.harness === "test" && killer.why !== undefined
        ? [`- ${row}, ${bug}: ${killer.why}`]
        : [];
    });
    if (tested.length > 0) lines.push("", "Found by a test alone, because:", "", ...tested);
    if (excused.length > 0) lines.push("", "Not put in:", "");
    for (const { row, why } of excused) lines.push(`- ${row}: ${why}`);
  }
  return lines.join("\n") + "\n";
}

function rowOf(mutant: Mutant, results: readonly MutantResult[]): string {
  const result = results.find((each) => each.mutant === mutant);
  const [found, took] = result === undefined ? ["**not tried**", ""] : cellsOf(result);
  return `| ${mutant.row} | ${mutant.bug} | ${found} | ${took} |`;
}

function cellsOf({ after, by, kind, mutant }: MutantResult): [found: string, took: string] {
  const { harness } = mutant.killer;
  const found = kind === "killed" ? `${HARNESSES[harness]}: ${by}` : `**${kind}**: ${by}`;
  const unit = harness === "explore" ? "event" : "seed";
  const took = after === null ? "" : `${after} ${unit}${after === 1 ? "" : "s"}`;
  return [found.replaceAll("|", "/"), took];
}

const HARNESSES = {
  nodes: "simulator of nodes",
  machine: "simulator of a machine",
  liveness: "simulator under lasting slowness",
  sim: "simulator",
  explore: "explorer",
  test: "test",
} as const;
