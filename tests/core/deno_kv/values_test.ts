// The notation of values, and the reader and writer of V8's format against V8 itself.

import { assert, assertEquals, assertLess, assertThrows } from "@std/assert";
import { parseValue, printValue, withoutNodeForms } from "@raftkv/core/deno-kv";
import { type EncodedValue, unwrapOpaque, wrapOpaque } from "@raftkv/core/kv";
import { ENCODING } from "@raftkv/core/kv-connect";
import * as fc from "fast-check";
import { Buffer } from "node:buffer";
import { deserialize, serialize, Serializer } from "node:v8";
import { heavy } from "../../support/heavy.ts";

/** Serializes as Deno KV does. `serialize` has Node's form of typed arrays. */
function v8Of(value: unknown): Uint8Array {
  const serializer = new Serializer();
  serializer.writeHeader();
  serializer.writeValue(value);
  return serializer.releaseBuffer();
}

const opaque = (v8: Uint8Array) => wrapOpaque(v8, ENCODING.v8);
const print = (value: unknown, columns?: number) =>
  printValue(opaque(v8Of(value)), columns === undefined ? {} : { columns });

/** Returns what a program reads. */
function read({ encoding, value }: EncodedValue): unknown {
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(value);
  if (encoding !== "bytes") return encoding === "json" ? JSON.parse(text) : text;
  const { data, encoding: form } = unwrapOpaque(value);
  return form === ENCODING.v8 ? deserialize(data) : data;
}

/** Describes a value exactly: with types, holes, order, and each object that occurs twice. */
function describe(value: unknown, seen = new Map<unknown, number>()): unknown {
  if (typeof value !== "object" || value === null) return Object.is(value, -0) ? ["-0"] : value;
  if (seen.has(value)) return ["again", seen.get(value)];
  seen.set(value, seen.size);
  const content = value instanceof Map || value instanceof Set
    ? [...value.entries()].flat()
    : ArrayBuffer.isView(value) || value instanceof ArrayBuffer || value instanceof RegExp
    ? [Deno.inspect(value, { iterableLimit: Infinity })]
    : value instanceof Error
    ? [value.message, value.stack, "cause" in value, value.cause]
    : [...Object.entries(value).flat(), Reflect.get(value, "length"), primitiveOf(value)];
  return [Object.getPrototypeOf(value).constructor.name, content.map((it) => describe(it, seen))];
}

function primitiveOf(value: object): unknown {
  const primitive = Object.getPrototypeOf(value).valueOf.call(value);
  return primitive === value ? null : primitive;
}

const TEXT = fc.oneof(
  fc.string({ unit: "binary" }),
  fc.string({ unit: fc.constantFrom(..."\"'\\/[]{}, :*<>\n\u202e\ud800a1") }),
  fc.constantFrom("__proto__", "length", "0", "4294967295", "NaN", "Set", "true"),
);

const LEAF = fc.oneof(
  TEXT,
  fc.date(),
  fc.anything({ maxDepth: 0, withBigInt: true, withBoxedValues: true, withTypedArray: true }),
  fc.bigInt().map(Object),
  fc.bigInt64Array(),
  fc.uint8Array().map(({ buffer }) => buffer.slice()),
  fc.uint8Array().map(({ buffer }) => new DataView(buffer.slice())),
  fc.array(fc.double()).map((numbers) => Float16Array.from(numbers)),
  fc.tuple(TEXT, fc.constantFrom("", "gi", "dms", "y")).map(([text, flags]) =>
    new RegExp(RegExp.escape(text), flags)
  ),
  fc.constantFrom(/[/]\/\n/u, /é/v),
);

const { value: VALUE } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    LEAF,
    fc.array(tie("value"), { maxLength: 4 }),
    fc.sparseArray(tie("value"), { maxLength: 2 ** 32 - 1, maxNumElements: 3 }),
    fc.tuple(fc.sparseArray(tie("value"), { maxLength: 3 }), tie("value"))
      .map(([array, named]) => Object.assign([...array.values()], { named })),
    fc.dictionary(TEXT, tie("value"), { maxKeys: 4 }),
    fc.array(tie("value"), { maxLength: 3 }).map((items) => new Set(items)),
    fc.array(fc.tuple(tie("value"), tie("value")), { maxLength: 3 }).map((all) => new Map(all)),
    fc.tuple(fc.constantFrom(Error, TypeError, URIError), TEXT, fc.array(tie("value")))
      .map(([type, text, causes]) => new type(text, causes.length ? { cause: causes[0] } : {})),
    fc.tuple(tie("value"), tie("value")).map(([first, twice]) => {
      const circle: unknown[] = [first, twice instanceof ArrayBuffer ? null : twice];
      circle.push({ again: circle[1], circle });
      return circle;
    }),
  ),
}));

Deno.test("printValue shows V8-serialized values in JavaScript-like notation", () => {
  const shared = { a: 1 };
  const error = Object.assign(new TypeError("No", { cause: 1n }), { stack: "at x" });
  const cases: readonly (readonly [unknown, string])[] = [
    [
      { name: "Zoë", created: new Date(0), roles: new Set(["admin"]) },
      '{ name: "Zoë", created: 1970-01-01T00:00:00.000Z, roles: Set { "admin" } }',
    ],
    [new Map([[1, { "a b": undefined }]]), 'Map { 1 => { "a b": undefined } }'],
    [[-0, NaN, 5n, {}, [], new Date(NaN)], "[-0, NaN, 5n, {}, [], Invalid Date]"],
    [Object.assign([], { 2: 1, x: /^a\//i }), "[<2 empty items>, 1, x: /^a\\//i]"],
    [[Int16Array.of(1, -2, 3).subarray(1), Object("s")], '[Int16Array [-2, 3], String("s")]'],
    [[shared, shared], "[<ref *1> { a: 1 }, *1]"],
    [error, 'TypeError { message: "No", cause: 1n, stack: "at x" }'],
    [{ "\x1b[2J": /\u202e/, b: "\x9b\u202e" }, '{ "\\u001b[2J": /\\u202e/, b: "\\u009b\\u202e" }'],
    [new RegExp("\x1b"), 'RegExp("\\u001b", "")'],
  ];
  for (const [value, text] of cases) assertEquals(print(value), text);
  assertEquals(printValue(opaque(serialize([Buffer.of(7)]))), "[Buffer [7]]");
});

Deno.test("printValue wraps an object that exceeds the column limit, and packs numbers into lines", () => {
  assertEquals(
    print({ short: [1, 2], bytes: new Uint8Array(9).fill(100), empty: new Map() }, 30),
    `{
  short: [1, 2],
  bytes: Uint8Array [
    100, 100, 100, 100,
    100, 100, 100, 100,
    100
  ],
  empty: Map {}
}`,
  );
});

Deno.test(
  "V8-serialized values round-trip exactly through printValue and parseValue",
  heavy,
  async () => {
    const columns = fc.constantFrom({}, { columns: 20 });
    const serializer = fc.constantFrom(v8Of, serialize);
    await fc.assert(
      fc.property(VALUE, serializer, columns, (value, serializer, options) => {
        const text = printValue(opaque(serializer(value)), options)!;
        assertEquals(describe(read(parseValue(text))), describe(deserialize(v8Of(value))), text);
      }),
      { numRuns: 500 },
    );
  },
);

Deno.test("withoutNodeForms rewrites Node's Buffer serialization to V8's standard typed arrays", () => {
  const rewritten = (v8: Uint8Array) => {
    for (const steps = withoutNodeForms(v8);;) {
      const { done, value } = steps.next();
      if (done) return value;
    }
  };
  const [bytes, date] = [Buffer.of(1, 2), new Date(0)];
  assertEquals(
    printValue(opaque(rewritten(serialize([bytes, date, date, bytes])))),
    "[<ref *1> Uint8Array [1, 2], <ref *2> 1970-01-01T00:00:00.000Z, *2, *1]",
  );
  const own = v8Of([Uint8Array.of(1, 2).subarray(1)]);
  assert(rewritten(own) === own);
});

Deno.test("printValue returns null for truncated bytes, and prints no control characters for corrupted ones", async () => {
  const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(VALUE, damage, (value, changes) => {
      const v8 = v8Of([value]);
      assertEquals(printValue(opaque(v8.subarray(0, changes[0]![0] % v8.length))), null);
      for (const [at, byte] of changes) v8[at % v8.length] = byte;
      const text = printValue(opaque(v8)) ?? "";
      assert(!/[\p{Cc}\u202e]/u.test(text), text);
    }),
    { numRuns: 500 },
  );
});

Deno.test("printValue limits nesting depth, bigint size, overlapping views and output length", () => {
  const nested = (depth: number): unknown => depth === 0 ? 1n : [nested(depth - 1)];
  assertEquals(printValue(parseValue(print(nested(1_000))!))?.length, 2_002);
  const buffer = new ArrayBuffer(10_000);
  const views = Array.from({ length: 1_000 }, () => new Uint8Array(buffer));
  for (const value of [nested(1_001), 1n << 8_192n, views]) assertEquals(print(value), null);
  const large = opaque(v8Of(new Uint8Array(1_000_000)));
  assertLess(printValue(large, { lengthMax: 100 })!.length, 110);
});

Deno.test("parseValue picks the same storage encoding as a client writing that value", () => {
  const cases = [
    ["'a b'", "text", "a b"],
    [`{ a: [1, null,], "b": 'c' }`, "json", '{"a":[1,null],"b":"c"}'],
    ["KvU64(7n)", "json", '{"KvU64":"7"}'],
    ["Uint8Array(2) [ 65, 66 ]", "bytes", "AB"],
  ] as const;
  for (const [text, encoding, stored] of cases) {
    assertEquals(parseValue(text), { encoding, value: new TextEncoder().encode(stored) });
  }
  for (const text of ["KvU64(7n)", '{ KvU64: "7" }', 'HostObject { { type: "Blob" } }']) {
    assertEquals(printValue(parseValue(text)), text);
  }
  assertEquals(read(parseValue("Set(1) { 2026-01-31 }")), new Set([new Date("2026-01-31")]));
});

Deno.test("parseValue throws a SyntaxError with the reason or position for invalid input", () => {
  const mistakes = {
    "": "Expected a value (line 1, column 1)",
    "{\n  a: 1\n  b: 2 }": 'Expected "," or "}" (line 3, column 3)',
    "{ a: 1, a: 2 }": "exists already",
    "1 2": "Expected the end",
    "{ id: 9007199254740993 }": "put it in quotes, or end an integer with n (line 1, column 7)",
    "[1e400]": "The number would change",
    "Zoe": "a string needs quotes",
    '"a': "does not end",
    "2026-02-30": "Expected a date",
    "2026-02-03T10:00": "Expected a date",
    "[*1]": "No <ref *1>",
    "<ref *1> 5": "Expected an object",
    "Uint8Array [256]": "Expected an element",
    "BigInt64Array [1]": "Expected an element",
    "/(/": "Invalid regular expression",
    "[length: 1]": "exists already",
    "[0: 1]": "no name",
    "[<4294967296 empty items>]": "too long",
    "Error { code: 1 }": "only a message",
    "KvU64(-1n)": "from 0",
    ["[".repeat(100_000)]: "deeper than 1000",
    [`${"9".repeat(100_000)}n`]: "8,192 bits",
  };
  for (const [text, reason] of Object.entries(mistakes)) {
    assertThrows(() => parseValue(text), SyntaxError, reason);
  }
});
