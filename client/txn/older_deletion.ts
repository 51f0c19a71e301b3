// Deletes every key at a node of the last release, as during a rolling upgrade.

import { KvError } from "../kv_error.ts";
import type { OperationFields } from "../wire/operation.ts";
import { copyFieldsAsRawJson } from "../wire/raw_json.ts";

/**
 * Sends a `deleteRange` or a `txn`. A node of the last release refuses the field `all`, and takes an
 * empty prefix for it, so such a refusal is followed by that form.
 */
export function sendWithAllOrEmptyPrefix<T>(
  fields: OperationFields,
  send: (fields: OperationFields) => Promise<T>,
): Promise<T> {
  const operations = [fields.success, fields.failure].flat() as (DeleteOperation | undefined)[];
  if (!fields.all && !operations.some((each) => each?.delete?.all)) return send(fields);
  const older = copyFieldsAsRawJson(withEmptyPrefixForAll(fields));
  return send(fields).catch((error) => {
    const isUnknownField = error instanceof KvError && error.outcome === "not_applied" &&
      error.code.startsWith("invalid_") && error.message.includes('"all"');
    if (isUnknownField) return send(older);
    throw error;
  });
}

interface DeleteOperation {
  readonly delete?: OperationFields;
}

function withEmptyPrefixForAll({ all, ...fields }: OperationFields): OperationFields {
  if (all) return { ...fields, prefix: "" };
  const convert = (operations: unknown) =>
    (operations as DeleteOperation[]).map((each) =>
      each.delete?.all ? { delete: withEmptyPrefixForAll(each.delete) } : each
    );
  return { ...fields, success: convert(fields.success), failure: convert(fields.failure) };
}
