// The results and refusals of a program's own machine.

import { assertEquals, assertNotEquals, assertRejects } from "@std/assert";
import { encodeMachineEntry } from "@raftkv/core/internal";
import type { Entry, LogIndex, Term } from "@raftkv/core/raft";
import { CommandRefused, defineStateMachine, RaftKV } from "@raftkv/embed";

function entryOf(payload: Uint8Array): Entry {
  return { index: 1 as LogIndex, term: 1 as Term, kind: "command", timeMs: 1, payload };
}

const SET_VERSION = entryOf(
  encodeMachineEntry({
    kind: "set_version",
    clusterVersion: 7,
    version: 1,
    storeId: "0".repeat(16),
  }),
);

const tally = defineStateMachine({
  initial: () => ({ seen: new Set<number>() }),
  apply(state, number: number) {
    state.seen.add(number);
    return { state, result: number < 0 ? BigInt(number) : state };
  },
  query: ({ seen }) => seen.size,
});

Deno.test("a result is a copy of its moment, and a follower gets an equal one", async () => {
  await using group = await RaftKV.openMachine(tally);
  const results = await Promise.all([1, 2].map((number) => group.propose(number)));
  assertEquals(results, [{ seen: new Set([1]) }, { seen: new Set([1, 2]) }]);
  const leader = tally.create();
  leader.apply(SET_VERSION);
  const seen = new Set([1]);
  const result = { kind: "applied", result: { seen, again: seen } } as const;
  assertEquals(tally.create().decodeResult(leader.encodeResult(result)), result);
});

Deno.test("a command that may have changed the state is not reported as refused", async () => {
  await using group = await RaftKV.openMachine(tally);
  await assertRejects(() => group.propose(-1), TypeError, "have taken effect");
  assertEquals(await group.query(), 1);
});

function throwerOf(thrown: unknown) {
  const apply = (): never => {
    throw thrown;
  };
  return defineStateMachine<number, null, null>({ initial: () => 0, apply, query: () => 0 });
}

Deno.test("a thrown value without a text refuses its command, and ends no node", async () => {
  await using group = await RaftKV.openMachine(throwerOf({ toString: 1 }));
  await assertRejects(() => group.propose(null), CommandRefused, "without a text");
  assertEquals(await group.query(), 0);
});

Deno.test("nodes compare the message of a refusal only while older releases may be members", () => {
  const hashOf = (message: string, before: readonly Entry[]) => {
    const defined = throwerOf(new Error(message));
    const machine = defined.create();
    for (const entry of [...before, entryOf(defined.encode(null))]) machine.apply(entry);
    return machine.stateHash;
  };
  assertEquals(hashOf("To little", [SET_VERSION]), hashOf("Too little", [SET_VERSION]));
  assertNotEquals(hashOf("To little", []), hashOf("Too little", []));
});
