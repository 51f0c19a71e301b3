// Tables of the documents.

/** The rows of all tables of a document, without their headings, as trimmed cells. */
export function rowsOf(markdown: string): string[][] {
  const lines = markdown.split("\n");
  return lines.flatMap((line, at) => {
    const isRow = line.startsWith("|") && !/^\|[\s|:-]+$/.test(line) &&
      !/^\|[\s|:-]+$/.test(lines[at + 1] ?? "");
    return isRow ? [line.slice(1, -1).split("|").map((cell) => cell.trim())] : [];
  });
}
