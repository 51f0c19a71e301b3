// A program whose `apply` or `snapshot` loses the state: its node keeps the log, and says so. From
// cluster version 11 on, `apply` cannot lose it.

import {
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { DecodeError } from "@raftkv/core/codec";
import { verifiedSlices } from "@raftkv/core/replica";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { openStore, readIdentity } from "@raftkv/storage";
import type { AnyProgramMachine } from "../../../server/machine/program_machine.ts";
import { until } from "../../support/harness/until.ts";
import { batchOf, positionOf } from "../../support/storage/fixtures.ts";
import { entryOf, Places, SECRET, shellAt, versionEntryOf } from "./releases.ts";

/** Returns a list of words. `mistakes` replace its functions, without a check of their types. */
function listOf(mistakes: object = {}) {
  return defineStateMachine({
    initial: (): string[] => [],
    apply: append,
    snapshot: (words) => new TextEncoder().encode(JSON.stringify(words)),
    restore: (bytes): string[] => JSON.parse(new TextDecoder().decode(bytes)),
    query: (words) => words,
    ...mistakes,
  });
}

/** Hides a loss, since it begins a new list. */
function append(words: unknown, word: string) {
  return { state: [...Array.isArray(words) ? words : [], word], result: null };
}

/** Returns an `apply` that goes wrong for the word "slip". */
function slipping(slip: () => unknown) {
  return {
    apply: (words: unknown, word: string) => word === "slip" ? slip() : append(words, word),
  };
}

const NO_STATE = slipping(() => ({ result: null }));

const MISTAKES = {
  "apply returned no state": NO_STATE,
  "apply returned a promise": slipping(() => Promise.reject(new Error("Late"))),
  "apply returned a promise as the state": slipping(() => ({ state: Promise.resolve([]) })),
};

for (const [reason, mistakes] of Object.entries(MISTAKES)) {
  Deno.test(`after ${reason} in an entry of cluster version 10, the node reports it, writes no snapshot, and recovers by log replay on restart`, async () => {
    await using places = new Places();
    await writeOldLog(places, ["saved", "slip"]);
    await assertLossAndRecovery(places, { reason, mistakes });
  });
}

Deno.test("after snapshot returned a string, the node reports it, writes no snapshot, and recovers by log replay on restart", async () => {
  await using places = new Places();
  {
    await using group = await RaftKV.openMachine(listOf(), places.listening());
    await group.propose("saved");
  }
  const snapshot = (words: string[]) => {
    const text = JSON.stringify(words);
    return words.at(-1) === "slip" ? text : new TextEncoder().encode(text);
  };
  const reason = "snapshot returned a string";
  await assertLossAndRecovery(places, { reason, mistakes: { snapshot }, words: ["slip"] });
});

/** Leaves a directory at cluster version 10, with the first word in its snapshot and the others in its log. */
async function writeOldLog(places: Places, [first, ...others]: readonly string[]): Promise<void> {
  const list = listOf();
  const old = list.create();
  for (const entry of [versionEntryOf(10), entryOf(list.encode(first!))]) old.apply(entry);
  await places.restore(old);
  const { directory } = places.listening();
  const store = await openStore(directory, (await readIdentity(directory))!);
  const { index, term } = store.recovered.snapshot!.last;
  await store.append(batchOf(others.map((word, at) => ({
    ...entryOf(list.encode(word)),
    ...positionOf(index + 1 + at, term),
  }))));
  await store.close();
}

/** Starts a program with `mistakes` and proposes `words`. Then it starts the corrected program. */
async function assertLossAndRecovery(
  places: Places,
  { reason, mistakes, words = [] }: {
    readonly reason: string;
    readonly mistakes: object;
    readonly words?: readonly string[];
  },
): Promise<void> {
  const shell = shellAt(places.urlOf(0));
  const snapshots = places.filesOf("snapshot");
  {
    await using group = await RaftKV.openMachine(listOf(mistakes), places.listening());
    for (const word of words) await group.propose(word);
    await until("the report", () => places.errors.length > 0);
    await group.propose("later");
    assertEquals(places.errors.map((error) => error.includes(reason)), [true]);
    assertEquals(await takeSnapshot(group.node.url), 500);
    assertStringIncludes((await shell(`snapshot save ${places.root}/backup`)).stderr, reason);
    const health = await shell("health --fail-on critical");
    assertEquals([health.code, health.stdout.includes(reason)], [1, true]);
  }
  assertEquals(places.filesOf("snapshot"), snapshots);
  await using group = await RaftKV.openMachine(listOf(), places.listening());
  assertEquals(await group.query(), ["saved", "slip", "later"]);
  assertEquals(await takeSnapshot(group.node.url), 200);
}

const STATELESS_RETURNS: Readonly<Record<string, () => unknown>> = {
  "only a result": () => ({ result: 1 }),
  "a result that is not JSON, without a state": () => ({ result: 1n }),
  "a bare state": () => ["other"],
  "a number": () => 5,
  "undefined": () => undefined,
  "null": () => null,
  "a promise": () => Promise.reject(new Error("Late")),
  "a promise as the state": () => ({ state: Promise.resolve([]), result: 1 }),
};

Deno.test("an apply that returns no state keeps the state object, and its call rejects as one that may have changed it", async () => {
  await using places = new Places();
  const names = Object.keys(STATELESS_RETURNS);
  const list = listOf({
    apply(words: string[], word: string) {
      words.push(word);
      return (STATELESS_RETURNS[word] ?? (() => ({ state: words, result: null })))();
    },
  });
  {
    await using group = await RaftKV.openMachine(list, places.listening());
    for (const name of names) {
      await assertRejects(() => group.propose(name), TypeError, "Return { state, result }");
    }
    await group.propose("later");
    assertEquals(await takeSnapshot(group.node.url), 200);
  }
  await using group = await RaftKV.openMachine(list, places.listening());
  assertEquals([await group.query(), places.errors], [[...names, "later"], []]);
});

Deno.test("at cluster version 11, a missing state is refused for any kind of state, but a stateless machine may return only a result", () => {
  const outcomeOf = (state: unknown, returned: unknown) => {
    const defined = listOf({ initial: () => state, apply: () => returned });
    const machine = defined.create() as AnyProgramMachine;
    machine.apply(versionEntryOf(11));
    const result = machine.apply(entryOf(defined.encode("")));
    const forwarded = machine.decodeResult(machine.encodeResult(result));
    assertEquals([machine.state, machine.loss], [state, null]);
    return forwarded.kind === "refused" && forwarded.mayHaveChanged && forwarded.lacksState
      ? "lacks state"
      : forwarded.kind;
  };
  for (const state of [0, [1]]) assertEquals(outcomeOf(state, { result: 1 }), "lacks state");
  assertEquals(outcomeOf(undefined, null), "lacks state");
  assertEquals(outcomeOf(undefined, { result: 1 }), "applied");
});

async function takeSnapshot(url: string): Promise<number> {
  const headers = { authorization: `Bearer ${SECRET}` };
  const response = await fetch(`${url}/v1/snapshot`, { method: "POST", headers });
  await response.arrayBuffer();
  return response.status;
}

Deno.test("a machine that lost its state rejects a peer's snapshot, but its backup verifier still accepts it", () => {
  const machine = listOf(NO_STATE).create() as AnyProgramMachine;
  const slices = [...listOf().create().snapshot()];
  machine.apply(entryOf(listOf().encode("slip")));
  assertThrows(() => [...verifiedSlices(slices, machine)], DecodeError, "only the log");
  assertEquals([...verifiedSlices(slices, { verifier: () => machine.backupVerifier() })], slices);
});

Deno.test("an explicit undefined state, a stateless machine and a refused command do not count as lost state", () => {
  const lossAfter = (state: unknown, returned: unknown) => {
    const defined = listOf({ initial: () => state, apply: () => returned });
    const machine = defined.create() as AnyProgramMachine;
    machine.apply(entryOf(defined.encode("")));
    return machine.loss;
  };
  assertEquals(lossAfter([1], { state: undefined, result: 1 }), null);
  assertEquals(lossAfter([1], undefined), null);
  assertEquals(lossAfter([1], { result: 1n }), null);
  for (const none of [undefined, null]) {
    assertEquals(lossAfter(none, { result: 1 }), null);
    assertMatch(lossAfter(none, { owner: "ada" })!, /no state/);
    assertMatch(lossAfter(none, Promise.resolve({ state: 1 }))!, /a promise/);
  }
  assertMatch(lossAfter(0, { result: 1 })!, /no state/);
});

Deno.test("health warns that no snapshot can be saved for as long as the state holds a class instance", async () => {
  class Draft {}
  await using places = new Places();
  const apply = (_: unknown, isDraft: boolean) => ({ state: isDraft ? new Draft() : 1, result: 1 });
  const machine = defineStateMachine({ initial: (): unknown => 1, apply, query: () => 1 });
  await using group = await RaftKV.openMachine(machine, places.listening());
  const health = () => shellAt(group.node.url)("health --fail-on critical");
  await group.propose(true);
  await until("the report", () => places.errors.length > 0);
  const { code, stdout } = await health();
  assertMatch(`${code} ${stdout}`, /^0 [^]*n1 saves no snapshot.* an instance of Draft/);
  await group.propose(false);
  await until("the end of the warning", async () => !(await health()).stdout.includes("Draft"));
});
