// The public types of the API repeat the fields of the table of operations, because `deno doc` does
// not evaluate the type that they extend. The compiler accepts a copy that lacks a field, has an
// extra one or narrows a type, so these tests compare the source of each copy with the table.

import { assertEquals, assertGreater, assertNotEquals } from "@std/assert";
import { type OperationName, parseShape, type Shape, SHAPES, specOf } from "@raftkv/core/api";
import { fieldDescriptionOf } from "../../server/openapi/json_schema.ts";
import { readTree } from "../../tools/tidy/tree.ts";

const TREE = readTree(new URL("../../", import.meta.url));
const SOURCES = [...TREE].filter(([path]) => /^(?:client|core)\/.*\.ts$/.test(path))
  .filter(([, source]) => /\b(?:Response|Type)Of</.test(source));

/** Interfaces that are named like the types of the table, but are not declared there. */
const NOT_IN_TABLE = ["FailureBody"];

Deno.test("each public interface has exactly the fields, types and descriptions of the table of operations", () => {
  const copies = SOURCES.flatMap(([path, source]) => copiesIn(path, source));
  assertGreater(copies.length, 40);
  for (const { name, declared, expected } of copies) {
    assertEquals(declared, expected, `${name} differs from core/api/operations/`);
  }
});

Deno.test("each interface of core/api that describes JSON extends a type of the table of operations", () => {
  const files = [...TREE].filter(([path]) => path.startsWith("core/api/"));
  const names = files.flatMap(([path, source]) => {
    const checked = copiesIn(path, source).map(({ name }) => name);
    return Array.from(source.matchAll(/^export interface (\w+)/gm), ([, name = ""]) => name)
      .filter((name) => /(?:Answer|Body|Json)$/.test(name) && !checked.includes(name));
  });
  assertEquals(names, NOT_IN_TABLE);
});

Deno.test("each doc comment that lists the fields of a type names those of the table of operations", () => {
  const lists = SOURCES.flatMap(([, source]) => fieldListsIn(source));
  assertGreater(lists.length, 5);
  for (const { name, declared, expected } of lists) assertEquals(declared, expected, name);
});

Deno.test("the comparison of an interface with the table notices every kind of difference", () => {
  const source = TREE.get("core/api/json.ts")!;
  const changes = [
    ["  readonly syncMs?: number;\n", "  readonly syncMs?: number;\n  readonly zone?: string;\n"],
    ["  readonly syncMs?: number;\n", ""],
    ["    readonly freeBytes?: number;\n", ""],
    ["readonly syncMs?:", "readonly syncMs:"],
    ['("tokens" | "tls")[]', '"tokens"[]'],
    ["The size limit of V8's heap.", "Something else."],
  ] as const;
  for (const [before, after] of changes) {
    const { declared, expected } = copiesIn("core/api/json.ts", source.replace(before, after))
      .find(({ name }) => name === "HostJson")!;
    assertNotEquals(declared, expected, before);
  }
});

/** A type in a form that both a shape and TypeScript source can be converted to. */
type Form = string | readonly Form[] | { readonly [field: string]: Form };

/** A shape, and its path in the table. */
interface Row {
  readonly shape: Shape;
  readonly path: string;
}

/** A declaration that repeats a shape of the table. */
interface Copy {
  readonly name: string;
  readonly declared: Form;
  readonly expected: Form;
}

/** Returns the shape that the source text of a type refers to, or null if it refers to none. */
function rowOf(type: string): Row | null {
  const [, named] = /\bTypeOf<"(\w+)">/.exec(type) ?? [];
  if (named !== undefined) return { shape: SHAPES[named as keyof typeof SHAPES], path: named };
  const [, responding, requested] =
    /\bResponseOf<"(\w+)">|\bTypeOf<typeof OPERATIONS\.(\w+)\.body>/.exec(type) ?? [];
  const name = responding ?? requested;
  if (name === undefined) return null;
  const column = responding === undefined ? "body" : "response";
  return { shape: specOf(name as OperationName)[column]!, path: `${name}.${column}` };
}

const PRIMITIVES: Readonly<Record<string, string>> = {
  digits: "string",
  integer: "number",
  json: "Json",
  unknown: "Json",
};

function formOfShape({ shape, path }: Row): Form {
  const formOfPart = (part: Shape) => formOfShape({ shape: part, path: "" });
  const parsed = parseShape(shape);
  switch (parsed.kind) {
    case "primitive":
      return PRIMITIVES[parsed.name] ?? parsed.name;
    case "enum":
      return unionOf(parsed.values.map((value) => `"${value}"`));
    case "named":
      return formOfShape({ shape: parsed.shape, path: parsed.name });
    case "array":
      return { "[]": formOfPart(parsed.item) };
    case "union":
      return unionOf(parsed.members.map(formOfPart));
    case "object":
      return Object.fromEntries(parsed.fields.map(({ name, shape: value, isOptional }) => [
        isOptional ? `${name}?` : name,
        { type: formOfPart(value), description: fieldDescriptionOf(name, { shape, path }) ?? "" },
      ]));
  }
}

function unionOf(members: readonly Form[]): Form {
  return members.length === 1 ? members[0]! : members;
}

function formOfNode(node: Deno.lint.Node, code: Deno.lint.SourceCode): Form {
  switch (node.type) {
    case "TSTypeAnnotation":
    case "TSTypeOperator":
      return formOfNode(node.typeAnnotation, code);
    case "TSArrayType":
      return { "[]": formOfNode(node.elementType, code) };
    case "TSUnionType":
      return node.types.map((member) => formOfNode(member, code));
    case "TSInterfaceBody":
    case "TSTypeLiteral": {
      const members = node.type === "TSInterfaceBody" ? node.body : node.members;
      const fields = members.filter((member) => member.type === "TSPropertySignature");
      return Object.fromEntries(fields.map((field) => {
        const comment = code.getCommentsBefore(field).at(-1)?.value ?? "";
        const lines = comment.split("\n").map((line) => line.replace(/^ *\*/, "").trim());
        return [`${code.getText(field.key)}${field.optional ? "?" : ""}`, {
          type: formOfNode(field.typeAnnotation!, code),
          description: lines.filter((line) => line !== "" && !line.startsWith("@")).join(" "),
        }];
      }));
    }
    default: {
      const row = rowOf(code.getText(node));
      return row === null ? code.getText(node) : formOfShape(row);
    }
  }
}

/** Returns the interfaces of a file that extend a shape, or its `Partial` or `Omit`. */
function copiesIn(path: string, source: string): Copy[] {
  // The client describes a field as the result of its method, in its own words.
  const compared = path.startsWith("core/api/") ? (form: Form) => form : withoutDescriptions;
  const copies: Copy[] = [];
  const create = ({ sourceCode: code }: Deno.lint.RuleContext): Deno.lint.LintVisitor => ({
    TSInterfaceDeclaration({ id, body, range }) {
      const head = source.slice(range[0], body.range[0]);
      const row = head.includes("Pick<") ? null : rowOf(head);
      if (row === null) return;
      const [, omitted] = /, "(\w+)">/.exec(head) ?? [];
      const fields = Object.entries(formOfShape(row))
        .filter(([name]) => name.replace("?", "") !== omitted)
        .map((
          [name, form],
        ) => [head.includes("Partial<") ? name.replace(/\??$/, "?") : name, form]);
      copies.push({
        name: id.name,
        declared: compared(formOfNode(body, code)),
        expected: compared(Object.fromEntries(fields)),
      });
    },
  });
  Deno.lint.runPlugin({ name: "api-types", rules: { collect: { create } } }, path, source);
  return copies;
}

function withoutDescriptions(form: Form): Form {
  return JSON.parse(JSON.stringify(form, (key, value) => key === "description" ? "" : value));
}

/**
 * Returns the lists of fields in the doc comments of type aliases and methods, which have no body in
 * which to repeat the fields. Only the names at the outermost level are compared.
 */
function fieldListsIn(source: string): Copy[] {
  return source.split("/**").flatMap((part) => {
    const [comment = "", declaration = ""] = part.split("*/");
    const items = [...comment.matchAll(/^ +\* ( *)- `(\w+\??): /gm)];
    const row = rowOf(declaration.split(";")[0]!);
    if (items.length === 0 || row === null) return [];
    return {
      name: row.path,
      declared: items.filter(([, indent]) => indent === items[0]![1]).map((item) => item[2]!),
      expected: [formOfShape(row)].flat().flatMap((member) => Object.keys(member)),
    };
  });
}
