// The results and refusals of a program's own machine.

import {
  assertEquals,
  assertNotEquals,
  assertRejects,
  assertStrictEquals,
  assertThrows,
} from "@std/assert";
import { Buffer } from "node:buffer";
import { put } from "@raftkv/client";
import type { Entry } from "@raftkv/core/raft";
import { CommandRefused, defineStateMachine, RaftKV } from "@raftkv/embed";
import { entryOf, versionEntryOf } from "./releases.ts";

const SET_VERSION = versionEntryOf(7);

const tally = defineStateMachine({
  initial: () => ({ seen: new Set<number>() }),
  apply(state, number: number) {
    state.seen.add(number);
    return { state, result: number < 0 ? BigInt(number) : state };
  },
  query: ({ seen }) => seen.size,
});

Deno.test("a command's result is copied at apply time and round-trips to a follower", async () => {
  await using group = await RaftKV.openMachine(tally, { directory: ":memory:" });
  const results = await Promise.all([1, 2].map((number) => group.propose(number)));
  assertEquals(results, [{ seen: new Set([1]) }, { seen: new Set([1, 2]) }]);
  const leader = tally.create();
  leader.apply(SET_VERSION);
  const seen = new Set([1]);
  const result = { kind: "applied", result: { seen, again: seen } } as const;
  assertEquals(tally.create().decodeResult(leader.encodeResult(result)), result);
});

Deno.test("an unencodable result after an in-place state change gives a TypeError, not a refusal", async () => {
  await using group = await RaftKV.openMachine(tally, { directory: ":memory:" });
  await assertRejects(() => group.propose(-1), TypeError, "have taken effect");
  assertEquals(await group.query(), 1);
});

function throwerOf(thrown: unknown) {
  const apply = (): never => {
    throw thrown;
  };
  return defineStateMachine<number, null, null>({ initial: () => 0, apply, query: () => 0 });
}

Deno.test("apply throwing a value with no string form refuses the command and does not crash the node", async () => {
  await using group = await RaftKV.openMachine(throwerOf({ toString: 1 }), {
    directory: ":memory:",
  });
  await assertRejects(() => group.propose(null), CommandRefused, "without a text");
  assertEquals(await group.query(), 0);
});

Deno.test("the state hash includes a refusal's message only before cluster version 7", () => {
  const hashOf = (message: string, before: readonly Entry[]) => {
    const defined = throwerOf(new Error(message));
    const machine = defined.create();
    for (const entry of [...before, entryOf(defined.encode(null))]) machine.apply(entry);
    return machine.stateHash;
  };
  assertEquals(hashOf("To little", [SET_VERSION]), hashOf("Too little", [SET_VERSION]));
  for (const before of [[], [versionEntryOf(6)]]) {
    assertNotEquals(hashOf("To little", before), hashOf("Too little", before));
  }
});

Deno.test("an unencodable result after mutating part of the old state gives a TypeError, not a refusal", async () => {
  await using group = await RaftKV.openMachine(
    defineStateMachine({
      initial: () => ({ list: [0] }),
      apply: ({ list }, item: number) => ({ state: { list }, result: BigInt(list.push(item)) }),
      query: ({ list }) => list,
    }),
    { directory: ":memory:" },
  );
  await assertRejects(() => group.propose(1), TypeError, "have taken effect");
  assertEquals(await group.query(), [0, 1]);
});

class Ticket {
  seats = [1];
}

Deno.test("on a single node, propose returns a deep copy of the result that keeps its classes", async () => {
  class Secret {
    #number = 7;
    read(): number {
      return this.#number;
    }
  }
  const initial = () => new Map([["a", new Set([new Ticket(), new Date(1), new URL("a:b")])]]);
  const kept = initial();
  await using group = await RaftKV.openMachine(
    defineStateMachine({
      initial: () => null,
      apply: () => ({ state: null, result: { kept, secret: new Secret() } }),
      query: () => null,
    }),
    { directory: ":memory:" },
  );
  const result = await group.propose(null);
  assertEquals([Deno.inspect(result.kept), result.secret.read()], [Deno.inspect(kept), 7]);
  const [ticket] = result.kept.get("a")!;
  (ticket as Ticket).seats.push(2);
  assertEquals(kept, initial());
});

Deno.test("leader and follower return equal copies of a result, before and after cluster version 7", () => {
  for (const before of [[], [SET_VERSION]]) {
    const ticket = new Ticket();
    const kept = [NaN, -0, undefined, "text", { $: 1 }, new Map([[1, new Date(2)]])];
    const changed = [[ticket, { seats: [1] }], [() => 1, undefined]];
    for (const [result, expected] of [...changed, ...kept.map((each) => [each, each])]) {
      const apply = () => ({ state: null, result });
      const defined = defineStateMachine({ initial: () => null, apply, query: () => null });
      const leader = defined.create();
      for (const entry of before) leader.apply(entry);
      const own = leader.apply(entryOf(defined.encode(null)));
      ticket.seats.push(2);
      for (const each of [own, defined.create().decodeResult(leader.encodeResult(own))]) {
        const got = each.kind === "applied" ? each.result : each;
        assertStrictEquals(Deno.inspect(got), Deno.inspect(expected));
      }
    }
  }
});

Deno.test("propose rejects a command whose content JSON would drop (Set, Map, RegExp) and accepts others", async () => {
  await using group = await RaftKV.openMachine(
    defineStateMachine({
      initial: (): unknown[] => [],
      apply: (all, command: unknown) => ({ state: [...all, command], result: null }),
      query: (all) => all,
    }),
    { directory: ":memory:" },
  );
  for (const part of [new Set([1]), new Map(), new ArrayBuffer(1), /a/, new Error("a")]) {
    await assertRejects(() => group.propose(part), TypeError, "JSON cannot represent");
    await assertRejects(() => group.propose([{ part }]), TypeError, 'at "part"');
  }
  await assertRejects(() => group.propose(undefined), TypeError, "JSON has no value");
  const listed = Object.assign(new Set([1]), { toJSON: () => [1] });
  await group.propose([{ note: undefined }, [], new class {}(), new Ticket(), listed, null]);
  assertEquals(await group.query(), [[{}, [], {}, { seats: [1] }, [1], null]]);
});

Deno.test("propose rejects what put rejects, and bytes, but passes a Date as a string", async () => {
  await using group = await RaftKV.openMachine(
    defineStateMachine({
      initial: (): unknown[] => [],
      apply: (all, command: unknown) => ({ state: [...all, command], result: null }),
      query: (all) => all,
    }),
    { directory: ":memory:" },
  );
  const labelled = Object.assign(new Map([[1, 2]]), { label: null });
  const unstorable = [NaN, Infinity, -Infinity, 1n, labelled, new Blob(["a"]), Promise.resolve()];
  for (const part of unstorable) assertThrows(() => put("a", [part] as never), TypeError);
  const bytes = [Uint8Array.of(1), new Uint8Array(), Buffer.from("a"), Float64Array.of(1)];
  for (const part of [...unstorable, ...bytes]) {
    for (const command of [part, { list: [{ part }] }]) {
      await assertRejects(
        () => group.propose(command),
        TypeError,
        undefined,
        Deno.inspect(command),
      );
    }
  }
  await assertRejects(() => group.propose({ price: NaN }), TypeError, 'NaN at "price"');
  await group.propose([new Date(0), { 0: 1 }, "Buffer"]);
  assertEquals(await group.query(), [["1970-01-01T00:00:00.000Z", { 0: 1 }, "Buffer"]]);
});

Deno.test("on a single node, a result keeps the fields that its class stores in a WeakMap", async () => {
  const amounts = new WeakMap<object, number>();
  class Price {
    constructor(amount: number) {
      amounts.set(this, amount);
    }
  }
  await using group = await RaftKV.openMachine(
    defineStateMachine({
      initial: () => null,
      apply: (state, amount: number) => ({ state, result: new Price(amount) }),
      query: () => null,
    }),
    { directory: ":memory:" },
  );
  assertEquals(amounts.get(await group.propose(7)), 7);
});

Deno.test("on a single node, a frozen result is returned by identity unless it has a mutable part", async () => {
  class Verdict {
    constructor(readonly detail: unknown) {}
  }
  const results = [Object.freeze(new Verdict("booked")), Object.freeze(new Verdict([1]))];
  await using group = await RaftKV.openMachine(
    defineStateMachine({
      initial: () => null,
      apply: (state, index: number) => ({ state, result: results[index] }),
      query: () => null,
    }),
    { directory: ":memory:" },
  );
  assertStrictEquals(await group.propose(0), results[0]);
  assertEquals((await group.propose(1))!.detail === results[1]!.detail, false);
});

Deno.test("propose rejects a command object that has only private fields", async () => {
  class Step {
    #size = 7;
    get size(): number {
      return this.#size;
    }
  }
  await using group = await RaftKV.openMachine(
    defineStateMachine({
      initial: () => 0,
      apply: (sum, { size }: Step) => ({ state: sum + size, result: null }),
      query: (sum) => sum,
    }),
    { directory: ":memory:" },
  );
  await assertRejects(() => group.propose(new Step()), TypeError, "cannot represent the Step");
  assertEquals(await group.query(), 0);
});
