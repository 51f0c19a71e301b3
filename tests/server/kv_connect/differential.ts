// Runs random operations against two databases, and compares every answer.

/// <reference lib="deno.unstable" />

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import * as fc from "fast-check";

/** Runs one operation, and returns what a program can see of its result. */
type Step = (side: Side) => Promise<unknown>;

/** A database, and the versionstamps of its writes. The nth of one side stands for the nth of the other. */
interface Side {
  readonly kv: Deno.Kv;
  readonly stamps: string[];
}

/** The kinds of answers that a run has compared. */
export type Seen = Record<"committed" | "checkFailed" | "refused" | "entries", number>;

/** Fails if `subject` answers differently from `reference`. Both begin empty. */
export async function compareDatabases(
  { reference, subject }: { readonly reference: Deno.Kv; readonly subject: Deno.Kv },
  { seed, steps }: { readonly seed: number; readonly steps: number },
): Promise<Seen> {
  const sides = [reference, subject].map((kv) => ({ kv, stamps: [] }));
  const seen = { committed: 0, checkFailed: 0, refused: 0, entries: 0 };
  const all = [
    ...await fc.sample(await stepsOn(seed), { seed, numRuns: steps }),
    list({ prefix: [] }, {}),
  ];
  for (const [at, step] of all.entries()) {
    const [expected, actual] = await Promise.all(
      sides.map((side) => step(side).catch((error) => error)),
    );
    const place = `Seed ${seed}, step ${at}`;
    if (expected instanceof Error) {
      // A remote client puts the URL and the status before the message.
      assertStringIncludes(`${actual}`, expected.message, place);
      seen.refused++;
      continue;
    }
    assertEquals(exactly(actual), exactly(expected), place);
    if (Array.isArray(expected)) seen.entries += expected.length;
    else seen[expected ? "committed" : "checkFailed"]++;
  }
  return seen;
}

/** Shows the order of fields, holes and -0, which an assertion of equality passes over. */
function exactly(value: unknown): string {
  return Deno.inspect(value, {
    depth: Infinity,
    iterableLimit: Infinity,
    strAbbreviateSize: Infinity,
  });
}

/** Parts of keys, among them those that sort next to each other or to a delimiter. */
export const KEY_PART: fc.Arbitrary<Deno.KvKeyPart> = fc.oneof(
  fc.string({ unit: fc.constantFrom(..."\0\x01 $'()-/02aÿ\uffff😀"), maxLength: 3 }),
  fc.string({ unit: "binary", maxLength: 4 }),
  fc.array(fc.constantFrom(0, 1, 47, 255), { maxLength: 3 }).map((bytes) => Uint8Array.from(bytes)),
  fc.double(),
  fc.constantFrom(0, -0, 1, 2, -1, 256, NaN, Infinity, -Infinity),
  fc.bigInt(),
  fc.bigInt({ min: -257n, max: 257n }),
  fc.constantFrom(0n, 2n ** 64n - 1n, 2n ** 64n, -(2n ** 64n), 1n - 2n ** 64n),
  fc.boolean(),
);

const U64 = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map((value) => new Deno.KvU64(value));
const NUMBER = fc.oneof(
  U64,
  U64,
  fc.bigInt(),
  fc.bigInt({ min: -9n, max: 9n }),
  fc.integer(),
  fc.double(),
);
const VALUE = fc.oneof(
  NUMBER,
  fc.jsonValue({ stringUnit: "binary" }),
  fc.anything({
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    withSparseArray: true,
    maxDepth: 2,
  }),
  fc.uint8Array(),
  fc.constantFrom<unknown>(
    { KvU64: "1" },
    "\ud800",
    "\ufeffa",
    "",
    "1",
    Uint8Array.of(255, 68, 75, 86, 1, 7),
    [new Int16Array(2)],
    new Array(2).fill(1),
  ),
);

async function stepsOn(seed: number): Promise<fc.Arbitrary<Step>> {
  const part = fc.constantFrom(...await fc.sample(KEY_PART, { seed, numRuns: 8 }));
  const few = fc.array(part, { minLength: 1, maxLength: 2 });
  const key = fc.oneof(few, few, few, fc.array(KEY_PART, { minLength: 1, maxLength: 3 }));
  const prefix = fc.array(part, { maxLength: 1 });
  const selector = fc.oneof(
    fc.record({ prefix }),
    fc.record({ start: key, end: key }),
    fc.tuple(prefix, key, fc.constantFrom("start", "end")).map(([prefix, rest, bound]) => ({
      prefix,
      [bound]: [...prefix, ...rest],
    })),
  );
  const options = fc.record({
    limit: fc.integer({ min: 1, max: 9 }),
    batchSize: fc.integer({ min: 2, max: 9 }),
    reverse: fc.boolean(),
  });
  const set = fc.record({ type: fc.constant("set"), key, value: VALUE });
  const mutation = fc.oneof(
    set,
    set,
    fc.record({ type: fc.constant("delete"), key }),
    fc.record({ type: fc.constant("sum"), key, value: NUMBER }),
    fc.record({ type: fc.constantFrom("min", "max"), key, value: fc.oneof(U64, U64, NUMBER) }),
  );
  const check = fc.record({
    key,
    against: fc.constantFrom("present", "present", "present", "none", "last", "foreign"),
  });
  const write = fc.tuple(fc.array(check, { maxLength: 2 }), fc.array(mutation, { maxLength: 4 }))
    .map(([checks, mutations]) => commit(checks, mutations as Deno.KvMutation[]));
  return fc.oneof(
    write,
    write,
    fc.array(key, { maxLength: 11 }).map((keys): Step => async (side) =>
      (await side.kv.getMany(keys)).map((entry) => shown(side, entry))
    ),
    fc.tuple(selector, options).map(([selected, given]) => list(selected, given)),
  );
}

function commit(
  checks: readonly { key: Deno.KvKey; against: string }[],
  mutations: Deno.KvMutation[],
): Step {
  return async ({ kv, stamps }) => {
    const atomic = kv.atomic();
    for (const { key, against } of checks) {
      const present = (await kv.get(key)).versionstamp;
      const foreign = `${(present ?? "0".repeat(20)).slice(0, -1)}1`;
      atomic.check({
        key,
        versionstamp: { present, foreign, last: stamps.at(-1) }[against] ?? null,
      });
    }
    const result = await atomic.mutate(...mutations).commit().catch(async (error) => {
      // The local database keeps the mutations before one that fails, and the cluster none.
      for (const { key } of mutations) await kv.delete(key);
      throw error;
    });
    if (!result.ok) return false;
    assert(result.versionstamp > (stamps.at(-1) ?? ""));
    stamps.push(result.versionstamp);
    return true;
  };
}

/** Lists two pages, the second from the cursor of the first. */
function list(selector: Deno.KvListSelector, options: Deno.KvListOptions): Step {
  return async (side) => {
    const first = side.kv.list(selector, options);
    const entries = await Array.fromAsync(first);
    const { cursor } = first;
    if (cursor !== "") {
      entries.push(...await Array.fromAsync(side.kv.list(selector, { ...options, cursor })));
    }
    return [cursor, ...entries.map((entry) => shown(side, entry))];
  };
}

function shown(
  { stamps }: Side,
  { key, value, versionstamp }: Deno.KvEntryMaybe<unknown>,
): unknown {
  return [key, value, versionstamp && stamps.lastIndexOf(versionstamp)];
}
