// Reads the fields in the table of operations together with their doc comments, which only its source has.

import {
  type OperationName,
  parseShape,
  type Shape,
  type ShapeField,
  SHAPES,
  specOf,
} from "@raftkv/core/api";
import type { Tree } from "../tidy/tree.ts";

/** A field with its doc comment, if the table has one. */
export interface DocumentedField extends ShapeField {
  readonly comment: string | undefined;
}

/** The table. A place in it is the name of a shape, or a cell such as `put.response`. */
export class DocumentedTable {
  /** The comments by place and field: `Revision.revision`. */
  readonly #comments = new Map<string, string>();

  constructor(tree: Tree) {
    for (const [path, source] of tree) {
      if (path.startsWith("core/api/operations/")) this.#readComments(source);
    }
  }

  /** Returns the fields of the object at a place, with those that it includes. */
  fieldsAt(place: string): DocumentedField[] {
    const shape = shapeAt(place);
    if (typeof shape === "string") return this.fieldsAt(shape);
    const { "...": included, ...own } = shape;
    const fields = included?.split(" & ").flatMap((name) => this.fieldsAt(name)) ?? [];
    const parsed = parseShape(own);
    for (const field of parsed.kind === "object" ? parsed.fields : []) {
      fields.push({ ...field, comment: this.#comments.get(`${place}.${field.name}`) });
    }
    return fields;
  }

  /** The source is formatted, so the indentation of a key gives its depth. */
  #readComments(source: string): void {
    const keys: string[] = [];
    let comment: string | undefined;
    for (const line of source.split("\n")) {
      const [, indentation, key] = /^( +)(\w+):/.exec(line) ?? [];
      if (indentation !== undefined) {
        keys.splice(indentation.length / 2 - 1, Infinity, key!);
        if (comment !== undefined) this.#comments.set(keys.join("."), comment);
      }
      comment = /^\/\*\* (.*) \*\/$/.exec(line.trim())?.[1];
    }
  }
}

/** Returns the shape at a place. */
export function shapeAt(place: string): Shape {
  const [name, column] = place.split(".");
  if (column === undefined) return SHAPES[name as keyof typeof SHAPES];
  return specOf(name as OperationName)[column as "body" | "response"]!;
}
