// Converts the shapes of the table of operations, and zod schemas, into JSON Schema.

import { parseShape, type Shape, SHAPES } from "@raftkv/core/api";
import * as z from "zod";
import { FIELD_DESCRIPTIONS } from "./field_descriptions.ts";

export interface Schema {
  readonly [keyword: string]: unknown;
}

/**
 * Converts a shape of the table of operations into a JSON schema.
 *
 * @param schemas Receives the schema of each named shape that the result refers to.
 * @param options `path` is the place of the shape in the table, such as `status.response`. Without
 *   it, the fields that the shape declares itself get no descriptions.
 */
export function schemaOfShape(
  shape: Shape,
  schemas: Record<string, Schema>,
  { path = "" }: { readonly path?: string } = {},
): Schema {
  const convert = (part: Shape) => schemaOfShape(part, schemas);
  const parsed = parseShape(shape);
  switch (parsed.kind) {
    case "primitive":
      if (parsed.name === "digits") return { type: "string", pattern: "^-?\\d+$" };
      return parsed.name === "json" || parsed.name === "unknown" ? {} : { type: parsed.name };
    case "enum":
      return { type: "string", enum: parsed.values };
    case "array":
      return { type: "array", items: convert(parsed.item) };
    case "union":
      return { anyOf: parsed.members.map(convert) };
    case "named":
      if (schemas[parsed.name] === undefined) {
        // Reserve the name before converting, or a shape that contains itself would recurse forever.
        schemas[parsed.name] = {};
        schemas[parsed.name] = schemaOfShape(parsed.shape, schemas, { path: parsed.name });
      }
      return { $ref: `#/components/schemas/${parsed.name}` };
    case "object":
      return {
        type: "object",
        properties: Object.fromEntries(
          parsed.fields.map(({ name, shape: value }) => [
            name,
            { ...convert(value), description: fieldDescriptionOf(name, { shape, path }) },
          ]),
        ),
        required: parsed.fields.filter(({ isOptional }) => !isOptional).map(({ name }) => name),
        additionalProperties: false,
      };
  }
}

/**
 * Returns the description of a field of the shape at `path` in the table. A field that the shape
 * includes with `"..."` has the description of the included shape, unless the shape overrides it.
 */
export function fieldDescriptionOf(
  field: string,
  { shape, path }: { readonly shape: Shape; readonly path: string },
): string | undefined {
  const included = typeof shape === "string" ? shape : shape["..."];
  return FIELD_DESCRIPTIONS[`${path}.${field}`] ?? included?.split(" & ")
    .map((name) =>
      fieldDescriptionOf(field, { shape: SHAPES[name as keyof typeof SHAPES], path: name })
    )
    .find((text) => text !== undefined);
}

/**
 * Converts a zod schema into the JSON schema of the input that it accepts.
 *
 * @param schemas Receives each schema with an `id` that the result refers to.
 */
export function schemaOfZod(zod: z.ZodType, schemas: Record<string, Schema>): Schema {
  const { $schema: _, $defs = {}, ...schema } = z.toJSONSchema(zod, {
    io: "input",
    unrepresentable: "any",
    override: ({ jsonSchema }) => {
      const { override, ...rest } = jsonSchema as Record<string, unknown>;
      delete (jsonSchema as Record<string, unknown>).override;
      delete jsonSchema.id;
      if (typeof override === "object") Object.assign(jsonSchema, rest, override);
    },
  }) as Record<string, unknown>;
  const definitions = Object.entries($defs as Record<string, Schema>);
  const aliases = new Map(
    definitions.flatMap(([name, { $ref }]) =>
      typeof $ref === "string" ? [[`#/$defs/${name}`, $ref]] : []
    ),
  );
  for (const [name, definition] of definitions) {
    if (!aliases.has(`#/$defs/${name}`)) {
      schemas[name] ??= withRefsRedirectedToComponents(definition, aliases) as Schema;
    }
  }
  return withRefsRedirectedToComponents(schema, aliases) as Schema;
}

/**
 * Returns a copy of a schema in which each `$ref` to zod's `#/$defs/` points to the OpenAPI
 * document's `#/components/schemas/` instead.
 *
 * @param aliases Maps each definition that is only a `$ref` to its target, which is used directly.
 */
function withRefsRedirectedToComponents(
  node: unknown,
  aliases: ReadonlyMap<string, string>,
): unknown {
  if (Array.isArray(node)) return node.map((each) => withRefsRedirectedToComponents(each, aliases));
  if (typeof node !== "object" || node === null) return node;
  const members = Object.entries(node).map(([name, value]) => [
    name,
    name === "$ref" && typeof value === "string"
      ? (aliases.get(value) ?? value).replace("#/$defs/", "#/components/schemas/")
      : withRefsRedirectedToComponents(value, aliases),
  ]);
  return Object.fromEntries(members);
}
