// Values that travel as JSON or text, beside the same values in V8's format.

import v8 from "node:v8";
import { assertEquals, assertRejects, assertStrictEquals } from "@std/assert";
import * as fc from "fast-check";
import { connect } from "@raftkv/client";
import { KvConnectClient } from "@raftkv/client/kv-connect";
import { asFormat15 } from "@raftkv/core/deno-kv";
import {
  ATOMIC_WRITE,
  ENCODING,
  type KvValue,
  MUTATION_TYPE,
  SNAPSHOT_READ,
  SNAPSHOT_READ_OUTPUT,
} from "@raftkv/core/kv-connect";
import { RaftKV } from "@raftkv/embed";
import { encodeKey } from "../../../client/denokv/key_codec.ts";
import { serialize } from "../../../client/denokv/serializer.ts";
import { decodeValue, encodeValue } from "../../../client/denokv/value_codec.ts";
import { heavy } from "../../support/heavy.ts";

const PATIENT = { timeoutMs: 600_000 };

/** An embedded database, and clients that reach its node with messages of their own. */
async function openStage() {
  await using owned = new AsyncDisposableStack();
  const kv = owned.use(await RaftKV.openKv({ directory: ":memory:", ...PATIENT }));
  const fetch = (url: string, init: RequestInit) => kv.node.fetch(new Request(url, init));
  const options = {
    ...PATIENT,
    endpoints: [kv.node.url],
    discover: false,
    fetch,
    fetchOnce: fetch,
  };
  const [native, raw] = [owned.use(connect(options)), owned.use(new KvConnectClient(options))];
  const write = (name: string, value: KvValue) => {
    const mutations = [{ mutationType: MUTATION_TYPE.set, key: encodeKey([name]), value }];
    return raw.write("default", ATOMIC_WRITE.encode({ mutations }));
  };
  /** Reads as a client does that does not know the extension. */
  const read = async (name: string) => {
    const ranges = [{ start: encodeKey([name]), end: `${encodeKey([name])}\0`, limit: 1 }];
    const output = await raw.read("default", SNAPSHOT_READ.encode({ ranges }));
    return SNAPSHOT_READ_OUTPUT.decode(output).ranges![0]!.values![0]!;
  };
  const stored = async (name: string) => (await native.get(`deno/default/'${name}'`))?.raw;
  return Object.assign(owned.move(), { kv, options, write, read, stored });
}

const names = fc.oneof(
  fc.constantFrom("__proto__", "toJSON", "KvU64", "0", "10", "2", "-1", "", "\ud800"),
  fc.string({ maxLength: 3 }),
);
const scalars = fc.oneof(
  fc.constantFrom(null, true, 0, -0, 1e21, 5e-324, "42", "\udc00", "\ufeff", '\u2028"\\', "é😀"),
  fc.double(),
  fc.string({ unit: "binary", maxLength: 5 }),
  { weight: 1, arbitrary: fc.constantFrom(undefined, 1n, new Date(0), new Map(), Object(1)) },
);
const { value: values } = fc.letrec<{ value: unknown }>((tie) => {
  const items = fc.array(tie("value"), { maxLength: 3 });
  const members = fc.array(fc.tuple(names, tie("value")), { maxLength: 4 });
  return {
    value: fc.oneof(
      { depthSize: "small" },
      { weight: 6, arbitrary: scalars },
      { weight: 3, arbitrary: items },
      { weight: 5, arbitrary: members.map(Object.fromEntries) },
      tie("value").map((shared) => ({ one: shared, other: shared })),
      tie("value").map((value) =>
        Object.defineProperty({}, "got", { get: () => value, enumerable: true })
      ),
      tie("value").map((value) => Object.assign([], { 1: value })),
      items.map((list) => Object.assign(list, { extra: 1 })),
      tie("value").map((value) => Object.assign([], { 1: value, extra: 1 })),
    ),
  };
});

/** Returns all that a program can see of a value, including the order of keys and shared objects. */
function fingerprintOf(value: unknown): string {
  const seen = new Map<unknown, number>();
  const describe = (part: unknown): unknown => {
    if (typeof part !== "object" || part === null) return Deno.inspect(part);
    if (seen.has(part)) return seen.get(part);
    seen.set(part, seen.size);
    const kind = Deno.inspect(part, { depth: 0 }).slice(0, 4);
    return [
      kind,
      Object(part).length,
      Object.entries(part).map(([name, each]) => [name, describe(each)]),
    ];
  };
  return JSON.stringify(describe(value));
}

Deno.test("a value is stored and returned alike as JSON and in V8's format", heavy, async () => {
  await using stage = await openStage();
  const counts = new Map<number, number>();
  await fc.assert(
    fc.asyncProperty(values, async (value) => {
      const { encoding } = await encodeValue(value);
      counts.set(encoding, (counts.get(encoding) ?? 0) + 1);
      const data = asFormat15(serialize(value));
      await Promise.all([stage.kv.set(["own"], value), stage.write("v8", { data, encoding: 1 })]);
      const [own, other] = [await stage.stored("own"), await stage.stored("v8")];
      // V8 writes an array that once had holes like an object, which the node does not convert.
      if (encoding === ENCODING.v8 || other!.encoding === undefined) assertEquals(own, other);
      const expected = fingerprintOf(v8.deserialize(v8.serialize(value)));
      const { value: bytes, encoding: plain } = await stage.read("own");
      const read = [
        (await stage.kv.get(["own"])).value,
        (await stage.kv.get(["v8"])).value,
        decodeValue(bytes!, plain),
      ];
      assertStrictEquals(plain, ENCODING.v8);
      assertEquals(read.map(fingerprintOf), [expected, expected, expected]);
    }),
    { numRuns: 400, examples: [[{ KvU64: "42" }], [JSON.parse('{"__proto__":{"a":[1]}}')]] },
  );
  assertEquals([...counts.keys()].sort(), [ENCODING.v8, ENCODING.json, ENCODING.text].sort());
});

Deno.test("a getter of a plain value is read once, and a proxy is refused as in V8's format", async () => {
  await using kv = await RaftKV.openKv({ directory: ":memory:", ...PATIENT });
  let reads = 0;
  await kv.set(["a"], {
    get n() {
      return ++reads;
    },
  });
  assertEquals([(await kv.get(["a"])).value, reads], [{ n: 1 }, 1]);
  await assertRejects(() => kv.set(["a"], { inner: new Proxy({}, {}) }), TypeError);
});

Deno.test("the node refuses JSON and text that it could not have stored itself", async () => {
  await using stage = await openStage();
  const texts = ["", "1", '"a"', "{", "[1]x", "[1] ", "[ 1]", '{"KvU64":"1"}', "\ufeff{}", "[01]"];
  const invalid = [
    ...[...texts, "[".repeat(101) + "]".repeat(101)].map((text) => new TextEncoder().encode(text)),
    Uint8Array.of(0x5b, 0x22, 0xff, 0x22, 0x5d),
  ];
  const refused = [
    ...invalid.map((data) => ({ data, encoding: ENCODING.json })),
    { data: Uint8Array.of(0xed, 0xa0, 0x80), encoding: ENCODING.text },
  ];
  for (const value of refused) {
    await assertRejects(() => stage.write("a", value), Error, "not in the form");
  }
  assertEquals(await stage.stored("a"), undefined);
});

Deno.test(
  "a write whose JSON would not fit into one command is stored in V8's format",
  heavy,
  async () => {
    await using kv = await RaftKV.openKv({ directory: ":memory:", ...PATIENT });
    const value = { text: "\u0001".repeat(30_000) };
    const write = kv.atomic();
    for (let at = 0; at < 20; at++) write.set([at], value);
    assertEquals([(await write.commit()).ok, (await kv.get([19])).value], [true, value]);
  },
);
