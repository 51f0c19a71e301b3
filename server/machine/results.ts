// Encodes and copies the results of a custom state machine: for the caller, for the node that
// forwarded the command to the leader, and for the hash that nodes compare.

import { DecodeError } from "@raftkv/core/codec";
import { readState, writeState } from "@raftkv/core/machine";
import { errorMessageOf, VERSIONS } from "@raftkv/core";
import { copyWithClasses } from "./copy_with_classes.ts";
import type { MachineResult } from "./definition.ts";

/** A result as it is sent in tagged JSON, which preserves values such as `Map`, `Set` and `Date`. */
interface TaggedResult<Result> {
  readonly exact: Result;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/**
 * Copies a result for the caller, normally in the form that it would have after a trip over the
 * network. A copy is needed because a result may be part of the state, which can change before the
 * caller reads it.
 */
export function copyResultForCaller<Result>(
  result: MachineResult<Result>,
  isSoleMember: () => boolean,
): MachineResult<Result> {
  if (result.kind !== "applied") return result;
  const text = taggedJsonIfNeeded(result);
  if (text !== null) return parseTaggedResult(text);
  try {
    if (isSoleMember()) return { kind: "applied", result: copyWithClasses(result.result) };
  } catch { /* A proxy may throw. Its JSON has been written once already. */ }
  return { kind: "applied", result: JSON.parse(JSON.stringify(result)).result };
}

/** Encodes a result, for the leader to send to the node that forwarded the command. */
export function encodeResult(result: MachineResult<unknown>): Uint8Array {
  return encoder.encode(taggedJsonIfNeeded(result) ?? JSON.stringify(result));
}

/** @throws {DecodeError} if the bytes hold no result */
export function decodeResult(bytes: Uint8Array): MachineResult<unknown> {
  const json = parseJsonOrThrow(bytes) as MachineResult<unknown> | TaggedResult<unknown>;
  return "exact" in json ? parseTaggedResult(decoder.decode(bytes)) : json;
}

/**
 * Returns the bytes of a result that go into the state hash. The message of a refusal is left out,
 * since a program may reword it, except in entries from before cluster version 7.
 */
export function resultBytesForStateHash(
  result: MachineResult<unknown>,
  clusterVersion: number,
): Uint8Array {
  if (result.kind === "applied") return encoder.encode(JSON.stringify(result));
  const message = clusterVersion < VERSIONS.machineVersions.state ? result.message : undefined;
  return encoder.encode(JSON.stringify({ kind: result.kind, message }));
}

/**
 * Returns the tagged JSON of a result; null for a refusal, for a primitive that needs no tag, and
 * if tagged JSON cannot express it.
 */
function taggedJsonIfNeeded(result: MachineResult<unknown>): string | null {
  if (result.kind !== "applied" || !mayNeedTaggedJson(result.result)) return null;
  try {
    return writeState({ exact: result.result });
  } catch {
    return null;
  }
}

function mayNeedTaggedJson(value: unknown): boolean {
  if (typeof value === "number") return !Number.isFinite(value) || Object.is(value, -0);
  return typeof value === "object";
}

function parseTaggedResult<Result>(text: string): MachineResult<Result> {
  return { kind: "applied", result: (readState(text) as TaggedResult<Result>).exact };
}

/** Returns the text of whatever `apply` has thrown, which may come from a command. */
export function messageOfApplyFailure(thrown: unknown): string {
  try {
    return String(errorMessageOf(thrown));
  } catch {
    return "The state machine threw a value without a text";
  }
}

/** @throws {DecodeError} if the bytes are not JSON */
export function parseJsonOrThrow(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(decoder.decode(bytes));
  } catch {
    throw new DecodeError("Bytes are not JSON", 0);
  }
}
