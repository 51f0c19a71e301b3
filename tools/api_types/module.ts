// Generates core/api/json.ts from the table of operations. Its types are written out, since neither
// `deno doc` nor JSR's pages evaluate a computed type such as `TypeOf<"Host">`.

import { type OperationName, parseShape, type Shape, SHAPES, specOf } from "@raftkv/core/api";
import { fieldDescriptionOf } from "../../server/openapi/json_schema.ts";
import { type Changes, PUBLIC_TYPES } from "./names.ts";

/** The path of the generated module in the repository. */
export const API_TYPES_PATH = "core/api/json.ts";

const PRIMITIVES: Readonly<Record<string, string>> = {
  digits: "string",
  integer: "number",
  json: "Json",
  unknown: "Json",
};

/** The names of the types that have exactly the shape at a path. */
const NAMES = new Map(
  Object.entries(PUBLIC_TYPES).flatMap(([name, [path, , changes]]) =>
    changes === undefined ? [[path, name] as const] : []
  ),
);

/** Returns the source of the generated module. */
export function apiTypesModule(): string {
  const types = Object.entries(PUBLIC_TYPES).map(([name, [path, description, changes]]) =>
    `/** ${description} */\nexport type ${name} = ${typeOf(shapeAt(path), { path, ...changes })};\n`
  );
  return `// deno-fmt-ignore-file
// \`deno task build reference\` generates this file from core/api/operations/ and
// tools/api_types/names.ts. Edit those instead.

import type { Json } from "./shape.ts";

${types.join("\n")}`;
}

function shapeAt(path: string): Shape {
  const [name, column] = path.split(".") as [string, ("body" | "response")?];
  const shape = column
    ? specOf(name as OperationName)[column]
    : SHAPES[name as keyof typeof SHAPES];
  if (shape === undefined) throw new TypeError(`The table of operations has no shape at ${path}`);
  return shape;
}

/** Returns the source of a shape's type. `path` finds the descriptions of its fields. */
function typeOf(shape: Shape, { path = "", ...changes }: Changes & { path?: string } = {}): string {
  const parsed = parseShape(shape);
  switch (parsed.kind) {
    case "primitive":
      return PRIMITIVES[parsed.name] ?? parsed.name;
    case "enum":
      return parsed.values.map((value) => `"${value}"`).join(" | ");
    case "named":
      return (path === "" && NAMES.get(parsed.name)) ||
        typeOf(parsed.shape, { path: parsed.name, ...changes });
    case "array": {
      const item = typeOf(parsed.item);
      return item.includes(" | ") ? `readonly (${item})[]` : `readonly ${item}[]`;
    }
    case "union":
      return parsed.members.map((member) => typeOf(member)).join(" | ");
    case "object": {
      const fields = parsed.fields.filter(({ name }) => name !== changes.without);
      const lines = fields.flatMap((field) => {
        const description = fieldDescriptionOf(field.name, { shape, path });
        const mark = field.isOptional || changes.isPartial ? "?" : "";
        return [
          ...description === undefined ? [] : [`/** ${description} */`],
          ...`readonly ${field.name}${mark}: ${typeOf(field.shape)};`.split("\n"),
        ];
      });
      return `{\n${lines.map((line) => `  ${line}\n`).join("")}}`;
    }
  }
}
