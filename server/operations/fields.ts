// The schemas of single fields. Values come from a query as well as from JSON, so an integer may be a
// string. The error message of a schema is the end of a sentence that begins with the field.

import { LIMITS } from "@raftkv/core";
import { parseDuration, UNIT_MS } from "@raftkv/core/duration";
import type { FailureCode } from "@raftkv/core/api";
import { INT64_MAX, INT64_MIN, type Key, keyFromBytes, keyFromText } from "@raftkv/core/kv";
import * as z from "zod";
import { ExactNumber } from "../json/raw_json.ts";
import { type CallOptions, TIMEOUT_MS_DEFAULT } from "../service/services.ts";
import type { Consistency } from "../service/response_info.ts";

/** The longest timeout of a request, in milliseconds. */
const TIMEOUT_MS_MAX = 60_000;

/** The longest time to live, in seconds. */
const TTL_SECONDS_MAX: number = LIMITS.leaseTtlMsMax / 1_000;

/**
 * Returns the zod option that sets a schema's error message: `text`, or "is missing" if the field
 * is absent.
 */
export function zodErrorOption(
  text: string,
): { readonly error: (issue: { input?: unknown }) => string } {
  return { error: ({ input }) => input === undefined ? "is missing" : text };
}

/**
 * Reports a validation error from inside a zod transform. Without `code`, the failure code depends
 * on where in the request the field is.
 */
export function addZodIssue(
  context: z.core.$RefinementCtx,
  text: string,
  options: { readonly code?: FailureCode; readonly path?: PropertyKey[] } = {},
): never {
  const { code, path = [] } = options;
  const input = context.value;
  context.issues.push({ code: "custom", message: text, input, path, params: { code } });
  return z.NEVER;
}

/** Well-formed Unicode text. */
export const textSchema: z.ZodType<string, string> = z.string(zodErrorOption("must be a string"))
  .refine(
    (value) => value.isWellFormed(),
    zodErrorOption("must be a string"),
  );

/** A key: from 1 to 2,048 bytes of UTF-8. */
export const key: z.ZodType<Key, string> = z.string(zodErrorOption("must be a string")).transform((
  value,
  context,
) => {
  const made = value.isWellFormed() ? keyFromText(value) : null;
  return made ??
    addZodIssue(context, "must have 1 to 2,048 bytes of UTF-8", { code: "invalid_key" });
}).meta({
  description: "A key: from 1 to 2,048 bytes of UTF-8.",
  override: { minLength: 1, maxLength: LIMITS.keyBytesMax },
});

/** A bound of a range or a prefix: a key, or empty. */
export const rangeBoundSchema: z.ZodType<Key, string> = textSchema.transform((value, context) => {
  const bytes = encoder.encode(value);
  return bytes.length <= LIMITS.keyBytesMax
    ? keyFromBytes(bytes)
    : addZodIssue(context, "must not exceed the maximum key length");
});

/** Creates the schema of an integer within bounds, as a number or a string. */
export function integerSchema(
  min: number,
  max = Number.MAX_SAFE_INTEGER,
  { unit }: { readonly unit?: string } = {},
): z.ZodType<number> {
  // Every alternative gets the same message, since a union reports the error of the closest
  // alternative.
  const whole = zodErrorOption(
    `must be an integer from ${min} to ${max}${unit ? `, in ${unit}` : ""}`,
  );
  const isWithin = (value: number) => Number.isSafeInteger(value) && value >= min && value <= max;
  const digits = z.string(whole).regex(/^\d{1,16}$/, whole).transform(Number)
    .refine(isWithin, whole);
  return z.union([z.int(whole).min(min, whole).max(max, whole), digits], whole);
}

/** A 64-bit integer, as a number or a string. */
export const int64Schema: z.ZodType<bigint> = z.unknown().transform((given, context) => {
  if (given === undefined) return addZodIssue(context, "is missing");
  const source = given instanceof ExactNumber ? given.source : given;
  const isWhole = typeof source === "string"
    ? /^-?\d{1,19}$/.test(source)
    : Number.isSafeInteger(source);
  const value = isWhole ? BigInt(String(source)) : null;
  return value !== null && value >= INT64_MIN && value <= INT64_MAX
    ? value
    : addZodIssue(context, "must be a 64-bit integer, as a number or a string");
}).meta({ override: { type: ["integer", "string"], format: "int64", pattern: "^-?\\d{1,19}$" } });

/** The schema of a boolean field. */
export const strictBooleanSchema: z.ZodType<boolean, boolean> = z.boolean(
  zodErrorOption("must be true or false, in lower case and without quotes"),
);

/** Creates the schema of one of several names. */
export function enumSchema<const Name extends string>(names: readonly Name[]): z.ZodType<Name> {
  return z.enum(
    names,
    zodErrorOption(`must be one of ${names.join(", ")}`),
  ) as unknown as z.ZodType<
    Name
  >;
}

const DURATION_ERROR = zodErrorOption("must be from 1ms to 60s, as in 500ms or 2s");

/** A duration from 1 ms to 60 s: a number of milliseconds, or a string such as `500ms` or `2s`. */
export const durationUpToMinuteSchema: z.ZodType<number> = z.union([
  z.number(DURATION_ERROR),
  z.string(DURATION_ERROR).transform((text) => parseDuration(text, UNIT_MS.millisecond) ?? 0),
], DURATION_ERROR).refine((ms) => ms >= 1 && ms <= TIMEOUT_MS_MAX, DURATION_ERROR);

/** The timeout of a request, in milliseconds. */
export const timeout: z.ZodType<number | undefined> = durationUpToMinuteSchema.optional().meta({
  description: "The longest time for the request: `500ms`, `2s` or a number of milliseconds, " +
    "from 1 ms to 60 s; by default 5 s.",
});

/** The consistency of a read. */
export const consistency: z.ZodType<Consistency | undefined> = enumSchema([
  "linearizable",
  "lease",
  "stale",
]).optional().meta({
  description: "`linearizable` (default): sees every write that was acknowledged before; " +
    "`lease`: the same, if the clocks of the members are correct; `stale`: reads this node alone.",
});

/** The greatest age of a stale read, in milliseconds. */
export const maxStaleness: z.ZodType<number | undefined> = durationUpToMinuteSchema.optional().meta(
  {
    description: "With `stale`: the greatest age of the data, in the form of `timeout`.",
  },
);

/** The lowest revision that a read may show. */
export const minRevision: z.ZodType<number | undefined> = integerSchema(1).optional().meta({
  description: "The lowest revision to read. The node waits for it.",
});

/** Whether the response includes timings. */
const explain: z.ZodType<boolean | undefined> = z.union([
  z.boolean(),
  z.literal(1).transform(() => true),
  z.literal("1").transform(() => true),
], zodErrorOption("must be 1, true or false")).optional().meta({
  description: "Whether the response includes timings.",
  override: { type: "boolean" },
});

/** The schemas of the fields that reads and writes share: `timeout` and `explain`. */
export const CALL_FIELDS = { timeout, explain };

/** The parsed values of the fields in `CALL_FIELDS`. */
export interface CallFields {
  readonly timeout?: number | undefined;
  readonly explain?: boolean | undefined;
}

/** Converts the fields `timeout` and `explain` into the options of a call, with their defaults. */
export function callOptionsOf(
  { timeout, explain = false }: CallFields,
): Required<Pick<CallOptions, "timeoutMs" | "explain">> {
  return { timeoutMs: timeout ?? TIMEOUT_MS_DEFAULT, explain };
}

/** The revision to read. */
export const revision: z.ZodType<number | undefined> = integerSchema(1).optional().meta({
  description: "The revision to read; by default the current one.",
});

/** The id of a lease: an integer from 1 on, as a number or a string. */
export const leaseIdSchema: z.ZodType<number> = integerSchema(1);

/** A time to live in seconds. */
export const ttlSecondsSchema: z.ZodType<number> = integerSchema(1, TTL_SECONDS_MAX, {
  unit: "seconds",
});

const encoder = new TextEncoder();
