/**
 * Renders a JSON schema as a type, in HTML.
 *
 * @module
 */

import type { Schema } from "./json_schema.ts";

/** Options of the rendering. */
export interface TypeStyle {
  /** Renders a reference to a named type. */
  readonly linkTo: (name: string) => string;
  /** The present indentation; 0 if not given. */
  readonly depth?: number;
}

/** Renders a schema. */
export function typeText(schema: Schema, style: TypeStyle): string {
  const { linkTo } = style;
  const text = (inner: unknown) => typeText(inner as Schema, style);
  const { $ref, const: only, enum: names, anyOf, oneOf, allOf, type, items, pattern } = schema;
  if (typeof $ref === "string") return linkTo($ref.slice($ref.lastIndexOf("/") + 1));
  if (only !== undefined) return quote(only);
  if (Array.isArray(names)) return names.map(quote).join(" | ");
  const union = anyOf ?? oneOf;
  if (Array.isArray(union)) return union.map(text).join(" | ");
  if (Array.isArray(allOf)) return allOf.map(text).join(" &amp; ");
  if (type === "array") return `${text(items)}[]`;
  if (type === "object") return objectText(schema, style);
  if (Array.isArray(type)) return type.join(" | ");
  if (type === "integer") return integerText(schema);
  // A longer pattern is explained in the description.
  if (typeof pattern === "string" && pattern.length < 20) return `string /${escape(pattern)}/`;
  return typeof type === "string" ? type : "any JSON";
}

function objectText(schema: Schema, { linkTo, depth = 0 }: TypeStyle): string {
  const properties = Object.entries((schema.properties ?? {}) as Record<string, Schema>);
  const required = new Set((schema.required ?? []) as string[]);
  if (properties.length === 0) return "{}";
  const indent = "  ".repeat(depth + 1);
  const lines = properties.map(([name, property]) => {
    const mark = required.has(name) ? "" : "?";
    return `${indent}${escape(name)}${mark}: ${typeText(property, { linkTo, depth: depth + 1 })}`;
  });
  return `{\n${lines.join("\n")}\n${"  ".repeat(depth)}}`;
}

function integerText({ minimum, maximum }: Schema): string {
  const isBounded = typeof maximum === "number" && maximum < Number.MAX_SAFE_INTEGER;
  const least = typeof minimum === "number" && minimum > Number.MIN_SAFE_INTEGER ? minimum : null;
  if (least === null) return isBounded ? `integer up to ${maximum}` : "integer";
  if (isBounded) return `integer from ${least} to ${maximum}`;
  return least === 0 ? "integer" : `integer from ${least}`;
}

function quote(value: unknown): string {
  return escape(JSON.stringify(value));
}

/** Escapes text for HTML. */
export function escape(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll('"', "&quot;");
}
