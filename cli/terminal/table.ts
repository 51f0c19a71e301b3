// Formats tables as text.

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
  { widthOf = (cell: string) => cell.length } = {},
): readonly string[] {
  const all = [columns.map((column) => column.title), ...rows];
  const widths = columns.map((_, index) =>
    Math.max(...all.map((row) => widthOf(row[index] ?? "")))
  );
  return all.map((row) =>
    columns.map(({ align }, index) => {
      const cell = row[index] ?? "";
      const padding = " ".repeat((widths[index] ?? 0) - widthOf(cell));
      return align === "right" ? padding + cell : cell + padding;
    }).join("  ").trimEnd()
  );
}

/** Aligns rows to the left, under their titles. Cells may have wide and combining characters. */
export async function textTable(
  titles: readonly string[],
  rows: readonly (readonly string[])[],
): Promise<string> {
  const { default: widthOf } = await import("string-width");
  return tableLines(titles.map((title) => ({ title, align: "left" })), rows, { widthOf }).join(
    "\n",
  );
}
