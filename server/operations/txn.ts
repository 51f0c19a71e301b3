// The schema of a transaction, `{"compare": […], "success": […], "failure": […]}`.

import { LIMITS } from "@raftkv/core";
import { faultOfAll } from "@raftkv/core/api";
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
import { toStoredValueOrRejection } from "../json/stored_value.ts";
import {
  addZodIssue,
  enumSchema,
  int64Schema,
  integerSchema,
  key,
  leaseIdSchema,
  strictBooleanSchema,
  ttlSecondsSchema,
  zodErrorOption,
} from "./fields.ts";
import { DELETED_RANGE_FIELDS, RANGE_FIELDS as PREFIX_OR_BOUNDS } from "./keys.ts";
import type { ParsedFields } from "./operation.ts";

const MUST_BE_OBJECT_ERROR = zodErrorOption("must be an object");

/** The descriptions of the three parts of a transaction, which a nested transaction has too. */
const TXN_PART_DESCRIPTIONS = {
  compare: { description: "The comparisons that decide whether `success` or `failure` runs." },
  success: { description: "The operations to run if all comparisons hold, or there are none." },
  failure: { description: "The operations to run if any comparison does not hold." },
};

const KEY_OR_RANGE_FIELDS = {
  key: key.optional(),
  ...PREFIX_OR_BOUNDS,
};

/**
 * Returns the range of one `key`, a `prefix`, or `start` and `end`. An empty object is refused: it
 * is more likely a mistake than a request for all keys.
 */
function parseKeyOrRange(
  fields: ParsedFields<typeof KEY_OR_RANGE_FIELDS>,
  context: z.core.$RefinementCtx,
): KeyRange {
  const { key: alone, prefix, start, end } = fields;
  const isBounds = start !== undefined || end !== undefined;
  const kinds = [alone !== undefined, prefix !== undefined, isBounds].filter(Boolean).length;
  if (kinds !== 1) {
    return addZodIssue(
      context,
      "or prefix, or start and end, must be given, but only one of these",
      {
        path: ["key"],
      },
    );
  }
  if (alone !== undefined) return { start: alone, end: keyAfter(alone) };
  if (prefix !== undefined) return { start: prefix, end: prefixEnd(prefix) };
  return { start: start ?? KEY_FIRST, end: end ?? null };
}

const base64EncodingSchema = enumSchema(["base64"]).optional().meta({
  description: "Set this if `value` is binary data in base64.",
});

/** Converts the field `value` into its stored form, or reports a validation error. */
function storedValueOrZodIssue(
  fields: { readonly value?: unknown; readonly encoding?: "base64" | undefined },
  context: z.core.$RefinementCtx,
) {
  const stored = toStoredValueOrRejection(fields.value, {
    isBase64: fields.encoding !== undefined,
  });
  if (!("rule" in stored)) return stored;
  const code = stored.code === undefined ? {} : { code: stored.code };
  return addZodIssue(context, stored.rule, { path: ["value"], ...code });
}

/** How a put makes its key expire: with a lease, or after a time to live. */
interface LeaseOrTtlOption {
  /** The lease with which the key expires. */
  readonly lease?: number;
  /** The time after which the key expires, in milliseconds. */
  readonly ttlMs?: number;
}

/** Returns the lease or the time to live of a put; null if it has both. */
export function leaseOrTtlOptionOf(
  { lease, ttl }: { readonly lease?: number | undefined; readonly ttl?: number | undefined },
): LeaseOrTtlOption | null {
  if (lease !== undefined) return ttl === undefined ? { lease } : null;
  return ttl === undefined ? {} : { ttlMs: ttl * 1_000 };
}

const compareRelationSchema = enumSchema(["=", "!=", "<", ">"]).optional().meta({
  description: "How the target must relate to `value`; by default `=`.",
});

const compareSchema: z.ZodType<Compare> = z.discriminatedUnion("target", [
  z.strictObject({
    ...KEY_OR_RANGE_FIELDS,
    target: z.literal("value").meta({ description: "Compares the stored value." }),
    result: compareRelationSchema,
    value: z.unknown().meta({ description: "The value to compare with, byte by byte." }),
    encoding: base64EncodingSchema,
  }, MUST_BE_OBJECT_ERROR),
  z.strictObject({
    ...KEY_OR_RANGE_FIELDS,
    target: z.enum(["version", "create", "mod", "lease", "count"]).meta({
      description:
        "Compares `version`, `createRevision`, `modRevision`, the lease id, or the number of keys.",
    }),
    result: compareRelationSchema,
    // The parser keeps a number such as 1.0 as text in fields named `value`. Here it means the
    // integer 1.
    value: z.preprocess(
      (given) => given instanceof ExactNumber ? Number(given.source) : given,
      integerSchema(0),
    ).meta({ description: "The number to compare with. For a missing key, every target is 0." }),
  }, MUST_BE_OBJECT_ERROR),
], { error: (issue) => compareErrorMessage(issue.input) }).transform((fields, context): Compare => {
  const range = parseKeyOrRange(fields, context);
  const { result = "=" } = fields;
  return fields.target === "value"
    ? {
      ...range,
      target: "value",
      relation: result,
      operand: storedValueOrZodIssue(fields, context).value,
    }
    : { ...range, target: fields.target, relation: result, operand: fields.value };
}).meta({ id: "Compare", description: "A comparison of a key, or of every key of a range." });

function compareErrorMessage(input: unknown): string {
  return typeof input === "object" && input !== null && !Array.isArray(input)
    ? "must be one of value, version, create, mod, lease, count"
    : "must be an object";
}

/** The fields of an increment, in a transaction or alone. */
export const INCREMENT_FIELDS = {
  key,
  delta: int64Schema.optional().meta({ description: "The number to add; by default 1." }),
  min: int64Schema.optional().meta({ description: "The minimum allowed result." }),
  max: int64Schema.optional().meta({ description: "The maximum allowed result." }),
};

/** Creates an increment; null if `min` is greater than `max`. */
export function incrementOf(
  fields: ParsedFields<typeof INCREMENT_FIELDS>,
): IncrementOperation | null {
  const { key: of, delta = 1n, min, max } = fields;
  if (min !== undefined && max !== undefined && min > max) return null;
  const bounds = { ...(min === undefined ? {} : { min }), ...(max === undefined ? {} : { max }) };
  return { kind: "increment", key: of, delta, ...bounds };
}

const prevKv = strictBooleanSchema.optional().meta({
  description: "Whether to return the previous value.",
});

const getOperationSchema = z.strictObject({ key }, MUST_BE_OBJECT_ERROR).transform(
  (fields): Operation => ({ kind: "get", key: fields.key }),
);

const putOperationSchema = z.strictObject({
  key,
  value: z.unknown().meta({ description: "Any JSON; bytes as base64, with `encoding`." }),
  encoding: base64EncodingSchema,
  prevKv,
  lease: leaseIdSchema.optional().meta({ description: "The lease with which the key expires." }),
  ttl: ttlSecondsSchema.optional().meta({
    description: "The time to live of the key, in seconds.",
  }),
}, MUST_BE_OBJECT_ERROR).transform((fields, context): Operation => {
  const { value, encoding } = storedValueOrZodIssue(fields, context);
  const lease = leaseOrTtlOptionOf(fields) ??
    addZodIssue(context, "cannot be combined with lease", { path: ["ttl"] });
  return { kind: "put", key: fields.key, value, encoding, ...prevKvOption(fields), ...lease };
});

const deleteOperationSchema = z.strictObject(
  { ...KEY_OR_RANGE_FIELDS, ...DELETED_RANGE_FIELDS, prevKv },
  MUST_BE_OBJECT_ERROR,
).transform(
  (fields, context): Operation => {
    const fault = faultOfAll(fields);
    if (fault !== null) return addZodIssue(context, fault, { path: ["all"] });
    const range = parseKeyOrRange(fields.all === true ? { prefix: KEY_FIRST } : fields, context);
    return fields.key === undefined
      ? { kind: "delete_range", ...range, ...prevKvOption(fields) }
      : { kind: "delete", key: fields.key, ...prevKvOption(fields) };
  },
);

const rangeOperationSchema = z.strictObject({
  ...KEY_OR_RANGE_FIELDS,
  limit: integerSchema(1, LIMITS.listItemsMax).optional().meta({
    description: "The maximum number of keys to return; by default 100.",
  }),
  order: enumSchema(["asc", "desc"]).optional().meta({
    description: "The order of the keys, by their bytes.",
  }),
  keysOnly: strictBooleanSchema.optional().meta({ description: "Whether to omit the values." }),
  countOnly: strictBooleanSchema.optional().meta({
    description: "Whether to return only the number of keys.",
  }),
}, MUST_BE_OBJECT_ERROR).transform((fields, context): Operation => ({
  kind: "range",
  ...parseKeyOrRange(fields, context),
  limit: fields.limit ?? LIMITS.listItemsDefault,
  descending: fields.order === "desc",
  keysOnly: fields.keysOnly === true,
  countOnly: fields.countOnly === true,
}));

const incrementOperationSchema = z.strictObject(INCREMENT_FIELDS, MUST_BE_OBJECT_ERROR).transform((
  fields,
  context,
): Operation =>
  incrementOf(fields) ?? addZodIssue(context, "must not be greater than max", { path: ["min"] })
);

/**
 * The schema of a nested transaction. It calls `safeParse` itself, because zod cannot compile a
 * recursive schema.
 */
const nestedTxnSchema: z.ZodType<TxnRequest> = z.unknown().transform(
  (given, context): TxnRequest => {
    const { data, error } = txnSchema.safeParse(given);
    if (data === undefined) {
      context.issues.push(...error.issues as z.core.$ZodRawIssue[]);
      return z.NEVER;
    }
    const { compare = [], success = [], failure = [] } = data;
    return { compares: compare, operations: success, otherwise: failure };
  },
).meta({
  id: "Transaction",
  description: "A transaction within a transaction.",
  override: {
    type: "object",
    properties: {
      compare: {
        type: "array",
        items: { $ref: "#/$defs/Compare" },
        ...TXN_PART_DESCRIPTIONS.compare,
      },
      success: { $ref: "#/$defs/Operations", ...TXN_PART_DESCRIPTIONS.success },
      failure: { $ref: "#/$defs/Operations", ...TXN_PART_DESCRIPTIONS.failure },
    },
    additionalProperties: false,
  },
});

const ONE_OPERATION_MESSAGE =
  "must have exactly one of the fields get, put, delete, range, increment, txn";

const txnOperationSchema: z.ZodType<Operation> = z.strictObject({
  get: getOperationSchema.optional().meta({ description: "Reads a key." }),
  put: putOperationSchema.optional().meta({ description: "Sets the value of a key." }),
  delete: deleteOperationSchema.optional().meta({
    description: "Deletes a key, or the keys of a range.",
  }),
  range: rangeOperationSchema.optional().meta({ description: "Reads the keys of a range." }),
  increment: incrementOperationSchema.optional().meta({ description: "Adds to a 64-bit integer." }),
  txn: nestedTxnSchema.optional().meta({ description: "Runs a nested transaction." }),
}, MUST_BE_OBJECT_ERROR).transform((fields, context): Operation => {
  const { get, put, delete: removed, range, increment, txn } = fields;
  const nested: Operation | undefined = txn && { kind: "commit", ...txn };
  const given = [get, put, removed, range, increment, nested].filter((each) => each !== undefined);
  return given.length === 1 ? given[0]! : addZodIssue(context, ONE_OPERATION_MESSAGE);
}).meta({
  id: "Operation",
  description: "One operation of a transaction, under its name.",
  override: { minProperties: 1, maxProperties: 1 },
});

/**
 * Creates the schema of a list, which refuses a list longer than any transaction before it looks at
 * the elements: a million invalid elements would give a million errors.
 */
function boundedTxnListSchema<T>(item: z.ZodType<T>): z.ZodType<T[]> {
  const max = Math.max(LIMITS.commitOperationsMax, LIMITS.commitComparesMax);
  const list = z.array(item, zodErrorOption("must be a list"));
  const limit = (given: unknown, context: z.core.$RefinementCtx) =>
    Array.isArray(given) && given.length > max
      ? addZodIssue(context, `has more than ${max} elements`, { code: "too_many_operations" })
      : countTxnElements(given) > 2 * max
      ? addZodIssue(context, "has too many nested elements", { code: "too_many_operations" })
      : given;
  // Without `nonoptional`, zod would also run the parser on an absent list, and discard the error.
  return z.preprocess(limit, list).nonoptional();
}

/** Counts the elements of an unchecked list and of the transactions in it. */
function countTxnElements(list: unknown): number {
  if (!Array.isArray(list)) return 0;
  let count = list.length;
  for (const item of list) {
    const txn = item?.txn;
    count += countTxnElements(txn?.compare) + countTxnElements(txn?.success) +
      countTxnElements(txn?.failure);
  }
  return count;
}

const txnOperationsSchema = boundedTxnListSchema(txnOperationSchema).meta({
  id: "Operations",
  description: "The operations to execute, in this order.",
});

/** The fields of a transaction. */
export const TXN_FIELDS: {
  readonly compare: z.ZodType<Compare[] | undefined>;
  readonly success: z.ZodType<Operation[] | undefined>;
  readonly failure: z.ZodType<Operation[] | undefined>;
} = {
  compare: boundedTxnListSchema(compareSchema).optional().meta(TXN_PART_DESCRIPTIONS.compare),
  success: txnOperationsSchema.optional().meta(TXN_PART_DESCRIPTIONS.success),
  failure: txnOperationsSchema.optional().meta(TXN_PART_DESCRIPTIONS.failure),
};

const txnSchema = z.strictObject(TXN_FIELDS, MUST_BE_OBJECT_ERROR);

/**
 * Returns `{ prevKv: true }` to spread into an operation if the client asks for the previous value,
 * and else an empty object.
 */
export function prevKvOption(
  fields: { readonly prevKv?: boolean | undefined },
): { readonly prevKv?: true } {
  return fields.prevKv === true ? { prevKv: true } : {};
}
