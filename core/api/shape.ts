// Interprets the `Shape` notation of the table of operations: parses it at run time, and derives
// TypeScript types from it.

import { type OperationName, type OPERATIONS, type Shape, SHAPES, specOf } from "./operations.ts";

/** Any JSON value. */
export type Json =
  | null
  | boolean
  | number
  | string
  | readonly Json[]
  | { readonly [name: string]: Json };

/** Maps each primitive shape, such as `"integer"`, to its TypeScript type. */
export type PrimitiveTypes = {
  string: string;
  digits: string;
  integer: number;
  number: number;
  boolean: boolean;
  null: null;
  json: Json;
  unknown: unknown;
};

const PRIMITIVE_TYPE_PATTERN = /^(?:string|digits|integer|number|boolean|null|json|unknown)$/;

/** A {@linkcode Shape} parsed one level deep. Array items, union members and fields stay unparsed. */
export type ParsedShape =
  | { readonly kind: "primitive"; readonly name: keyof PrimitiveTypes }
  | { readonly kind: "enum"; readonly values: readonly string[] }
  | { readonly kind: "named"; readonly name: string; readonly shape: Shape }
  | { readonly kind: "array"; readonly item: Shape }
  | { readonly kind: "union"; readonly members: readonly Shape[] }
  | { readonly kind: "object"; readonly fields: readonly ShapeField[] };

/** One field of an object shape. */
export interface ShapeField {
  /** The field's name in the JSON object. */
  readonly name: string;
  /** The shape of the field's value, without the `?` that marks an optional field. */
  readonly shape: Shape;
  /** Whether the field may be absent. */
  readonly isOptional: boolean;
}

/** The part of an HTTP request that a field is in. */
export type FieldLocation = "path" | "query" | "header" | "body";

/** A field of an operation's request, and where an HTTP request carries it. */
export interface RequestField extends ShapeField {
  /** The part of the HTTP request that carries the field. */
  readonly location: FieldLocation;
}

/**
 * Parses the outermost level of a shape.
 *
 * @throws {TypeError} if the shape refers to a name that is not in {@linkcode SHAPES}
 */
export function parseShape(shape: Shape): ParsedShape {
  if (typeof shape !== "string") return { kind: "object", fields: objectShapeFieldsOf(shape) };
  const members = shape.split(" | ");
  if (members.every((member) => member.endsWith("'"))) {
    return { kind: "enum", values: members.map((member) => member.slice(1, -1)) };
  }
  if (members.length > 1) return { kind: "union", members };
  if (shape.endsWith("[]")) return { kind: "array", item: shape.slice(0, -"[]".length) };
  if (PRIMITIVE_TYPE_PATTERN.test(shape)) {
    return { kind: "primitive", name: shape as keyof PrimitiveTypes };
  }
  return { kind: "named", name: shape, shape: shapeNamed(shape) };
}

/** Returns all fields of an operation's request: those of its path, query, headers and body. */
export function requestFieldsOf(name: OperationName): readonly RequestField[] {
  const { path, query = {}, header = {}, body = {} } = specOf(name);
  const inPath = Array.from(path.matchAll(/\{(\w+)\}/g), ([, field]) => [field, "string"]);
  const shapes = { path: Object.fromEntries(inPath), query, header, body };
  return (["path", "query", "header", "body"] as const).flatMap((location) =>
    objectShapeFieldsOf(shapes[location]).map((field) => ({ ...field, location }))
  );
}

function objectShapeFieldsOf(shape: Shape): readonly ShapeField[] {
  if (typeof shape === "string") {
    return shape.split(" & ").map(shapeNamed).flatMap(objectShapeFieldsOf);
  }
  return Object.entries(shape).flatMap(([name, value]) => {
    if (name === "...") return objectShapeFieldsOf(value);
    const isOptional = value.endsWith("?");
    return { name, shape: isOptional ? value.slice(0, -1) : value, isOptional };
  });
}

function shapeNamed(name: string): Shape {
  if (Object.hasOwn(SHAPES, name)) return SHAPES[name as keyof typeof SHAPES];
  throw new TypeError(`Cannot use shape "${name}": The table has no shape of this name`);
}

/** The TypeScript type of the JSON values that the {@linkcode Shape} `S` describes. */
export type TypeOf<S> = S extends `${infer Present}?` ? TypeOf<Present>
  : S extends `${infer First} | ${infer Rest}` ? TypeOf<First> | TypeOf<Rest>
  : S extends `${infer Item}[]` ? readonly TypeOf<Item>[]
  : S extends `'${infer Literal}'` ? Literal
  : S extends keyof PrimitiveTypes ? PrimitiveTypes[S]
  : S extends keyof typeof SHAPES ? TypeOf<typeof SHAPES[S]>
  : S extends object ? ObjectOf<FieldsOf<S>>
  : never;

/** Maps each field of the object shape `S` to its shape, including the fields added with `"..."`. */
export type FieldsOf<S> = S extends `${infer First} & ${infer Rest}`
  ? FieldsOf<First> & FieldsOf<Rest>
  : S extends keyof typeof SHAPES ? FieldsOf<typeof SHAPES[S]>
  : S extends { "...": infer Included } ? FieldsOf<Included> & Omit<S, "...">
  : S;

/**
 * The object type for `F`, which maps field names to shapes. Optional fields also accept the type
 * `Absent`, which requests set to `undefined`.
 */
export type ObjectOf<F, Absent = never> = (
  & { readonly [K in keyof F as F[K] extends `${string}?` ? never : K]: TypeOf<F[K]> }
  & { readonly [K in keyof F as F[K] extends `${string}?` ? K : never]?: TypeOf<F[K]> | Absent }
) extends infer Both ? { [K in keyof Both]: Both[K] }
  : never;

/** The type of one property, such as `query`, of an operation's definition; `unknown` if it has none. */
export type CellOf<Name extends OperationName, Column extends string> =
  typeof OPERATIONS[Name] extends Record<Column, infer Cell> ? Cell : unknown;

/** Maps each `{name}` placeholder in a URL path to the shape `"string"`. */
export type PathFieldsOf<Path> = Path extends `${string}{${infer Field}}${infer Rest}`
  ? Record<Field, "string"> & PathFieldsOf<Rest>
  : unknown;

/** The type of an operation's request: its path, query, header and body fields in one object. */
export type RequestOf<Name extends OperationName> = ObjectOf<
  & PathFieldsOf<CellOf<Name, "path">>
  & FieldsOf<CellOf<Name, "query">>
  & FieldsOf<CellOf<Name, "header">>
  & FieldsOf<CellOf<Name, "body">>,
  undefined
>;

/** The type of an operation's JSON response. */
export type ResponseOf<Name extends OperationName> = TypeOf<CellOf<Name, "response">>;
