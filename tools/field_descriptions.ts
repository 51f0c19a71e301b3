// Generates server/openapi/field_descriptions.ts from the doc comments in the table of operations.
//
// A node cannot read those comments itself, because a bundle or a package from JSR has no source
// files at run time. They cannot be strings in the table either, because the table is part of every
// client bundle.

/** The path of the generated module in the repository. */
export const DESCRIPTIONS_PATH = "server/openapi/field_descriptions.ts";

const TABLE = new URL("../core/api/operations/", import.meta.url);

/** Returns the source of the generated module. */
export function descriptionsModule(): string {
  const files = Array.from(Deno.readDirSync(TABLE), ({ name }) => name).sort();
  const lines = files
    .flatMap((name) => [...parseDescriptions(Deno.readTextFileSync(new URL(name, TABLE)))])
    .map(([path, text]) => `  ${JSON.stringify(path)}: ${JSON.stringify(text)},\n`);
  return `// deno-fmt-ignore-file
// \`deno task build reference\` generates this file from the doc comments in core/api/operations/.
// Edit those comments instead.

/**
 * The description of each field of the table of operations, by its path: \`Host.disk\` for a field of
 * a named shape, and \`status.response.term\` for a field that an operation declares itself.
 */
export const FIELD_DESCRIPTIONS: Readonly<Record<string, string>> = {
${lines.join("")}};
`;
}

/**
 * Returns the doc comments of the fields in one file of the table, by the path of each field. It
 * relies on the layout of `deno fmt`, which indents each level by two spaces.
 *
 * @throws {SyntaxError} if a comment on `"..."` does not name the included field that it describes
 */
export function parseDescriptions(source: string): Map<string, string> {
  const descriptions = new Map<string, string>();
  const owners: string[] = [];
  let comment: string | undefined;
  for (const line of source.split(/\r?\n/)) {
    const [, indent, name] = /^( +)(\w+|"\.\.\."):/.exec(line) ?? [];
    if (indent !== undefined && name !== undefined) {
      owners.length = indent.length / 2 - 1;
      if (comment !== undefined) {
        const [field, text] = name === '"..."' ? parseOverride(comment) : [name, comment];
        descriptions.set([...owners, field].join("."), text);
      }
      owners.push(name);
    }
    comment = /^ +\/\*\* (.+) \*\/$/.exec(line)?.[1];
  }
  return descriptions;
}

/** Splits a comment such as "`revision`: The later revision." into the field and its description. */
function parseOverride(comment: string): readonly [field: string, text: string] {
  const [, field, text] = /^`(\w+)`: (.+)$/.exec(comment) ?? [];
  if (field !== undefined && text !== undefined) return [field, text];
  throw new SyntaxError(
    `Cannot use the comment "${comment}" on "...": It must begin with an included field, as in ` +
      "`revision`: …",
  );
}
