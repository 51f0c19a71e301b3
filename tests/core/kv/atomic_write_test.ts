// The write of Deno KV in the state machine.

import { assertEquals, assertObjectMatch } from "@std/assert";
import {
  type ArithmeticMutation,
  type AtomicWriteCommand,
  decodeCommand,
  decodeNumeric,
  encodeCommand,
  encodeNumeric,
  type KeyMutation,
  KvStateMachine,
  type Numeric,
  type SetMutation,
} from "@raftkv/core/kv";
import { keyOf, Log, put, restored, snapshotBytes } from "./apply.ts";

const numeric = (value: number | bigint) =>
  encodeNumeric({ type: typeof value === "number" ? "Number" : "BigInt", value } as Numeric);
const write = (...mutations: KeyMutation[]): AtomicWriteCommand => ({
  kind: "atomic_write",
  checks: [],
  mutations,
});
const set = (key: string, value: number | bigint): SetMutation => ({
  kind: "set",
  key: keyOf(key),
  value: numeric(value),
  expireAtMs: 0,
});
const sum = (key: string, value: number | bigint): ArithmeticMutation => ({
  kind: "sum",
  key: keyOf(key),
  operand: numeric(value),
  min: null,
  max: null,
  clamps: false,
});

class Store {
  readonly machine = new KvStateMachine();
  readonly log = new Log();

  apply(command: AtomicWriteCommand) {
    return this.log.apply(this.machine, command);
  }

  get(key: string) {
    const record = this.machine.get(keyOf(key));
    return record && decodeNumeric(record)?.value;
  }
}

Deno.test("mutations in one atomic write see earlier ones, and a key's version rises only once", () => {
  const store = new Store();
  store.apply(write(set("a", 5), { kind: "delete", key: keyOf("a") }, sum("a", 1), sum("a", 2)));
  assertEquals([store.get("a"), store.machine.get(keyOf("a"))?.version, store.machine.revision], [
    3,
    1,
    2,
  ]);
});

Deno.test("a mutation that fails undoes those before it", () => {
  const store = new Store();
  assertEquals(store.apply(write(set("a", 1), sum("a", 1n))), {
    kind: "refused",
    reason: "not_an_integer",
  });
  assertEquals([store.machine.size, store.machine.revision], [0, 1]);
});

Deno.test("a sum past min or max fails or clamps, and a missing key is set to the operand", () => {
  for (const toNumber of [Number, BigInt]) {
    const store = new Store();
    const steps = [[50, false], [1, false], [0, true], [-4, false], [-7, false], [
      -7,
      true,
    ]] as const;
    const seen = steps.map(([operand, clamps]) => {
      const result = store.apply(
        write({
          ...sum("a", toNumber(operand)),
          min: numeric(toNumber(0)),
          max: numeric(toNumber(10)),
          clamps,
        }),
      );
      return result.kind === "refused" ? result.reason : store.get("a");
    });
    assertEquals(seen, [
      toNumber(50),
      "out_of_range",
      toNumber(10),
      toNumber(6),
      "out_of_range",
      toNumber(0),
    ]);
  }
  const mixed = new KvStateMachine().faultOf(write({ ...sum("a", 1), min: numeric(0n) }));
  assertEquals(mixed?.message, "Min/max parameters have different types than the operand");
});

Deno.test("numeric values and the atomic write command encode to fixed, known bytes", () => {
  const header = "ff444b5601ff0f";
  assertEquals(
    [-7, 0.5, -0, Infinity - Infinity, 0n, -258n].map((value) => numeric(value).value.toHex()),
    [
      "2d37",
      `${header}4e000000000000e03f`,
      `${header}4e0000000000000080`,
      `${header}4e000000000000f87f`,
      `${header}5a00`,
      `${header}5a110201000000000000`,
    ],
  );
  const command = {
    ...write({ ...set("a", 1), expireAtMs: 9 }, { ...sum("b", 2), max: numeric(3) }),
    checks: [{ key: keyOf("c"), relation: "<", revision: 4 }],
  } as const;
  const hex = "010900" + "0101630304" + "02" + "01016102013109" + "050162020132000102013300";
  assertEquals(encodeCommand(command).toHex(), hex);
  assertEquals(decodeCommand(Uint8Array.fromHex(hex)), command);
});

Deno.test("a key expires at its time and not earlier, unless it is written again", () => {
  const store = new Store();
  store.apply(write(..."abc".split("").map((key) => ({ ...set(key, 1), expireAtMs: 5_000 }))));
  store.log.timeMs = 4_999;
  store.apply(write(set("b", 2), sum("c", 2)));
  assertEquals(store.machine.expireAtMs(store.machine.get(keyOf("a"))!.lease!), 5_000);
  store.log.timeMs = 5_000;
  store.apply(write());
  assertEquals([..."abc"].map((key) => store.get(key)), [undefined, 2, 3]);
});

Deno.test("delete_prefix removes stored keys and those set earlier in the write, but not those set later", () => {
  const store = new Store();
  store.apply(write(set("p/a", 1), set("p/b", 1), set("q", 1)));
  store.apply(write(set("p/c", 1), { kind: "delete_prefix", key: keyOf("p/") }, sum("p/b", 7)));
  assertEquals([store.machine.size, store.get("p/b"), store.get("q")], [2, 7, 1]);
});

Deno.test("an atomic write is refused if it deletes over 4,096 keys or sums an oversized bigint", () => {
  const store = new Store();
  store.apply(
    write(
      set("n", (1n << 8_192n) - 1n),
      ...Array.from({ length: 4_097 }, (_, at) => set(`p/${at}`, 1)),
    ),
  );
  assertEquals(store.apply(write({ kind: "delete_prefix", key: keyOf("p/") })), {
    kind: "refused",
    reason: "range_too_large",
  });
  assertEquals([1n, 1n].map((step) => store.apply(write(sum("n", step))).kind), [
    "committed",
    "refused",
  ]);
});

Deno.test("a snapshot keeps Deno KV's long keys and cached results, and only Deno KV writes raise version 1 to 2", () => {
  const { machine, log } = new Store();
  log.commit(machine, put("a", "1"));
  assertEquals(restored(snapshotBytes(machine)).version, 1);
  const long = "k".repeat(14_000);
  const command = { ...write(sum(long, 1)), once: { session: log.open(machine), sequence: 1 } };
  log.apply(machine, write(set(long, 1)));
  log.apply(machine, command);
  const copy = restored(snapshotBytes(machine));
  assertEquals([copy.version, snapshotBytes(copy)], [2, snapshotBytes(machine)]);
  assertObjectMatch({ ...log.apply(copy, command) }, { revision: 4, replayed: true });
});

Deno.test("an atomic write is allowed on a full disk only if it just deletes", () => {
  const deletion = { kind: "delete", key: keyOf("a") } as const;
  const frees = (command: AtomicWriteCommand) => new KvStateMachine().frees(encodeCommand(command));
  assertEquals([write(deletion), write(deletion, sum("a", 1))].map(frees), [true, false]);
});

Deno.test("an idle leader logs its time every ten seconds, but only while a key with an expiry exists", () => {
  const store = new Store();
  const isDue = (timeMs: number) => store.machine.maintenance({ term: 1, timeMs }) !== null;
  store.apply(write(set("a", 1)));
  assertEquals(isDue(11_000), false);
  store.apply(write({ ...set("a", 1), expireAtMs: 3_600_000 }));
  assertEquals([10_999, 11_000].map(isDue), [false, true]);
});
