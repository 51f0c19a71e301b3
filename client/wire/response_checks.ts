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

/** Whether a parsed response is a `T`. */
export type Check<T> = (value: unknown) => value is T;

type Predicate = (value: unknown) => boolean;

const PRIMITIVES: Readonly<Record<keyof PrimitiveTypes, Predicate>> = {
  string: (value) => typeof value === "string",
  digits: (value) => typeof value === "string" && /^-?\d+$/.test(value),
  integer: Number.isFinite,
  number: Number.isFinite,
  boolean: (value) => typeof value === "boolean",
  null: (value) => value === null,
  json: (value) => value !== undefined,
  unknown: (value) => value !== undefined,
};

const predicates = new Map<Shape, Predicate>();

/** Whether a value has a shape. The shape is a constant: its check is compiled once, and kept. */
export function hasShape<const S extends Shape>(value: unknown, shape: S): value is TypeOf<S> {
  let predicate = predicates.get(shape);
  if (predicate === undefined) predicates.set(shape, predicate = compile(shape));
  return predicate(value);
}

function compile(shape: Shape): Predicate {
  const parsed = parseShape(shape);
  switch (parsed.kind) {
    case "primitive":
      return PRIMITIVES[parsed.name];
    case "enum":
      return parsed.values.length > 1 ? PRIMITIVES.string : (value) => value === parsed.values[0];
    case "named":
      // Not compiled yet, since a shape may contain itself.
      return (value) => hasShape(value, parsed.shape);
    case "array": {
      const isItem = compile(parsed.item);
      return (value) => Array.isArray(value) && value.every(isItem);
    }
    case "union": {
      const members = parsed.members.map(compile);
      return (value) => members.some((isMember) => isMember(value));
    }
    case "object": {
      const fields = parsed.fields.map((field) => ({ ...field, isValid: compile(field.shape) }));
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

/** Whether a response is a stream, of any realm. */
export function isStream(body: unknown): body is ReadableStream<Uint8Array> {
  return isObject(body) && typeof body.getReader === "function";
}

/** Whether a value is a message of a watch. */
export function isWatchMessage(value: unknown): value is WatchMessage {
  return hasShape(value, "WatchMessage");
}

const FAILURE = {
  code: "string",
  message: "string",
  retryable: "boolean",
  outcome: "string",
  compactRevision: "integer?",
} as const;

/** Whether a value is a failure. Its own fields decide about retries, so its code may be unknown. */
export function isFailure(value: unknown): value is FailureBody["error"] {
  return hasShape(value, FAILURE) && /^[a-z_]+$/.test(value.code) &&
    (value.outcome === "not_applied" || value.outcome === "unknown");
}

/** Whether a value is the body of a failure. */
export function isFailureBody(value: unknown): value is FailureBody {
  return isObject(value) && isFailure(value.error);
}

/** Parses JSON; returns undefined for any other text, which has no shape. */
export function parseJson(text: string): unknown {
  try {
    return parseResponse(text);
  } catch {
    return undefined;
  }
}
