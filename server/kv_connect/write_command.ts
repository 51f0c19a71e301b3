// Translates an `atomic_write` into a command of the store.

import { LIMITS } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import {
  atomicWriteBytes,
  type AtomicWriteCommand,
  type EncodedValue,
  type Key,
  type KeyMutation,
  type RevisionCheck,
} from "@raftkv/core/kv";
import {
  type AtomicWrite,
  type Check,
  ENCODING,
  type Mutation,
  MUTATION_TYPE,
  RELATIONS,
} from "@raftkv/core/kv-connect";
import { type Database, VERSIONSTAMPED_KEY_BYTES_MAX } from "./database.ts";
import { revisionOf, toStoredValue, versionstampOf } from "./entries.ts";
import { type Steps, workUnitsForBytes } from "../steps.ts";

/**
 * Translates an atomic write into a store command. Every node produces the same command, so a
 * client may retry the write at any node.
 *
 * @throws {ApiError} if the write is malformed or too large
 */
export function* commandOf(
  database: Database,
  { checks = [], mutations = [], enqueue }: AtomicWrite,
): Steps<AtomicWriteCommand> {
  if (enqueue !== undefined) {
    throw invalidBodyError("Queues are not supported: KV Connect has no way to deliver a message");
  }
  const checked: RevisionCheck[] = [];
  for (const check of checks) {
    yield workUnitsForBytes(check.key?.length ?? 0);
    checked.push(toRevisionCheck(database, check));
  }
  const availableBytes = CHECKS_AND_MUTATIONS_BYTES_MAX -
    atomicWriteBytes({ checks: checked, mutations: [] });
  const keys: Key[] = [];
  // If the write is too large, a second round stores the values in V8's format. That round reuses
  // the translated keys, and only copies the values.
  for (const isOpaque of [false, true]) {
    const changes: KeyMutation[] = [];
    let leftBytes = availableBytes;
    for (let at = 0; at < mutations.length && leftBytes >= 0; at++) {
      const mutation = mutations[at]!;
      yield workUnitsForBytes(mutation.key?.length ?? 0);
      const change = yield* toKeyMutation(
        keys[at] ??= storeKeyOfMutation(database, mutation),
        mutation,
        {
          isOpaque,
        },
      );
      changes.push(change);
      leftBytes -= atomicWriteBytes({ checks: [], mutations: [change] });
    }
    if (leftBytes >= 0) return { kind: "atomic_write", checks: checked, mutations: changes };
  }
  throw new ApiError("body_too_large", "The keys and values of the write are too large together.");
}

function toRevisionCheck(database: Database, check: Check): RevisionCheck {
  const { versionstamp = "" } = check;
  const key = database.keyOf(check.key ?? "");
  const relation = RELATIONS[check.relation ?? 0];
  if (relation === undefined) throw invalidBodyError("A check has an unknown relation");
  if (versionstamp === "") return { key, relation, revision: 0 };
  const revision = revisionOf(versionstamp);
  const isOurs = revision > 0 && versionstampOf(revision) === versionstamp;
  if (isOurs || relation === ">") return { key, relation, revision };
  // The versionstamp lies between those of two revisions, so it equals that of no key.
  return { key, relation, revision: relation === "<" ? revision + 1 : Number.MAX_SAFE_INTEGER };
}

function mutationKindOf({ mutationType = 0 }: Mutation): KeyMutation["kind"] {
  const kind = MUTATION_KIND_BY_TYPE[mutationType];
  if (kind === undefined) throw invalidBodyError("A mutation has an unknown type");
  return kind;
}

function storeKeyOfMutation(database: Database, mutation: Mutation): Key {
  const { key: tuple = "" } = mutation;
  const kind = mutationKindOf(mutation);
  if (kind === "delete") return database.keyOf(tuple, VERSIONSTAMPED_KEY_BYTES_MAX);
  const isPrefix = kind === "delete_prefix" || kind === "set_versionstamped";
  return isPrefix ? database.prefixOf(tuple) : database.keyOf(tuple);
}

interface OpaqueValueOption {
  readonly isOpaque: boolean;
}

function* toKeyMutation(key: Key, mutation: Mutation, form: OpaqueValueOption): Steps<KeyMutation> {
  const { value = {}, expireAtMs = 0 } = mutation;
  const kind = mutationKindOf(mutation);
  if (kind === "delete" || kind === "delete_prefix") return { kind, key };
  if (kind === "set" || kind === "set_versionstamped") {
    if (expireAtMs < -1) throw invalidBodyError("The expiry time is negative");
    const atMs = Math.min(Math.max(0, expireAtMs), Number.MAX_SAFE_INTEGER);
    return { kind, key, value: yield* toStoredValue(value, form), expireAtMs: atMs };
  }
  const { sumMin, sumMax, sumClamp: clamps = false } = mutation;
  return {
    kind,
    key,
    operand: yield* toStoredValue(value, form),
    min: yield* toStoredSumBound(sumMin, form),
    max: yield* toStoredSumBound(sumMax, form),
    clamps,
  };
}

function* toStoredSumBound(
  data: Uint8Array | undefined,
  form: OpaqueValueOption,
): Steps<EncodedValue | null> {
  if (data === undefined || data.length === 0) return null;
  return yield* toStoredValue({ data, encoding: ENCODING.v8 }, form);
}

function invalidBodyError(reason: string): ApiError {
  return new ApiError("invalid_body", `${reason}.`);
}

/**
 * The maximum size of a write's checks and mutations. It leaves space in the command for the caller
 * and the idempotency key.
 */
const CHECKS_AND_MUTATIONS_BYTES_MAX = LIMITS.commandBytesMax - 2_048;

const MUTATION_KIND_BY_TYPE: Readonly<Record<number, KeyMutation["kind"]>> = {
  [MUTATION_TYPE.set]: "set",
  [MUTATION_TYPE.setVersionstampedKey]: "set_versionstamped",
  [MUTATION_TYPE.delete]: "delete",
  [MUTATION_TYPE.deletePrefix]: "delete_prefix",
  [MUTATION_TYPE.sum]: "sum",
  [MUTATION_TYPE.min]: "min",
  [MUTATION_TYPE.max]: "max",
};
