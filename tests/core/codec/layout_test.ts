// Declared layouts. The check of types fails if a line below `@ts-expect-error` compiles.

import { assertEquals, assertThrows } from "@std/assert";
import { InvariantViolation } from "@raftkv/core";
import { ByteReader, ByteWriter } from "@raftkv/core/codec";
import {
  flag,
  nullable,
  stringEnumLayout,
  struct,
  union,
  varint,
} from "../../../core/codec/layout.ts";

type Shape =
  | { readonly kind: "dot" }
  | { readonly kind: "box"; readonly size: number; readonly isFilled: boolean };

const BY_KIND = { key: "kind", unknownTag: "Shape is unknown" } as const;
const dot = { tag: 1, fields: {} };
const box = { tag: 2, fields: { isFilled: flag, size: varint } };

Deno.test("a union variant is encoded as its tag, then its fields in declaration order", () => {
  const layout = union<Shape, "kind">(BY_KIND, { dot, box });
  const shape = { kind: "box", size: 7, isFilled: true } as const;
  const writer = new ByteWriter();
  layout.write(writer, shape);
  assertEquals([...writer.finish()], [2, 1, 7]);
  assertEquals(layout.read(new ByteReader(Uint8Array.of(2, 1, 7))), shape);
  assertThrows(() => layout.read(new ByteReader(Uint8Array.of(3))), Error, "Shape is unknown");
});

Deno.test("two members of a union cannot have the same tag", () => {
  const variants = { dot, box: { ...box, tag: dot.tag } };
  assertThrows(() => union<Shape, "kind">(BY_KIND, variants), InvariantViolation);
});

/** Only the compiler looks at these mistakes. */
export function incompleteLayouts(): void {
  // @ts-expect-error A member is missing.
  union<Shape, "kind">(BY_KIND, { dot });
  // @ts-expect-error A field is missing.
  union<Shape, "kind">(BY_KIND, { dot, box: { tag: 2, fields: { size: varint } } });
  // @ts-expect-error An optional field is missing, in an object whose type the context gives.
  struct<{ inner: { a: number; b?: number } | null }>({ inner: nullable(struct({ a: varint })) });
  // @ts-expect-error The layout cannot write null.
  struct<{ a: number | null }>({ a: varint });
  // @ts-expect-error A name is missing.
  struct<{ side: "left" | "right" }>({ side: stringEnumLayout("Side is unknown", { left: 1 }) });
}
