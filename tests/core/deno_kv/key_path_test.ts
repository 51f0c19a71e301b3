// `tupleOfPath` has shortcuts for common keys. They must agree with the general translation.

import { assertEquals, assertGreater } from "@std/assert";
import { pathOfTuple, tupleOfPath } from "@raftkv/core/deno-kv";
import { encodePart, type KeyPart } from "@raftkv/core/kv-connect";
import * as fc from "fast-check";
import { KEY_PART } from "../../server/kv_connect/differential.ts";

const COMMON_PART = fc.oneof(fc.string({ maxLength: 4 }), fc.nat(300), fc.double());
const TUPLE = fc.array(
  fc.oneof({ arbitrary: COMMON_PART, weight: 4 }, KEY_PART as fc.Arbitrary<KeyPart>),
  { minLength: 1, maxLength: 4 },
).map((parts) => parts.map(encodePart).join(""));

/** Replaces up to two characters of a path by a piece of its syntax. */
const EDIT = fc.record({
  place: fc.nat(),
  /** Whether the edit moves on to the next delimiter, where most mistakes would be. */
  isAtDelimiter: fc.boolean(),
  length: fc.constantFrom(0, 0, 1, 2),
  text: fc.constantFrom(
    "",
    "/",
    "'",
    "(",
    ")",
    "0",
    "00",
    "21",
    "f",
    "F",
    ".0",
    "-",
    "n",
    " ",
    "\n",
  ),
});

/** Translates a path without a shortcut: none applies to a path with a boolean. */
function generalTupleOf(path: string): string | null {
  const tuple = tupleOfPath(`/true${path}`)?.slice(1);
  return tuple === undefined || tuple === "" || !path.startsWith("/") ? null : tuple;
}

Deno.test("tupleOfPath reverses pathOfTuple", async () => {
  await fc.assert(
    fc.property(TUPLE, (tuple) => assertEquals(tupleOfPath(pathOfTuple(tuple)!), tuple)),
    { numRuns: 2_000 },
  );
});

Deno.test("the fast paths of tupleOfPath agree with its general parser on randomly mutated paths", async () => {
  const counts = { valid: 0, invalid: 0 };
  const agrees = fc.property(TUPLE, fc.array(EDIT, { maxLength: 2 }), (tuple, edits) => {
    const path = edits.reduce((edited, { place, isAtDelimiter, length, text }) => {
      const start = place % (edited.length + 1);
      const at = start + (isAtDelimiter ? edited.slice(start).search(/[/'()]|$/) : 0);
      return edited.slice(0, at) + text + edited.slice(at + length);
    }, pathOfTuple(tuple)!);
    const expected = generalTupleOf(path);
    assertEquals(tupleOfPath(path), expected);
    counts[expected === null ? "invalid" : "valid"]++;
  });
  await fc.assert(agrees, { numRuns: 5_000 });
  assertGreater(Math.min(counts.valid, counts.invalid), 1_000);
});

Deno.test("tupleOfPath rejects a number that is not in its canonical form", () => {
  assertEquals(tupleOfPath("/21bff0(1)"), encodePart(1));
  const paths = [
    "21bff000(1)",
    "21bff0(1.0)",
    "21bff0(2)",
    "21BFF0(1)",
    "21bff0(1)x",
    "21bff0(1)/",
  ];
  for (const path of paths) assertEquals(tupleOfPath(`/${path}`), null, path);
  assertEquals(tupleOfPath(""), null);
});
