// Checks responses against the table of operations before the client uses them. Unknown fields, and
// unknown values of a choice, are accepted, so that an older client works with a newer node.

import {
  type FailureBody,
  parseShape,
  type PrimitiveTypes,
  type Shape,
  type TypeOf,
} from "@raftkv/core/api";
import type { WatchMessage } from "./watch_message.ts";
import { parseResponse } from "./raw_json.ts";

/** A type guard that validates a parsed response. */
export type Check<T> = (value: unknown) => value is T;

type Predicate = (value: unknown) => boolean;

const PRIMITIVE_PREDICATES: Readonly<Record<keyof PrimitiveTypes, Predicate>> = {
  string: (value) => typeof value === "string",
  digits: (value) => typeof value === "string" && /^-?\d+$/.test(value),
  integer: Number.isFinite,
  number: Number.isFinite,
  boolean: (value) => typeof value === "boolean",
  null: (value) => value === null,
  json: (value) => value !== undefined,
  unknown: (value) => value !== undefined,
};

const compiledPredicateByShape = new Map<Shape, Predicate>();

/**
 * Whether a value matches a shape from the API's table. Pass only constant shapes, since the
 * validator of each is compiled once and cached.
 */
export function hasShape<const S extends Shape>(value: unknown, shape: S): value is TypeOf<S> {
  let predicate = compiledPredicateByShape.get(shape);
  if (predicate === undefined) {
    compiledPredicateByShape.set(shape, predicate = compileShapePredicate(shape));
  }
  return predicate(value);
}

function compileShapePredicate(shape: Shape): Predicate {
  const parsed = parseShape(shape);
  switch (parsed.kind) {
    case "primitive":
      return PRIMITIVE_PREDICATES[parsed.name];
    case "enum":
      return parsed.values.length > 1
        ? PRIMITIVE_PREDICATES.string
        : (value) => value === parsed.values[0];
    case "named":
      // Not compiled yet, since a shape may contain itself.
      return (value) => hasShape(value, parsed.shape);
    case "array": {
      const isItem = compileShapePredicate(parsed.item);
      return (value) => Array.isArray(value) && value.every(isItem);
    }
    case "union": {
      const members = parsed.members.map(compileShapePredicate);
      return (value) => members.some((isMember) => isMember(value));
    }
    case "object": {
      const fields = parsed.fields.map((field) => ({
        ...field,
        isValid: compileShapePredicate(field.shape),
      }));
      return (value) =>
        isObject(value) &&
        fields.every(({ name, isOptional, isValid }) =>
          value[name] === undefined ? isOptional : isValid(value[name])
        );
    }
  }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}

/** Whether a response body is a `ReadableStream`, even one of another JavaScript realm. */
export function isStream(body: unknown): body is ReadableStream<Uint8Array> {
  return isObject(body) && typeof body.getReader === "function";
}

/** Whether a value is a message of a watch. */
export function isWatchMessage(value: unknown): value is WatchMessage {
  return hasShape(value, "WatchMessage");
}

const API_ERROR_OBJECT_SHAPE = {
  code: "string",
  message: "string",
  retryable: "boolean",
  outcome: "string",
  compactRevision: "integer?",
} as const;

/**
 * Whether a value is the `error` object of a failed response. Unknown codes are accepted, since
 * `retryable` and `outcome` decide about retries.
 */
export function isApiErrorObject(value: unknown): value is FailureBody["error"] {
  return hasShape(value, API_ERROR_OBJECT_SHAPE) && /^[a-z_]+$/.test(value.code) &&
    (value.outcome === "not_applied" || value.outcome === "unknown");
}

/** Whether a value is the JSON body of an error response. */
export function isFailureBody(value: unknown): value is FailureBody {
  return isObject(value) && isApiErrorObject(value.error);
}

/**
 * Parses a JSON response, keeping exact values. Returns undefined if the text is not JSON, which
 * then fails every shape check.
 */
export function tryParseJsonKeepingRaw(text: string): unknown {
  try {
    return parseResponse(text);
  } catch {
    return undefined;
  }
}
