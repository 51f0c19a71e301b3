// The figures as text: a line for each event, and a table for each fleet.

import { figure, markdownOf } from "../compare/table.ts";
import { missesOf } from "./aims.ts";
import type { Options, Trial } from "./options.ts";
import { EVENT_NAMES, type FigureName, FIGURES, type Outcome } from "./outcome.ts";

/** One run of one fleet on one system. */
export interface RunResult {
  readonly trial: Trial;
  /** Its number, from 1. */
  readonly run: number;
  readonly outcomes: readonly Outcome[];
  /** The message of the error that ended it, or null. */
  readonly failure: string | null;
}

const FIGURE_NAMES = Object.keys(FIGURES) as FigureName[];

/** Names a fleet. */
export function titleOf({ language, size }: Trial): string {
  return `${size.toLocaleString("en-US")} clients of ${language === "go" ? "Go" : "TypeScript"}`;
}

/** Returns the figures, the missed aims and the remarks of an event. */
export function progressOf(outcome: Outcome): string {
  const { event, figures, remarks } = outcome;
  const parts = FIGURE_NAMES.filter((name) => name in figures).map((name) => {
    const [label, unit] = FIGURES[name];
    return `${label} ${cellOf(name, figures[name])} ${unit.replace("1/s", "a second")}`.trimEnd();
  });
  const misses = missesOf(outcome).map((aim) => `Missed: ${aim}`);
  return [`${event}: ${parts.join("; ")}`, ...misses, ...remarks].join("\n           ");
}

/** Returns the figures of all runs as Markdown, with the remarks and RaftKV's missed aims. */
export function summaryOf(
  results: readonly RunResult[],
  { slowPercent }: Pick<Options, "slowPercent">,
): string {
  const slowed = slowPercent === undefined ? "" : `, each node held to ${slowPercent}% of a core`;
  const fleets = Map.groupBy(results, ({ trial }) => titleOf(trial));
  const sections = [...fleets].flatMap(([title, ofFleet]) => [
    title + slowed,
    tableOf(ofFleet),
    ofFleet.flatMap(remarksOf).join("\n"),
  ]);
  return [...sections, verdictOf(results)].filter((text) => text !== "").join("\n\n");
}

/** The table has a column for each run of each system. */
function tableOf(results: readonly RunResult[]): string {
  const columns = [...Map.groupBy(results, ({ trial }) => trial.system).values()].flat();
  const lines = EVENT_NAMES.flatMap((event) =>
    FIGURE_NAMES.flatMap((name) => {
      const values = columns.map(({ outcomes }) =>
        outcomes.find((outcome) => outcome.event === event)?.figures[name]
      );
      if (values.every((value) => value === undefined)) return [];
      const [label, unit] = FIGURES[name];
      return [[`${event}: ${label}`, unit, ...values.map((value) => cellOf(name, value))]];
    })
  );
  const heads = columns.map(({ trial, run }) => `${trial.system} ${run}`);
  return markdownOf(["Event", "Unit", ...heads], lines);
}

function cellOf(name: FigureName, value: number | undefined): string {
  if (value === undefined) return "";
  if (Number.isNaN(value)) return "?";
  const [, unit] = FIGURES[name];
  if (unit === "%" || unit === "") return Math.floor(value).toLocaleString("en-US");
  return unit === "cores" ? value.toFixed(2) : figure(value);
}

function remarksOf({ trial, run, outcomes, failure }: RunResult): string[] {
  const where = `- ${trial.system} ${run}`;
  return [
    ...outcomes.flatMap(({ event, remarks }) =>
      remarks.map((remark) => `${where}, ${event}: ${remark}`)
    ),
    ...failure === null ? [] : [`${where} has failed: ${failure}`],
  ];
}

function verdictOf(results: readonly RunResult[]): string {
  const own = results.filter(({ trial }) => trial.system === "RaftKV");
  if (own.length === 0) return "";
  const misses = own.flatMap(({ trial, run, outcomes, failure }) => {
    const where = `- ${titleOf(trial)}, run ${run}`;
    return [
      ...outcomes.flatMap((outcome) =>
        missesOf(outcome).map((aim) => `${where}, ${outcome.event}: ${aim}`)
      ),
      ...failure === null ? [] : [`${where}: a complete run`],
    ];
  });
  if (misses.length === 0) return "RaftKV has met the aims of these events in every run.";
  return `RaftKV has missed these aims:\n\n${misses.join("\n")}`;
}
