// The options of a method that takes the fields of its operation, such as `folder` or `history`.

import type { OperationName, RequestOf } from "@raftkv/core/api";
import { checkOptionNames } from "./option_names.ts";
import { REQUEST_OPTIONS, type RequestOptions } from "./request_options.ts";
import { SELECTION_OPTIONS } from "./txn/selection.ts";
import { declaredFieldsOf } from "./wire/operation.ts";

/** The fields that the client sets itself, or never. */
const CLIENT_FIELDS: readonly string[] = [
  "timeout",
  "explain",
  "idempotencyKey",
  "keysOnly",
  "countOnly",
];

/**
 * Checks the options of a method, and returns those that are fields of its operation.
 *
 * @throws {TypeError} for an unknown option, a selector that is no string, or a field that is null
 */
export function operationFieldsOf<Name extends OperationName>(
  op: Name,
  options: RequestOptions,
): RequestOf<Name> {
  const names = [...declaredFieldsOf(op).keys()].filter((name) => !CLIENT_FIELDS.includes(name));
  const kinds = names.map((name) => [name, name in SELECTION_OPTIONS ? "selector" : true]);
  checkOptionNames(options, { ...Object.fromEntries(kinds), ...REQUEST_OPTIONS });
  const fields = Object.entries(options).filter(([name]) => names.includes(name));
  for (const [name, value] of fields) {
    if (value === null) throw new TypeError(`Cannot use null as ${name}: Omit the option instead`);
  }
  return Object.fromEntries(fields) as RequestOf<Name>;
}
