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
  /** The least median ratio to etcd or Deno that RaftKV should reach, if it has an aim. */
  readonly aim?: number;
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

/** Returns RaftKV's advantage over another column in each round, as a share of that column's figure. */
function gainsOver(column: SystemName, row: Row): number[] | undefined {
  return ratiosTo(column, row)?.map((ratio) => row.unit === "1/s" ? ratio - 1 : 1 - ratio);
}

/** Returns the spread of the rounds' ratios of RaftKV to another column; null if either is absent. */
export function ratioTo(column: SystemName, row: Row): Spread | null {
  const ratios = ratiosTo(column, row);
  return ratios === null ? null : spreadOf(ratios);
}

/** A smaller difference in a round decides nothing. */
const TIE_SHARE = 0.05;

/**
 * Compares RaftKV with another column; null if either is absent. It is a tie unless one of them wins every
 * round by more than 5%.
 */
export function standingTo(column: SystemName, row: Row): "ahead" | "tie" | "behind" | null {
  const gains = gainsOver(column, row);
  if (gains === undefined) return null;
  if (gains.every((gain) => gain > TIE_SHARE)) return "ahead";
  return gains.every((gain) => gain < -TIE_SHARE) ? "behind" : "tie";
}

/** Whether a row has an aim, and its median ratio to etcd or Deno is absent or below it. */
export function hasMissedAim(row: Row): boolean {
  const ratio = ratioTo("etcd", row) ?? ratioTo("Deno", row);
  return row.aim !== undefined && (ratio?.median ?? 0) < row.aim;
}

const COLUMNS: readonly SystemName[] = ["RaftKV", "Baseline", "etcd", "Deno"];

/** Formats the medians, and compares RaftKV with the other columns and its aims, as Markdown. */
export function tableOf(rows: readonly Row[]): string {
  const columns = COLUMNS.filter((column) => rows.some(({ figures }) => column in figures));
  const others = columns.filter((column) => column !== "RaftKV");
  const hasAims = rows.some(({ aim }) => aim !== undefined);
  const lines = rows.map((row) => [
    row.work,
    row.unit,
    ...columns.map((column) => figure(row.figures[column]?.median)),
    ...others.flatMap((other) => comparisonWith(other, row)),
    ...hasAims ? [`${hasMissedAim(row) ? "missed: " : ""}${figure(row.aim)}`] : [],
  ]);
  const comparisons = others.flatMap((other) => [`÷ ${other} (range)`, "Rounds won"]);
  return markdownOf(["Load", "Unit", ...columns, ...comparisons, ...hasAims ? ["Aim"] : []], lines);
}

/** Returns two cells: the median ratio with its range, and the rounds in which RaftKV did better. */
function comparisonWith(column: SystemName, row: Row): [ratio: string, won: string] {
  const [ratio, gains] = [ratioTo(column, row), gainsOver(column, row)];
  if (ratio === null || gains === undefined) return ["", ""];
  const range = gains.length > 1 ? ` (${ratio.min.toFixed(2)} to ${ratio.max.toFixed(2)})` : "";
  const won = gains.filter((gain) => gain > 0).length;
  return [ratio.median.toFixed(2) + range, `${won} of ${gains.length}`];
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
