// The schema of a transaction, `{"compare": […], "success": […], "failure": […]}`.

import { LIMITS } from "@raftkv/core";
import {
  type Compare,
  type IncrementOperation,
  KEY_FIRST,
  keyAfter,
  type KeyRange,
  type Operation,
  prefixEnd,
  type TxnRequest,
} from "@raftkv/core/kv";
import * as z from "zod";
import { ExactNumber } from "../json/raw_json.ts";
import { storedValueOf } from "../json/stored_value.ts";
import {
  choice,
  errorMessage,
  flag,
  int64,
  integer,
  key,
  leaseId,
  refuse,
  ttlSeconds,
} from "./fields.ts";
import { RANGE_FIELDS as PREFIX_OR_BOUNDS } from "./keys.ts";
import type { Parsed } from "./operation.ts";

const MUST_BE_OBJECT = errorMessage("must be an object");

/** The descriptions of the three parts of a transaction, which a nested transaction has too. */
const PARTS = {
  compare: { description: "The comparisons that decide whether `success` or `failure` runs." },
  success: { description: "The operations to run if all comparisons hold, or there are none." },
  failure: { description: "The operations to run if any comparison does not hold." },
};

const RANGE = {
  key: key.optional(),
  ...PREFIX_OR_BOUNDS,
};

/**
 * Returns the range of one `key`, a `prefix`, or `start` and `end`. An empty object is refused: it
 * is more likely a mistake than a request for all keys.
 */
function rangeOf(fields: Parsed<typeof RANGE>, context: z.core.$RefinementCtx): KeyRange {
  const { key: alone, prefix, start, end } = fields;
  const isBounds = start !== undefined || end !== undefined;
  const kinds = [alone !== undefined, prefix !== undefined, isBounds].filter(Boolean).length;
  if (kinds !== 1) {
    return refuse(context, "or prefix, or start and end, must be given, but only one of these", {
      path: ["key"],
    });
  }
  if (alone !== undefined) return { start: alone, end: keyAfter(alone) };
  if (prefix !== undefined) return { start: prefix, end: prefixEnd(prefix) };
  return { start: start ?? KEY_FIRST, end: end ?? null };
}

const base64 = choice(["base64"]).optional().meta({
  description: "Set this if `value` is binary data in base64.",
});

/** Converts the field `value` into its stored form, or reports a validation error. */
function storedValueOrRefuse(
  fields: { readonly value?: unknown; readonly encoding?: "base64" | undefined },
  context: z.core.$RefinementCtx,
) {
  const stored = storedValueOf(fields.value, { isBase64: fields.encoding !== undefined });
  if (!("rule" in stored)) return stored;
  const code = stored.code === undefined ? {} : { code: stored.code };
  return refuse(context, stored.rule, { path: ["value"], ...code });
}

/** How a put makes its key expire: with a lease, or after a time to live. */
interface LeaseOption {
  /** The lease with which the key expires. */
  readonly lease?: number;
  /** The time after which the key expires, in milliseconds. */
  readonly ttlMs?: number;
}

/** Returns the lease or the time to live of a put; null if it has both. */
export function leaseOptionOf(
  { lease, ttl }: { readonly lease?: number | undefined; readonly ttl?: number | undefined },
): LeaseOption | null {
  if (lease !== undefined) return ttl === undefined ? { lease } : null;
  return ttl === undefined ? {} : { ttlMs: ttl * 1_000 };
}

const relation = choice(["=", "!=", "<", ">"]).optional().meta({
  description: "How the target must relate to `value`; by default `=`.",
});

const compare: z.ZodType<Compare> = z.discriminatedUnion("target", [
  z.strictObject({
    ...RANGE,
    target: z.literal("value").meta({ description: "Compares the stored value." }),
    result: relation,
    value: z.unknown().meta({ description: "The value to compare with, byte by byte." }),
    encoding: base64,
  }, MUST_BE_OBJECT),
  z.strictObject({
    ...RANGE,
    target: z.enum(["version", "create", "mod", "lease", "count"]).meta({
      description:
        "Compares `version`, `createRevision`, `modRevision`, the lease id, or the number of keys.",
    }),
    result: relation,
    // The parser keeps a number such as 1.0 as text in fields named `value`. Here it means the
    // integer 1.
    value: z.preprocess(
      (given) => given instanceof ExactNumber ? Number(given.source) : given,
      integer(0),
    ).meta({ description: "The number to compare with. For a missing key, every target is 0." }),
  }, MUST_BE_OBJECT),
], { error: (issue) => compareRule(issue.input) }).transform((fields, context): Compare => {
  const range = rangeOf(fields, context);
  const { result = "=" } = fields;
  return fields.target === "value"
    ? {
      ...range,
      target: "value",
      relation: result,
      operand: storedValueOrRefuse(fields, context).value,
    }
    : { ...range, target: fields.target, relation: result, operand: fields.value };
}).meta({ id: "Compare", description: "A comparison of a key, or of every key of a range." });

function compareRule(input: unknown): string {
  return typeof input === "object" && input !== null && !Array.isArray(input)
    ? "must be one of value, version, create, mod, lease, count"
    : "must be an object";
}

/** The fields of an increment, in a transaction or alone. */
export const INCREMENT = {
  key,
  delta: int64.optional().meta({ description: "The number to add; by default 1." }),
  min: int64.optional().meta({ description: "The minimum allowed result." }),
  max: int64.optional().meta({ description: "The maximum allowed result." }),
};

/** Creates an increment; null if `min` is greater than `max`. */
export function incrementOf(fields: Parsed<typeof INCREMENT>): IncrementOperation | null {
  const { key: of, delta = 1n, min, max } = fields;
  if (min !== undefined && max !== undefined && min > max) return null;
  const bounds = { ...(min === undefined ? {} : { min }), ...(max === undefined ? {} : { max }) };
  return { kind: "increment", key: of, delta, ...bounds };
}

const prevKv = flag.optional().meta({ description: "Whether to return the previous value." });

const get = z.strictObject({ key }, MUST_BE_OBJECT).transform(
  (fields): Operation => ({ kind: "get", key: fields.key }),
);

const put = z.strictObject({
  key,
  value: z.unknown().meta({ description: "Any JSON; bytes as base64, with `encoding`." }),
  encoding: base64,
  prevKv,
  lease: leaseId.optional().meta({ description: "The lease with which the key expires." }),
  ttl: ttlSeconds.optional().meta({ description: "The time to live of the key, in seconds." }),
}, MUST_BE_OBJECT).transform((fields, context): Operation => {
  const { value, encoding } = storedValueOrRefuse(fields, context);
  const lease = leaseOptionOf(fields) ??
    refuse(context, "cannot be combined with lease", { path: ["ttl"] });
  return { kind: "put", key: fields.key, value, encoding, ...prevKvOf(fields), ...lease };
});

const remove = z.strictObject({ ...RANGE, prevKv }, MUST_BE_OBJECT).transform(
  (fields, context): Operation => {
    const range = rangeOf(fields, context);
    return fields.key === undefined
      ? { kind: "delete_range", ...range, ...prevKvOf(fields) }
      : { kind: "delete", key: fields.key, ...prevKvOf(fields) };
  },
);

const range = z.strictObject({
  ...RANGE,
  limit: integer(1, LIMITS.listItemsMax).optional().meta({
    description: "The maximum number of keys to return; by default 100.",
  }),
  order: choice(["asc", "desc"]).optional().meta({
    description: "The order of the keys, by their bytes.",
  }),
  keysOnly: flag.optional().meta({ description: "Whether to omit the values." }),
  countOnly: flag.optional().meta({ description: "Whether to return only the number of keys." }),
}, MUST_BE_OBJECT).transform((fields, context): Operation => ({
  kind: "range",
  ...rangeOf(fields, context),
  limit: fields.limit ?? LIMITS.listItemsDefault,
  descending: fields.order === "desc",
  keysOnly: fields.keysOnly === true,
  countOnly: fields.countOnly === true,
}));

const increment = z.strictObject(INCREMENT, MUST_BE_OBJECT).transform((
  fields,
  context,
): Operation =>
  incrementOf(fields) ?? refuse(context, "must not be greater than max", { path: ["min"] })
);

/**
 * The schema of a nested transaction. It calls `safeParse` itself, because zod cannot compile a
 * recursive schema.
 */
const nested: z.ZodType<TxnRequest> = z.unknown().transform((given, context): TxnRequest => {
  const { data, error } = wholeTxn.safeParse(given);
  if (data === undefined) {
    context.issues.push(...error.issues as z.core.$ZodRawIssue[]);
    return z.NEVER;
  }
  const { compare = [], success = [], failure = [] } = data;
  return { compares: compare, operations: success, otherwise: failure };
}).meta({
  id: "Transaction",
  description: "A transaction within a transaction.",
  override: {
    type: "object",
    properties: {
      compare: { type: "array", items: { $ref: "#/$defs/Compare" }, ...PARTS.compare },
      success: { $ref: "#/$defs/Operations", ...PARTS.success },
      failure: { $ref: "#/$defs/Operations", ...PARTS.failure },
    },
    additionalProperties: false,
  },
});

const ONE_OPERATION_MESSAGE =
  "must have exactly one of the fields get, put, delete, range, increment, txn";

const operation: z.ZodType<Operation> = z.strictObject({
  get: get.optional().meta({ description: "Reads a key." }),
  put: put.optional().meta({ description: "Sets the value of a key." }),
  delete: remove.optional().meta({ description: "Deletes a key, or the keys of a range." }),
  range: range.optional().meta({ description: "Reads the keys of a range." }),
  increment: increment.optional().meta({ description: "Adds to a 64-bit integer." }),
  txn: nested.optional().meta({ description: "Runs a nested transaction." }),
}, MUST_BE_OBJECT).transform((fields, context): Operation => {
  const { get, put, delete: removed, range, increment, txn } = fields;
  const nested: Operation | undefined = txn && { kind: "commit", ...txn };
  const given = [get, put, removed, range, increment, nested].filter((each) => each !== undefined);
  return given.length === 1 ? given[0]! : refuse(context, ONE_OPERATION_MESSAGE);
}).meta({
  id: "Operation",
  description: "One operation of a transaction, under its name.",
  override: { minProperties: 1, maxProperties: 1 },
});

/**
 * Creates the schema of a list, which refuses a list longer than any transaction before it looks at
 * the elements: a million invalid elements would give a million errors.
 */
function boundedList<T>(item: z.ZodType<T>): z.ZodType<T[]> {
  const max = Math.max(LIMITS.commitOperationsMax, LIMITS.commitComparesMax);
  const list = z.array(item, errorMessage("must be a list"));
  const limit = (given: unknown, context: z.core.$RefinementCtx) =>
    Array.isArray(given) && given.length > max
      ? refuse(context, `has more than ${max} elements`, { code: "too_many_operations" })
      : elementCount(given) > 2 * max
      ? refuse(context, "has too many nested elements", { code: "too_many_operations" })
      : given;
  // Without `nonoptional`, zod would also run the parser on an absent list, and discard the error.
  return z.preprocess(limit, list).nonoptional();
}

/** Counts the elements of an unchecked list and of the transactions in it. */
function elementCount(list: unknown): number {
  if (!Array.isArray(list)) return 0;
  let count = list.length;
  for (const item of list) {
    const txn = item?.txn;
    count += elementCount(txn?.compare) + elementCount(txn?.success) + elementCount(txn?.failure);
  }
  return count;
}

const operations = boundedList(operation).meta({
  id: "Operations",
  description: "The operations to execute, in this order.",
});

/** The fields of a transaction. */
export const TXN: {
  readonly compare: z.ZodType<Compare[] | undefined>;
  readonly success: z.ZodType<Operation[] | undefined>;
  readonly failure: z.ZodType<Operation[] | undefined>;
} = {
  compare: boundedList(compare).optional().meta(PARTS.compare),
  success: operations.optional().meta(PARTS.success),
  failure: operations.optional().meta(PARTS.failure),
};

const wholeTxn = z.strictObject(TXN, MUST_BE_OBJECT);

/**
 * Returns `{ prevKv: true }` to spread into an operation if the client asks for the previous value,
 * and else an empty object.
 */
export function prevKvOf(
  fields: { readonly prevKv?: boolean | undefined },
): { readonly prevKv?: true } {
  return fields.prevKv === true ? { prevKv: true } : {};
}
