// Validates responses by the JSON Schema of their shape, which allows no other field.

import { assertEquals } from "@std/assert";
import { type OperationName, specOf } from "@raftkv/core/api";
import * as z from "zod";
import { schemaOfShape } from "../../server/openapi/json_schema.ts";

const validators = new Map<OperationName, z.ZodType>();

/** Asserts that a response is exactly as the table of operations declares it. */
export function assertDeclared(name: OperationName, response: unknown): void {
  if (!validators.has(name)) {
    const $defs = {};
    const text = JSON.stringify({ ...schemaOfShape(specOf(name).response!, $defs), $defs });
    const schema = JSON.parse(text.replaceAll("#/components/schemas/", "#/$defs/"));
    validators.set(name, z.fromJSONSchema(schema));
  }
  assertEquals(validators.get(name)!.safeParse(response).error?.issues, undefined, name);
}
