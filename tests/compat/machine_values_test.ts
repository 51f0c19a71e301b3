// The states, results and hashes of a program's machine, beside those of the release that added tagged JSON.

import { pathToFileURL } from "node:url";
import { assertEquals } from "@std/assert";
import fc from "fast-check";
import * as todaysCore from "@raftkv/core/internal";
import { run } from "../../tools/run.ts";
import { needs } from "../support/needs.ts";
import { FOURTH_RELEASE, historyOf, withRelease } from "./release.ts";

type Codec = Pick<typeof todaysCore, "readState" | "writeState">;

const ODD_VALUES = [
  Uint8Array.of(1),
  new class Odd {}(),
  { [Symbol()]: 1 },
  Object.assign([1], { sum: 1 }),
  Object.assign(new Array(100).fill(1), { sum: 1 }),
  Object.defineProperty({}, "sum", { get: () => 1, enumerable: true }),
  Object.defineProperty({}, "toJSON", { value: () => 1 }),
];

const PART = fc.oneof(
  fc.jsonValue(),
  fc.constantFrom(...ODD_VALUES),
  fc.anything({
    key: fc.oneof(fc.constantFrom("$", "v", "__proto__", "toJSON", "1"), fc.string()),
    maxKeys: 4,
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    withNullPrototype: true,
    withSparseArray: true,
  }),
);

/** States that may hold a part twice. */
const STATE = fc.tuple(PART, PART, fc.array(fc.nat(1), { minLength: 1, maxLength: 3 }))
  .map(([one, other, picks]) => picks.map((pick) => pick === 0 ? one : { other }));

function textOrRefusal(codec: Codec, state: unknown, isJsonOnly: boolean): string {
  try {
    return codec.writeState(state, { isJsonOnly });
  } catch (error) {
    return (error as Error).message;
  }
}

function compareCodecs(old: Codec): void {
  const property = fc.property(STATE, fc.boolean(), (state, isJsonOnly) => {
    const text = textOrRefusal(old, state, isJsonOnly);
    assertEquals(textOrRefusal(todaysCore, state, isJsonOnly), text);
    if (isJsonOnly || text.startsWith("state")) return;
    assertEquals(old.writeState(todaysCore.readState(text), { isJsonOnly }), text);
  });
  fc.assert(property, { seed: 1, numRuns: 2_000 });
}

/** Prints the effect of each kind of return value, and reads the snapshot on its input. */
const PROGRAM = `
  import { readState } from "@raftkv/core/internal";
  import { defineStateMachine } from "@raftkv/embed";
  const results = [1, NaN, 1n, new Set([1]), new class { a = 1 }];
  const returns = [undefined, null, 5, {}, { result: 1 }, Promise.resolve({ state: 1 })];
  for (const returned of [...returns, ...results.map((result) => ({ state: [2], result }))]) {
    const defined = defineStateMachine({ initial: () => [1], apply: () => returned });
    const machine = defined.create();
    const { kind, message, result } = machine.apply({ kind: "command", payload: defined.encode(1) });
    console.log(machine.state, machine.stateHash, kind, message, JSON.stringify(result));
  }
  console.log(readState(await new Response(Deno.stdin.readable).text()).size);
`;

/** Returns the deepest snapshot that the release gets, of the type that takes most of its stack. */
function deepestSnapshot(): string {
  let state: unknown = null;
  for (let depth = 0; depth < 1_800; depth++) state = new Map([[0, state]]);
  return todaysCore.writeState(state, { isJsonOnly: false, isRecursive: true });
}

async function outputIn(cwd: string | URL): Promise<string> {
  const args = ["eval", "--quiet", "--ext=js", PROGRAM];
  const { stdout, stderr } = await run(Deno.execPath(), args, { cwd, stdin: deepestSnapshot() });
  assertEquals(stderr, "");
  return stdout;
}

Deno.test(
  "[system] custom state machines give the same snapshots, results and hashes as in an earlier release",
  needs(historyOf(FOURTH_RELEASE)),
  () =>
    withRelease(FOURTH_RELEASE, async ({ directory }) => {
      compareCodecs(await import(pathToFileURL(`${directory}/core/machine/tagged_json.ts`).href));
      assertEquals(await outputIn(new URL("../..", import.meta.url)), await outputIn(directory));
    }),
);
