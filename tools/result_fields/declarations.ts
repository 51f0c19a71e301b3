// Writes the fields of the table of operations where `deno doc` finds them. It evaluates no types, so
// `ResponseOf<"put">` alone shows nothing.
//
// An interface that extends a type of the table gets that type's fields as its body, and the compiler
// checks them against the table. An alias or a method gets them at the end of its doc comment. No
// type changes by this. In particular, a nested object is not replaced by its interface, which a
// program could not assign to `Json`.

import { parseShape, type Shape } from "@raftkv/core/api";
import { CHECKOUT } from "../../tests/support/harness/checkout.ts";
import { runOrThrow } from "../run.ts";
import { TemporaryDirectory } from "../../tests/support/harness/temporary_directory.ts";
import type { Tree } from "../tidy/tree.ts";
import { type DocumentedField, DocumentedTable, shapeAt } from "./table.ts";

/** The files that publish types of the table. */
const PATHS = [
  "core/api/json.ts",
  "core/api/access_json.ts",
  "core/api/backups.ts",
  "core/api/browse_json.ts",
  "core/api/finding.ts",
  "core/api/memory.ts",
  "client/client.ts",
  "client/kv.ts",
];

const INTERFACE = /^export interface (\w+) extends (.+) \{(?:\}|\n(?: .*\n)*\})$/gm;

/** The end of a doc comment, with its generated lines, and the alias or method after it. */
const ALIAS = /^(?: \*\n \* Fields:\n(?: \*(?: .*)?\n)*)?( \*\/\nexport type \w+ = (.+);)$/gm;
const METHOD =
  /^(?: {3}\* @returns .*\n(?: {3}\* .*\n)*)?( {3}\*\/\n {2}\w+\([^)]*\): Promise<(.+)>;)$/gm;

const PRIMITIVES: Readonly<Record<string, string>> = {
  digits: "string",
  integer: "number",
  json: "Json",
};

/** Returns the new source of each file whose fields differ from the table. */
export async function outdatedSources(tree: Tree): Promise<Map<string, string>> {
  const writer = new FieldWriter(tree);
  using scratch = new TemporaryDirectory();
  const files = PATHS.map((path, at) => scratch.write(`${at}.ts`, writer.rewrite(tree.get(path)!)));
  await runOrThrow(Deno.execPath(), ["fmt", `--config=${CHECKOUT}deno.json`, ...files]);
  const sources = PATHS.map((path, at) => [path, Deno.readTextFileSync(files[at]!)] as const);
  return new Map(sources.filter(([path, source]) => source !== tree.get(path)));
}

class FieldWriter {
  readonly #table: DocumentedTable;
  /** The published names of places in the table. */
  readonly #names = new Map<string, string>();

  constructor(tree: Tree) {
    this.#table = new DocumentedTable(tree);
    const declaration = /^export \w+ (\w+) (?:extends|=) ((?:Type|Response)Of<.*)/gm;
    for (const path of PATHS) {
      for (const [, name, type] of tree.get(path)!.matchAll(declaration)) {
        this.#names.set(placeOf(type!)!, name!);
      }
    }
  }

  /** Returns a source with the present fields, unformatted. */
  rewrite(source: string): string {
    return source
      .replace(INTERFACE, (whole, name, base) => {
        if (placeOf(base) === undefined) return whole;
        return `export interface ${name} extends ${base} ${this.#body(this.#inherited(base))}`;
      })
      .replace(ALIAS, (whole, rest, type) => {
        const place = placeOf(type);
        if (place === undefined) return whole;
        return commentLines(["", "Fields:", ...this.#list(place)]) + rest;
      })
      .replace(METHOD, (whole, rest, type) => {
        const place = placeOf(type);
        if (place === undefined) return whole;
        const name = this.#names.get(place);
        const lines = name === undefined
          ? ["@returns These fields:", ...this.#list(place)]
          : [`@returns The fields of \`${name}\` in \`@raftkv/core/api\`.`];
        return commentLines(lines) + rest;
      });
  }

  /** Returns the fields of a type of the table, which may be inside `Omit` or `Partial`. */
  #inherited(base: string): DocumentedField[] {
    const omitted = base.startsWith("Omit<") ? base.split(", ")[1]! : "";
    return this.#table.fieldsAt(placeOf(base)!)
      .filter(({ name }) => !omitted.includes(`"${name}"`))
      .map((field) => base.startsWith("Partial<") ? { ...field, isOptional: true } : field);
  }

  #body(fields: readonly DocumentedField[]): string {
    const lines = fields.flatMap(({ name, shape, isOptional, comment }) => {
      const links = namesIn(shape).flatMap((each) => this.#names.get(each) ?? []);
      const declaration = `readonly ${name}${isOptional ? "?" : ""}: ${this.#type(shape)};`;
      if (comment === undefined) return declaration;
      if (links.length === 0) return [`/** ${comment} */`, declaration];
      const seeAlso = links.map((link) => `@see {@linkcode ${link}}`);
      return [`/**\n${commentLines([comment, ...seeAlso])} */`, declaration];
    });
    return `{\n${lines.join("\n")}\n}`;
  }

  #type(shape: Shape): string {
    const parsed = parseShape(shape);
    switch (parsed.kind) {
      case "primitive":
        return PRIMITIVES[parsed.name] ?? parsed.name;
      case "enum":
        return parsed.values.map((value) => `"${value}"`).join(" | ");
      case "union":
        return parsed.members.map((member) => this.#type(member)).join(" | ");
      case "array": {
        const item = this.#type(parsed.item);
        const isUnion = item.includes(" | ") && !item.startsWith("{");
        return isUnion ? `readonly (${item})[]` : `readonly ${item}[]`;
      }
      case "named":
        if (this.#names.has(parsed.name)) return `TypeOf<"${parsed.name}">`;
        if (typeof parsed.shape === "string") return this.#type(parsed.shape);
        return this.#body(this.#table.fieldsAt(parsed.name));
      case "object":
        throw new TypeError("Cannot write the type of a field: Its object has no name");
    }
  }

  /** Returns the fields at a place as a Markdown list. A union has an item for each member. */
  #list(place: string): string[] {
    const shape = shapeAt(place);
    const nested = (name: string) => this.#list(name).map((line) => `  ${line}`);
    if (typeof shape === "string") {
      const names = namesIn(shape);
      if (names.length === 1) return this.#list(shape);
      return names.flatMap((name, at) => [at === 0 ? "- Either:" : "- Or:", ...nested(name)]);
    }
    return this.#table.fieldsAt(place).flatMap(({ name, shape, isOptional, comment = "" }) => {
      const type = String(shape).replace(SHAPE_NAME, (each) => this.#names.get(each) ?? "object");
      const unnamed = namesIn(shape).filter((each) => !this.#names.has(each));
      return [
        `- \`${name}${isOptional ? "?" : ""}: ${type}\` ${comment}`,
        ...unnamed.flatMap(nested),
      ];
    });
  }
}

const SHAPE_NAME = /\b[A-Z]\w*/g;

function namesIn(shape: Shape): string[] {
  return String(shape).match(SHAPE_NAME) ?? [];
}

/** Returns the place in the table that a type is derived from, if it is. */
function placeOf(type: string): string | undefined {
  const operation = /ResponseOf<"(\w+)">/.exec(type)?.[1];
  if (operation !== undefined) return `${operation}.response`;
  return /TypeOf<(?:"|typeof OPERATIONS\.)([\w.]+)/.exec(type)?.[1];
}

function commentLines(lines: readonly string[]): string {
  return lines.map((line) => `${` * ${line}`.trimEnd()}\n`).join("");
}
