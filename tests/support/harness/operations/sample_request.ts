// A valid request of each operation, for the tests that go through all of them.

import { requestFieldsOf } from "@raftkv/core/api";
import type { Route } from "../../../../server/operations/routes.ts";
import { fixtureOf } from "./fixtures.ts";

/** Returns a valid request of a route about a key. `changes` replace or add fields. */
export function sampleRequest(
  { name, method, path, schema }: Route,
  key: string,
  changes: object = {},
) {
  const usual: Readonly<Record<string, string>> = { key, prefix: key, lease: "70", name: "x" };
  const required = requestFieldsOf(name).filter(({ isOptional }) => !isOptional);
  const fields: Readonly<Record<string, unknown>> = {
    ...Object.fromEntries(required.map((field) => [field.name, usual[field.name]])),
    ...fixtureOf(name).sample?.(key),
    ...changes,
  };
  const missing = required.find((field) => fields[field.name] === undefined);
  if (missing !== undefined) {
    throw new TypeError(`Cannot make a sample of ${name}: Add ${missing.name} to its fixture`);
  }
  const fieldsIn = (location: string) =>
    Object.entries(fields).filter(([field]) => schema.locations.get(field) === location);
  return {
    method: method.toUpperCase(),
    path: path.replaceAll(/\{(\w+)\}/g, (_, field) => `${fields[field]}`),
    query: fieldsIn("query").map(([field, value]): [string, string] => [field, `${value}`]),
    body: schema.hasBody ? JSON.stringify(Object.fromEntries(fieldsIn("body"))) : null,
  };
}
