// The snapshots of a program's own machine: the default one, that of a clean stop, and their formats.

import { fileURLToPath } from "node:url";
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { concatBytes } from "@raftkv/core/bytes";
import { DecodeError } from "@raftkv/core/codec";
import { appliedVersionOf } from "@raftkv/core";
import { encodeMachineEntry } from "@raftkv/core/machine";
import { defineStateMachine, RaftKV, type StateMachineDefinition } from "@raftkv/embed";
import { DirectoryUnusableError, ProgramMachine } from "@raftkv/server";
import { run } from "../../../tools/run.ts";
import { until } from "../../support/harness/until.ts";
import { entryOf, Places } from "./releases.ts";
import { heavy } from "../../support/heavy.ts";

/** Returns a machine that keeps a value for each command, in place, and counts its calls of `apply`. */
function collectorOf(valueOf: (command: number) => unknown, calls: number[] = []) {
  return defineStateMachine({
    initial: () => new Map<number, unknown>(),
    apply(values, command: number) {
      calls.push(command);
      return { state: values.set(command, valueOf(command)), result: null };
    },
    query: (values) => values,
  });
}

Deno.test("the snapshot at shutdown keeps Map, Set, Date and bigint, and a restart reapplies no command", async () => {
  await using places = new Places();
  const calls: number[] = [];
  const valueOf = (command: number) => new Set([BigInt(command), new Date(command)]);
  for (const command of [1, 2, 3]) {
    await using group = await RaftKV.openMachine(collectorOf(valueOf, calls), places.alone());
    await group.propose(command);
    assertEquals(await group.query(), new Map(calls.map((each) => [each, valueOf(each)])));
  }
  assertEquals([calls, places.errors], [[1, 2, 3], []]);
});

Deno.test(
  "repeated restarts keep only two snapshots and delete the oldest log segment",
  heavy,
  async () => {
    await using places = new Places();
    const machine = defineStateMachine({
      initial: () => 0,
      apply: (count, _: string) => ({ state: count + 1, result: count + 1 }),
      query: (count) => count,
    });
    for (let count = 1; count <= 4; count++) {
      await using group = await RaftKV.openMachine(machine, places.alone());
      assertEquals(await group.propose("x".repeat(9_000_000)), count);
    }
    const snapshots = places.filesOf("snapshot");
    await (await RaftKV.openMachine(machine, places.alone())).close();
    assertEquals([snapshots.length, places.filesOf("snapshot")], [2, snapshots]);
    assert(!places.filesOf("wal").some((name) => name.endsWith("-0000000000000001.log")));
  },
);

class Seat {}

Deno.test("a state that cannot be serialized is reported at once, and is restored from the log, not a snapshot", async () => {
  await using places = new Places();
  const machine = collectorOf((command) => command === 2 ? new Seat() : command);
  {
    await using group = await RaftKV.openMachine(machine, places.alone());
    await group.propose(1);
    assertEquals(places.errors, []);
    await group.propose(2);
    await until("the report", () => places.errors.length > 0);
    assertMatch(places.errors.join(), /state\.get\(2\) is an instance of Seat.* define snapshot/);
  }
  assertEquals(places.filesOf("snapshot"), []);
  await using group = await RaftKV.openMachine(machine, places.alone());
  assert((await group.query()).get(2) instanceof Seat);
});

Deno.test(
  "without onEvent, a state that cannot be serialized is reported on stderr",
  heavy,
  async () => {
    const program = `
    import { defineStateMachine, RaftKV } from "@raftkv/embed";
    const apply = () => ({ state: { pattern: /a/ }, result: null });
    await using group = await RaftKV.openMachine(
      defineStateMachine({ initial: () => ({}), apply, query: () => null }),
      { directory: Deno.args[0] },
    );
    await group.propose(1);
  `;
    await using places = new Places();
    const config = fileURLToPath(new URL("../../../deno.json", import.meta.url));
    const args = ["eval", "--quiet", "--config", config, program, places.root];
    const { stderr } = await run(Deno.execPath(), args);
    assertStringIncludes(stderr, "state.pattern is an instance of RegExp");
  },
);

Deno.test("a snapshot is unaffected by a later apply that mutates the state in place", () => {
  const defined = collectorOf(String);
  const machine = defined.create();
  machine.apply(entryOf(defined.encode(1)));
  const slices = machine.snapshot();
  machine.apply(entryOf(defined.encode(2)));
  const restored = defined.create();
  const restorer = restored.restorer();
  for (const slice of slices) restorer.push(slice);
  restorer.finish();
  assertEquals([restored.revision, restored.state], [1, new Map([[1, "1"]])]);
});

/** Returns a machine that has applied the command 5, and whose state follows from its last command. */
function machineAfterCommand(stateOf: (command: number) => unknown) {
  const machine = new ProgramMachine({
    versions: [1, 2],
    initial: (): unknown => null,
    apply: (_, command: number) => ({ state: stateOf(command), result: null }),
    query: () => null,
  });
  machine.apply(entryOf(new TextEncoder().encode("5")));
  return machine;
}

const SET_VERSION = encodeMachineEntry({
  kind: "set_version",
  clusterVersion: 7,
  version: 2,
  storeId: "0123456789abcdef",
});

/** The state after the command 5, in the first format. */
const SNAPSHOT_OF_VERSION_1 = "0100000000000000" + "3b9584c3" + "5b355d";

/** The state after that command and `SET_VERSION`. */
const SNAPSHOT_OF_VERSION_7 = "526166744b56736d" + "070202" + "df256321" + "010123456789abcdef" +
  "01" + "5b355d";

Deno.test("entries and snapshots match golden bytes", () => {
  const machine = machineAfterCommand((command) => [command]);
  const hexOf = () => concatBytes([...machine.snapshot()]).toHex();
  assertEquals(hexOf(), "526166744b56736d" + "010101" + "3b9584c3" + "00" + "01" + "5b355d");
  machine.apply(entryOf(SET_VERSION));
  assertEquals(SET_VERSION.toHex(), "f907020123456789abcdef");
  assertEquals(hexOf(), SNAPSHOT_OF_VERSION_7);
  assertEquals(collectorOf(String).encode(5, { version: 2 }).toHex(), "f80235");
});

Deno.test("loading an old snapshot raises no version, and neither does saving it again", () => {
  for (
    const [hex, versions] of [[SNAPSHOT_OF_VERSION_1, [1, 1]], [SNAPSHOT_OF_VERSION_7, [
      7,
      2,
    ]]] as const
  ) {
    let slices: Iterable<Uint8Array> = [Uint8Array.fromHex(hex)];
    for (let loads = 0; loads < 2; loads++) {
      const machine = machineAfterCommand(() => null);
      assertEquals(restoreInto(machine, slices), [5]);
      assertEquals([appliedVersionOf(machine), machine.version], [...versions]);
      slices = machine.snapshot();
    }
  }
});

Deno.test("the entries after a snapshot of the first format replay to the hash that they had", () => {
  const machine = machineAfterCommand(() => null);
  restoreInto(machine, [Uint8Array.fromHex(SNAPSHOT_OF_VERSION_1)]);
  machine.apply(entryOf(SET_VERSION));
  assertEquals(concatBytes([...machine.snapshot()]).toHex(), SNAPSHOT_OF_VERSION_7);
});

type Conversions = Pick<
  StateMachineDefinition<unknown, number, null, void, unknown>,
  "snapshot" | "restore"
>;

/** Returns a machine whose state is one fixed value. */
function holderOf(state: unknown, conversions: Conversions = {}) {
  const apply = () => ({ state, result: null });
  return defineStateMachine({ ...conversions, initial: () => state, apply, query: () => null })
    .create();
}

function restoreInto(
  machine: Pick<ReturnType<typeof holderOf>, "restorer" | "state">,
  slices: Iterable<Uint8Array>,
): unknown {
  const restorer = machine.restorer();
  for (const slice of slices) restorer.push(slice);
  restorer.finish();
  return machine.state;
}

const AS_BYTES: Conversions = {
  snapshot: (state) => state as Uint8Array,
  restore: (bytes) => bytes,
};

Deno.test("bytes returned by a custom snapshot function are copied, so later mutation has no effect", () => {
  const state = Uint8Array.of(1);
  const slices = holderOf(state, AS_BYTES).snapshot();
  state[0] = 2;
  assertEquals(restoreInto(holderOf(null, AS_BYTES), slices), Uint8Array.of(1));
});

Deno.test("a default snapshot loads after adding custom snapshot and restore, but not the other way round", () => {
  assertEquals(restoreInto(holderOf(null, AS_BYTES), holderOf([1]).snapshot()), [1]);
  const own = holderOf(Uint8Array.of(0x31), AS_BYTES).snapshot();
  assertThrows(() => restoreInto(holderOf(null), own), TypeError, "Keep snapshot and restore");
});

Deno.test("with only snapshot or only restore defined, a snapshot fails unless the state round-trips", () => {
  const restore = (bytes: Uint8Array) => new Date(JSON.parse(new TextDecoder().decode(bytes)));
  const dated = holderOf(new Date(5), { restore });
  assertEquals(restoreInto(holderOf(null, { restore }), dated.snapshot()), new Date(5));
  const snapshot = (state: unknown) =>
    new TextEncoder().encode(JSON.stringify([...state as Set<1>]));
  for (const half of [{ restore }, { snapshot }]) {
    assertThrows(() => [...holderOf(new Set([1]), half).snapshot()], DecodeError, "Define both");
  }
});

Deno.test("the KV store and a custom machine refuse each other's data directory, even without a snapshot", async () => {
  await using places = new Places();
  const machine = collectorOf(() => new Seat());
  {
    await using kv = await RaftKV.open(places.alone(0));
    await using group = await RaftKV.openMachine(machine, places.alone(1));
    await Promise.all([kv.put("name", "kept"), group.propose(1)]);
  }
  const message = "of another state machine";
  await assertRejects(
    () => RaftKV.openMachine(machine, places.alone(0)),
    DirectoryUnusableError,
    message,
  );
  await assertRejects(() => RaftKV.open(places.alone(1)), DirectoryUnusableError, message);
  await using kv = await RaftKV.open(places.alone(0));
  assertEquals((await kv.get("name"))?.value, "kept");
});

Deno.test("with only restore defined, a snapshot may drop undefined fields but fails on any other lossy value", () => {
  const restore = (bytes: Uint8Array) => JSON.parse(new TextDecoder().decode(bytes));
  const slices = holderOf([{ id: 1, note: undefined }], { restore }).snapshot();
  assertEquals(restoreInto(holderOf(null, { restore }), slices), [{ id: 1 }]);
  for (const part of [new Seat(), [undefined], NaN, () => 1, new Map(), { [Symbol()]: 1 }]) {
    const machine = holderOf({ note: undefined, part }, { restore });
    assertThrows(() => [...machine.snapshot()], DecodeError, "Define both");
  }
});

/** Returns a machine whose `snapshot` returns a value, whatever its type. */
function returnerOf(returned: unknown) {
  return holderOf(null, { ...AS_BYTES, snapshot: () => returned as Uint8Array });
}

Deno.test("a custom snapshot function may return any array-like of bytes, and other values are rejected", () => {
  const bytes = Uint8Array.of(1, 255);
  const forms = [
    bytes.buffer,
    [1, 511],
    bytes.values(),
    { ...bytes, length: 2 },
    Int8Array.of(1, -1),
  ];
  for (const form of forms) {
    assertEquals(restoreInto(holderOf(null, AS_BYTES), returnerOf(form).snapshot()), bytes);
  }
  const view = new DataView(bytes.buffer);
  for (
    const other of ["", "12", 12, {}, ["a"], view, Promise.resolve(bytes), Float64Array.of(0.5)]
  ) {
    assertThrows(() => [...returnerOf(other).snapshot()], DecodeError, "instead of bytes");
  }
});

Deno.test("restoring throws a TypeError if the restore function returns a promise", () => {
  const machine = holderOf(Uint8Array.of(1), { ...AS_BYTES, restore: () => Promise.resolve(1) });
  assertThrows(() => restoreInto(machine, machine.snapshot()), TypeError, "a promise");
});

Deno.test("if the snapshot function returns undefined, JSON is the fallback only for a state that round-trips", () => {
  const functions = { snapshot: () => undefined as never, restore: () => ({}) };
  const machine = holderOf(new Map([["a", 1]]), functions);
  assertThrows(() => [...machine.snapshot()], DecodeError, "snapshot returned nothing");
  for (const state of [{}, null, undefined]) {
    assert([...holderOf(state, functions).snapshot()].length > 0);
  }
});

Deno.test("with only restore defined, a class with private instance fields needs toJSON to be snapshotted", () => {
  class Account {
    #balance = 0;
    add(amount: number): number {
      return this.#balance += amount;
    }
  }
  class Listed extends Account {
    toJSON(): number {
      return this.add(0);
    }
  }
  class Rounder {
    #half(): number {
      return 0.5;
    }
    round(amount: number): number {
      return Math.floor(amount + this.#half());
    }
  }
  class Limited {
    static #limit = 100;
    assign(name: string): boolean {
      return Reflect.set(this, name, Limited.#limit);
    }
  }
  class Capped {
    static #limit = 100;
    #balance = 0;
    add(amount: number): number {
      return this.#balance = Math.min(this.#balance + amount, Capped.#limit);
    }
  }
  const save = (Class: new () => object) => [
    ...holderOf([new Class()], { restore: () => [new Class()] }).snapshot(),
  ];
  assertThrows(() => save(Account), DecodeError, "private fields of Account");
  assertThrows(() => save(Capped), DecodeError, "private fields of Capped");
  for (const Class of [Listed, Rounder, Limited]) assert(save(Class).length > 0);
});
