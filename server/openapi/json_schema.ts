// Converts the shapes of the table, and the schemas of zod, into JSON Schema.

import { parseShape, type Shape } from "@raftkv/core/api";
import * as z from "zod";

/** A JSON schema. */
export interface Schema {
  readonly [keyword: string]: unknown;
}

/** The meaning of the fields that mean the same in all responses. */
const GLOSSARY: Readonly<Record<string, string>> = {
  revision: "The revision that the response reflects.",
  createRevision: "The revision at which the key was created.",
  modRevision: "The revision of the key's last change.",
  encoding: "Present if the value is bytes, which are shown in base64.",
  lease: "The id of a lease.",
  ttl: "The remaining time to live, in seconds.",
  prevKv: "The previous value, if `prevKv` was given.",
  prevKvs: "The previous values, if `prevKv` was given.",
  responses: "The result of each operation, under the operation's name.",
  changes: "Keys with their `modRevision` before and after; 0 where the key does not exist.",
  reachable: "Whether the member responded in time.",
  joint: "Whether a change of the members is in progress.",
  clockSkewMs: "How far the member's clock is ahead of this node's.",
  quotaFull: "Whether the store has reached its memory quota.",
  shortOfRoom: "Whether the disk of this node is nearly full.",
};

/**
 * Converts a shape.
 *
 * @param schemas Receives the schemas that have a name.
 */
export function schemaOfShape(shape: Shape, schemas: Record<string, Schema>): Schema {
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
        // The name is taken first, since a shape may contain itself.
        schemas[parsed.name] = {};
        schemas[parsed.name] = convert(parsed.shape);
      }
      return { $ref: `#/components/schemas/${parsed.name}` };
    case "object":
      return {
        type: "object",
        properties: Object.fromEntries(
          parsed.fields.map((
            { name, shape },
          ) => [name, { ...convert(shape), description: GLOSSARY[name] }]),
        ),
        required: parsed.fields.filter(({ isOptional }) => !isOptional).map(({ name }) => name),
        additionalProperties: false,
      };
  }
}

/**
 * Converts a schema of zod into a JSON schema of the input.
 *
 * @param schemas Receives the schemas that have a name.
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
    if (!aliases.has(`#/$defs/${name}`)) schemas[name] ??= placed(definition, aliases) as Schema;
  }
  return placed(schema, aliases) as Schema;
}

/**
 * Changes references so that they lead into the document.
 *
 * @param aliases References that only lead to another reference.
 */
function placed(node: unknown, aliases: ReadonlyMap<string, string>): unknown {
  if (Array.isArray(node)) return node.map((each) => placed(each, aliases));
  if (typeof node !== "object" || node === null) return node;
  const members = Object.entries(node).map(([name, value]) => [
    name,
    name === "$ref" && typeof value === "string"
      ? (aliases.get(value) ?? value).replace("#/$defs/", "#/components/schemas/")
      : placed(value, aliases),
  ]);
  return Object.fromEntries(members);
}
