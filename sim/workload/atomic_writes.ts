// Generates random atomic writes of Deno KV for the simulated clients: checks, sets, deletions and
// arithmetic, in sizes up to the limits. `generator.ts` lists `sendRandomAtomicWrite` and
// `sendExpiringWrite` among the actions of a client.

import { LIMITS } from "@raftkv/core";
import {
  type ArithmeticMutation,
  atomicWriteBytes,
  type EncodedValue,
  encodeNumeric,
  type Key,
  type KeyMutation,
  type Numeric,
  type RevisionCheck,
  type SetMutation,
  STORED_KEY_BYTES_MAX,
} from "@raftkv/core/kv";
import { RELATIONS, REQUEST_MAX } from "@raftkv/core/kv-connect";
import { keyOf, randomDenoKey, randomLeasedKey } from "./keyspace.ts";
import type { KvClient } from "./kv_client.ts";
import { BUDGET_COST_PER_KEY_BYTES } from "./sizes.ts";

/**
 * The longest key of a mutation. It leaves space for the versionstamp that may be appended to the
 * key.
 */
const KEY_BYTES_MAX = STORED_KEY_BYTES_MAX - 32;

/**
 * Returns a random mutation. `expireAtMs` is the deadline for most keys of the write; 0 for none.
 */
type MutationGenerator = (client: KvClient, expireAtMs: number) => KeyMutation;

/** The generator for each kind of mutation. */
export const MUTATION_GENERATOR_BY_KIND: Readonly<Record<KeyMutation["kind"], MutationGenerator>> =
  {
    set: (client, expireAtMs) => randomSetMutation(client, expireAtMs),
    set_versionstamped: (client, expireAtMs) => ({
      ...randomSetMutation(client, expireAtMs),
      kind: "set_versionstamped",
      key: keyOf(client.sizes.padded("deno/log/", KEY_BYTES_MAX, 16)),
    }),
    delete: (client) => ({ kind: "delete", key: randomMutationKey(client) }),
    delete_prefix: (client) => {
      const key = keyOf(client.oneOf(["deno/", "deno/log/", "deno/log/", "deno/key/"]));
      return { kind: "delete_prefix", key };
    },
    sum: (client) => randomArithmeticMutation(client, "sum"),
    min: (client) => randomArithmeticMutation(client, "min"),
    max: (client) => randomArithmeticMutation(client, "max"),
  };

const WEIGHTED_MUTATION_GENERATORS = [
  ...Object.values(MUTATION_GENERATOR_BY_KIND),
  MUTATION_GENERATOR_BY_KIND.set,
  MUTATION_GENERATOR_BY_KIND.set,
  MUTATION_GENERATOR_BY_KIND.sum,
];

/** Sends an atomic write with random checks and mutations. */
export function sendRandomAtomicWrite(client: KvClient): void {
  const { random, sizes } = client;
  const checkCount = random() < 0.7 ? 0 : sizes.upTo(REQUEST_MAX.checks, 3);
  const checks = Array.from({ length: checkCount }, () => randomRevisionCheck(client));
  const expireAtMs = random() < 0.5 ? 0 : client.deadlineMs();
  const count = sizes.upTo(random() < 0.3 ? REQUEST_MAX.mutations : 6, 6);
  // A large write contains only sets. Among hundreds of mixed mutations, one would always be
  // invalid, and the store would refuse the whole write.
  const mutations = count > 12
    ? randomSetMutations(client, { count, expireAtMs })
    : Array.from({ length: count }, () =>
      client.oneOf(WEIGHTED_MUTATION_GENERATORS)(client, expireAtMs));
  while (atomicWriteBytes({ checks, mutations }) > LIMITS.requestBytesMax) mutations.pop();
  client.write({ checks, mutations });
}

/**
 * Writes new keys that share one deadline. Some deadlines lie after the end of the run, so only a
 * clock that is ahead can make those keys expire.
 */
export function sendExpiringWrite(client: KvClient): void {
  const expireAtMs = client.deadlineMs() + client.oneOf([0, 0, 60_000, 600_000]);
  const mutations = Array.from({ length: client.sizes.upTo(3) }, (): KeyMutation => {
    const value = { encoding: "bytes", value: client.filledValue(8) } as const;
    return { kind: "set", key: keyOf(`deno/${client.uniqueName()}`), value, expireAtMs };
  });
  client.write({ checks: [], mutations });
}

function randomSetMutations(
  client: KvClient,
  { count, expireAtMs }: { readonly count: number; readonly expireAtMs: number },
): KeyMutation[] {
  const bytes = Math.ceil(client.sizes.upTo(LIMITS.requestBytesMax) / count);
  client.sizes.spend(count * BUDGET_COST_PER_KEY_BYTES);
  return Array.from({ length: count }, (_, at) => {
    const value = { encoding: "bytes", value: client.filledValue(bytes) } as const;
    return { kind: "set", key: keyOf(`deno/key/${at}`), value, expireAtMs };
  });
}

/** Returns a key of Deno KV, or at times a leased key, which native transactions write too. */
function randomMutationKey({ random }: KvClient): Key {
  return random() < 0.9 ? randomDenoKey(random) : randomLeasedKey(random);
}

function randomRevisionCheck(client: KvClient): RevisionCheck {
  const key = randomMutationKey(client);
  return { key, relation: client.oneOf(RELATIONS), revision: client.seen.get(key) ?? 0 };
}

function randomSetMutation(client: KvClient, expireAtMs: number): SetMutation {
  return {
    kind: "set",
    key: randomMutationKey(client),
    value: { encoding: "bytes", value: client.value() },
    expireAtMs: client.random() < 0.9 ? expireAtMs : client.deadlineMs(),
  };
}

const NUMERIC_TYPES: readonly Numeric["type"][] = ["KvU64", "BigInt", "Number"];

/** Returns a mutation whose key, operand and bounds are mostly of one type. */
function randomArithmeticMutation(
  client: KvClient,
  kind: ArithmeticMutation["kind"],
): ArithmeticMutation {
  const { random } = client;
  const type = kind === "sum" ? client.oneOf(NUMERIC_TYPES) : "KvU64";
  const number = () =>
    randomEncodedNumeric(client, random() < 0.93 ? type : client.oneOf(NUMERIC_TYPES));
  const bound = () => type !== "KvU64" && random() < 0.3 ? number() : null;
  const key = random() < 0.95 ? keyOf(`deno/${type}`) : randomMutationKey(client);
  return { kind, key, operand: number(), min: bound(), max: bound(), clamps: random() < 0.4 };
}

/** The number of bits of the largest bigint that a sum accepts. */
const BIGINT_BITS_MAX = 8_192;

function randomEncodedNumeric({ random, sizes }: KvClient, type: Numeric["type"]): EncodedValue {
  const small = Math.floor(random() * 41) - 20;
  switch (type) {
    case "Number":
      return encodeNumeric({ type, value: small / 2 });
    case "KvU64":
      return encodeNumeric({ type, value: BigInt.asUintN(64, BigInt(small)) });
    case "BigInt": {
      const ones = (1n << BigInt(sizes.upTo(BIGINT_BITS_MAX, 70))) - 1n;
      return encodeNumeric({ type, value: small < 0 ? -ones : ones });
    }
  }
}
