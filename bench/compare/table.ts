// The result as a table for documents.

import { type Spread, spreadOf } from "./statistics.ts";
import type { BySystem, SystemName } from "./system.ts";

/** One line of the result. */
export interface Row {
  readonly work: string;
  readonly unit: string;
  /** Medians and ranges; a column without an entry was not measured. */
  readonly figures: BySystem<Spread>;
  /** The figure of each round, in their order. */
  readonly rounds: BySystem<readonly number[]>;
  /** Medians of the cores that the load generators used; empty if there was no load. */
  readonly generatorCores: BySystem<number>;
}

/**
 * Divides RaftKV's figure by that of another column in each round; null if either is absent. Only figures of
 * one round are compared, since the speed of a shared host drifts.
 */
function ratiosTo(column: SystemName, { rounds }: Row): number[] | null {
  const [own, other] = [rounds.RaftKV, rounds[column]];
  if (own === undefined || other === undefined) return null;
  return own.slice(0, other.length).map((figure, round) => figure / other[round]!);
}

/** Returns the median of the rounds' ratios of RaftKV to another column; null if either is absent. */
export function ratioTo(column: SystemName, row: Row): number | null {
  const ratios = ratiosTo(column, row);
  return ratios === null ? null : spreadOf(ratios).median;
}

/** A smaller difference in a round decides nothing. */
const TIE_SHARE = 0.05;

/**
 * Compares RaftKV with another column; null if either is absent. It is a tie unless one of them wins every
 * round by more than 5%.
 */
export function standingTo(column: SystemName, row: Row): "ahead" | "tie" | "behind" | null {
  const gains = ratiosTo(column, row)?.map((ratio) => row.unit === "1/s" ? ratio - 1 : 1 - ratio);
  if (gains === undefined) return null;
  if (gains.every((gain) => gain > TIE_SHARE)) return "ahead";
  return gains.every((gain) => gain < -TIE_SHARE) ? "behind" : "tie";
}

const COLUMNS: readonly SystemName[] = ["RaftKV", "Baseline", "etcd", "Redis"];

/** Formats the medians, and RaftKV's ratios to the baseline and to etcd, as Markdown. `≈` marks a tie. */
export function tableOf(rows: readonly Row[]): string {
  const columns = COLUMNS.filter((column) => rows.some(({ figures }) => column in figures));
  const others = columns.filter((column) => column === "Baseline" || column === "etcd");
  const lines = rows.map((row) => [
    row.work,
    row.unit,
    ...columns.map((column) => figure(row.figures[column]?.median)),
    ...others.map((other) =>
      (standingTo(other, row) === "tie" ? "≈ " : "") + (ratioTo(other, row)?.toFixed(2) ?? "")
    ),
  ]);
  const head = ["Load", "Unit", ...columns, ...others.map((other) => `÷ ${other}`)];
  return markdownOf(head, lines);
}

/** Formats a table whose first two columns are words, and whose others are figures. */
export function markdownOf(head: readonly string[], lines: readonly (readonly string[])[]): string {
  const widths = head.map((name, at) =>
    Math.max(name.length, ...lines.map((line) => line[at]!.length))
  );
  const isFigure = (at: number) => at >= 2;
  const lineOf = (cells: readonly string[]) => {
    const padded = cells.map((cell, at) =>
      isFigure(at) ? cell.padStart(widths[at]!) : cell.padEnd(widths[at]!)
    );
    return `| ${padded.join(" | ")} |`;
  };
  const rule = widths.map((width, at) =>
    isFigure(at) ? `${"-".repeat(width - 1)}:` : "-".repeat(width)
  );
  return [lineOf(head), lineOf(rule), ...lines.map(lineOf)].join("\n");
}

/** Formats a number with three significant digits. */
export function figure(value: number | undefined): string {
  return value === undefined ? "" : Number(value.toPrecision(3)).toLocaleString("en-US");
}
