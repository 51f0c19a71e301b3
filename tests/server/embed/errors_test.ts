// A program can catch each error by a class of the root, and finds that class by the error's name.

import { assertEquals, assertInstanceOf, assertRejects } from "@std/assert";
import * as root from "@raftkv/raftkv";

/** The files that document the errors of opening, running and using a node. */
const DOCUMENTING = [
  "client/kv.ts",
  "client/collection/collection.ts",
  "client/denokv/deno_kv.ts",
  "server/embed/open_machine.ts",
  "server/embed/raftkv.ts",
  "server/node/start_node.ts",
  "storage/open_store.ts",
];

/** The names that earlier releases gave these errors. */
const PROMISED_NAMES: Readonly<Record<string, string>> = {
  ClaimLostError: "KvError",
};

const EXPORTED: Readonly<Record<string, unknown>> = root;

Deno.test("the root module exports every error class that a @throws tag of the public API names", () => {
  const thrown = DOCUMENTING.flatMap((path) => {
    const text = Deno.readTextFileSync(new URL(`../../../${path}`, import.meta.url));
    return Array.from(text.matchAll(/@throws \{(\w+)\}/g), ([, name = ""]) => name);
  });
  assertEquals(thrown.filter((name) => !(name in EXPORTED || name in globalThis)), []);
});

Deno.test("each exported error's name property is its class name, or the name from earlier releases", () => {
  const argumentsOf: Readonly<Record<string, readonly unknown[]>> = {
    ApiError: ["timeout"],
    IdentityMismatchError: [{ expected: {}, found: {} }],
    MachineVersionError: [2, [1]],
    SchemaError: ["key", []],
    StateDivergedError: [{ heard: new Map() }],
  };
  for (const [name, value] of Object.entries(EXPORTED)) {
    if (typeof value !== "function" || !(value.prototype instanceof Error)) continue;
    assertEquals(
      Reflect.construct(value, argumentsOf[name] ?? [{}, {}]).name,
      PROMISED_NAMES[name] ?? name,
    );
  }
});

Deno.test("propose on a closed state machine rejects with the exported ApiError", async () => {
  const machine = await root.RaftKV.openMachine(
    root.defineStateMachine({
      initial: () => 0,
      apply: (sum, amount: number) => ({ state: sum + amount, result: null }),
      query: (sum) => sum,
    }),
    { directory: ":memory:" },
  );
  await machine.close();
  assertInstanceOf(await assertRejects(() => machine.propose(1)), root.ApiError);
});
