// The effect of each kind of value that a program's `apply` may return. A log replays to the state hash that
// its snapshots and other members have, so these must never change. 12989dbe and 13c6f511 computed the hashes
// at cluster version 1, and 5a10da47 those at version 10.

import { assertEquals } from "@std/assert";
import { defineStateMachine } from "@raftkv/embed";
import { entryOf, versionEntryOf } from "../server/machine/releases.ts";

type Effect = readonly [
  apply: () => unknown,
  kind: "applied" | "refused",
  state: unknown,
  hashAtVersion1: string,
  hashAtVersion10: string,
];

const returning = (result: unknown) => () => ({ state: [2], result });

function throwing(): never {
  throw new Error("No");
}

class Receipt {
  a = 1;
}

const EFFECTS: Readonly<Record<string, Effect>> = {
  "an exception": [throwing, "refused", [1], "b8dc1cde", "24e4da08"],
  "undefined": [() => undefined, "refused", [1], "757b59df", "24e4da08"],
  "null": [() => null, "refused", [1], "9b850ea0", "24e4da08"],
  "a number": [() => 5, "applied", undefined, "9e92b6fd", "af8f4299"],
  "an empty object": [() => ({}), "applied", undefined, "9e92b6fd", "af8f4299"],
  "no state": [() => ({ result: 1 }), "applied", undefined, "0c87278f", "8f9ee5cb"],
  "a promise": [() => Promise.resolve({ state: 1 }), "applied", undefined, "9e92b6fd", "af8f4299"],
  "the result 1": [returning(1), "applied", [2], "0c87278f", "8f9ee5cb"],
  "the result NaN": [returning(NaN), "applied", [2], "31d7154f", "218c62b3"],
  "a bigint result": [returning(1n), "refused", [1], "6b326da7", "24e4da08"],
  "a Set result": [returning(new Set([1])), "applied", [2], "e0b08984", "73ef8190"],
  "a result of a class": [returning(new Receipt()), "applied", [2], "4a6644b8", "2da4cd4c"],
};

Deno.test("each outcome of a custom state machine's apply has the effect and hash that earlier releases gave it", () => {
  for (const [name, [apply, kind, state, first, tenth]] of Object.entries(EFFECTS)) {
    const defined = defineStateMachine<unknown, number, unknown>({
      initial: () => [1],
      apply: () => apply() as never,
      query: (state) => state,
    });
    for (const [before, hash] of [[[], first], [[versionEntryOf(10)], tenth]] as const) {
      const machine = defined.create();
      for (const entry of before) machine.apply(entry);
      const result = machine.apply(entryOf(defined.encode(1)));
      assertEquals([result.kind, machine.state, machine.stateHash], [kind, state, hash], name);
    }
  }
});
