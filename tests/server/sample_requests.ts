// A valid request of each operation, for the tests that go through all of them.

import { type OperationName, requestFieldsOf, type RequestOf } from "@raftkv/core/api";
import type { Route } from "../../server/operations/routes.ts";

/** The fields of the operations that need more than `key`, `prefix`, `lease` and `name`. */
const samplesOf = (
  key: string,
): { readonly [Name in OperationName]?: Partial<RequestOf<Name>> } => ({
  put: { value: 1 },
  txn: { failure: [{ txn: { success: [{ get: { key } }] } }] },
  deleteRange: { prefix: key },
  watch: { key },
  search: { contains: "a" },
  diff: { from: 2 },
  leaseGrant: { ttl: 60 },
  compact: { revision: 2 },
  raiseRevision: { revision: 1 },
  changeMembers: { remove: ["n3"] },
  createToken: { roles: [] },
  bindCertificate: { roles: [] },
});

/** Returns a valid request of a route about a key. */
export function sampleRequest({ name, method, path, schema }: Route, key: string) {
  const usual: Readonly<Record<string, string>> = { key, prefix: key, lease: "70", name: "x" };
  const required = requestFieldsOf(name).filter(({ isOptional }) => !isOptional);
  const fields: Readonly<Record<string, unknown>> = {
    ...Object.fromEntries(required.map((field) => [field.name, usual[field.name]])),
    ...samplesOf(key)[name],
  };
  const missing = required.find((field) => fields[field.name] === undefined);
  if (missing !== undefined) {
    throw new TypeError(`Cannot make a sample of ${name}: Add its field ${missing.name}`);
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
