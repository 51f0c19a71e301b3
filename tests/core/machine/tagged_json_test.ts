// The default snapshot of a program's state: what comes back equal, and what is refused.

import { isDeepStrictEqual } from "node:util";
import { assert, assertEquals, assertStrictEquals, assertThrows } from "@std/assert";
import * as fc from "fast-check";
import { readState, UnsavableValueError, writeState } from "@raftkv/core/machine";

function copyOf<State>(state: State): State {
  return readState(writeState(state)) as State;
}

Deno.test("any state of the supported types round-trips through writeState and readState", async () => {
  const state = fc.anything({
    key: fc.oneof(fc.constantFrom("$", "v", "__proto__", "1"), fc.string({ unit: "binary" })),
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    withNullPrototype: true,
    withSparseArray: true,
  });
  const isKept = (value: unknown) => isDeepStrictEqual(copyOf(value), value);
  await fc.assert(fc.property(state, isKept), { seed: 1, numRuns: 500 });
});

Deno.test("values that plain JSON would alter, and objects that look like type tags, round-trip", () => {
  const values = [
    [-0, NaN, -Infinity, undefined, "\ud800", 2n ** 80n, Uint8Array.of(0, 255)],
    [{ $: "hole" }, { $: "Map", v: [] }, JSON.parse('{"__proto__":{"a":1}}')],
  ];
  assert(isDeepStrictEqual(copyOf(values), values));
  assertEquals(copyOf(new Date(NaN)).getTime(), NaN);
});

Deno.test("shared references, cycles and Map order survive a round-trip", () => {
  const job = { 2: new Date(0), id: "a", all: new Set<object>() };
  const copy = copyOf({
    queue: [job],
    owners: new Map<object, unknown>([[job, job.all.add(job)], [{}, null]]),
  });
  const [same] = copy.queue;
  assertStrictEquals([...copy.owners.keys()][0], same);
  assertStrictEquals(copy.owners.get(same!), same!.all);
  assert(same!.all.has(same!));
});

Deno.test("writeState emits plain JSON where that is lossless, and a fixed tagged form otherwise", () => {
  const plain = { a: [1, "two", null, true], b: {} };
  const text = JSON.stringify(plain);
  assertEquals(writeState(plain), text);
  const set = new Set([1n]);
  assertEquals(
    writeState([new Map([[new Date(5), set]]), set]),
    '[{"$":"Map","v":[[{"$":"Date","v":5},{"$":"Set","v":[{"$":"bigint","v":"1"}]}]]},' +
      '{"$":"same","v":3}]',
  );
});

class User {}
class Index extends Map {}

const UNSAVABLE: readonly (readonly [unknown, string])[] = [
  [{ users: [1, new User()] }, "state.users[1] is an instance of User"],
  [new Map([["a b", { "c d": () => 1 }]]), 'state.get("a b")["c d"] is a function'],
  [new Map([[Symbol(), 1]]), "state.keys() is a symbol"],
  [new Set([/a/]), "state[0] is an instance of RegExp"],
  [{
    get total() {
      return 1;
    },
  }, "state is an object with the accessor total"],
  [new Index(), "state is an instance of Index"],
  [{ [Symbol()]: 1 }, "state is an object with a symbol as a key"],
  [Object.assign([1], { total: 1 }), "state is an array with properties"],
  [Object.assign(new Map(), { total: 1 }), "state is a Map with properties"],
];

Deno.test("writeState throws UnsavableValueError with the path of a value that cannot round-trip", () => {
  for (const [state, message] of UNSAVABLE) {
    assertThrows(
      () => writeState(state),
      UnsavableValueError,
      message,
    );
  }
});

Deno.test("a cycle of 10,000 links through Maps, Sets and arrays round-trips", () => {
  type Link = { next?: Map<number, Set<[Link]>> };
  const first: Link = {};
  let link = first;
  for (let left = 10_000; left > 0; left--) {
    const next = left === 1 ? first : {};
    link.next = new Map([[0, new Set<[Link]>([[next]])]]);
    link = next;
  }
  const links = new Set<Link>();
  const copy = copyOf(first);
  for (link = copy; !links.has(link); link = [...link.next!.get(0)!][0]![0]) links.add(link);
  assertEquals([links.size, link === copy], [10_000, true]);
});

Deno.test("repeated writeState calls on a large state detect shared objects and getters, and add no properties", () => {
  const state = Array.from({ length: 10_100 }, (_, id) => id % 2 ? { id } : Object.freeze({ id }));
  const last = state.at(-1)!;
  assertEquals(writeState(state), JSON.stringify(state));
  assertEquals(Reflect.ownKeys(last), ["id"]);
  for (const at of [0, 10_098, 10_099]) {
    const copy = copyOf([...state, state[at]]);
    assertStrictEquals(copy.at(-1), copy[at]);
  }
  Object.defineProperty(last, "id", { get: () => 1 });
  assertThrows(() => copyOf(state), UnsavableValueError, "state[10099] is an object with the acc");
});
