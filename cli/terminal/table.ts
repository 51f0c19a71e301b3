/**
 * Formats tables as text.
 *
 * @module
 */

/** The title and alignment of a column. */
export interface Column {
  readonly title: string;
  readonly align: "left" | "right";
}

/**
 * Aligns rows under their titles, with two spaces between columns.
 *
 * @returns One string for each line, the titles first.
 */
export function tableLines(
  columns: readonly Column[],
  rows: readonly (readonly string[])[],
): readonly string[] {
  const all = [columns.map((column) => column.title), ...rows];
  const widths = columns.map((_, index) =>
    Math.max(...all.map((row) => (row[index] ?? "").length))
  );
  return all.map((row) =>
    columns.map(({ align }, index) => {
      const cell = row[index] ?? "";
      const width = widths[index] ?? 0;
      return align === "right" ? cell.padStart(width) : cell.padEnd(width);
    }).join("  ").trimEnd()
  );
}

/** Aligns rows of text to the left, under their titles. */
export function textTable(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  return tableLines(titles.map((title) => ({ title, align: "left" })), rows).join("\n");
}
