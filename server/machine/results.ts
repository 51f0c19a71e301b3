// The results of a program's state machine: as its caller gets them, as a leader sends them to the node that
// has forwarded the command, and as nodes compare them.

import { LIMITS } from "@raftkv/core";
import { DecodeError } from "@raftkv/core/codec";
import { readState, writeState } from "@raftkv/core/internal";
import { copyWithClasses } from "./copy_with_classes.ts";
import type { MachineResult } from "./definition.ts";

/** The readers of a result. */
interface Readers {
  /** Whether they may run a release before the versions of machines. */
  readonly isForOlderReleases: boolean;
}

/** The form of a result in tagged JSON. */
interface Exact<Result> {
  readonly exact: Result;
}

/** The form of a result in plain JSON. Older releases ignore `exactText`, the text of its other form. */
type Plain = MachineResult<unknown> & { readonly exactText?: string };

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/**
 * Returns a copy, as a node that has forwarded the command gets it. A result may be a part of the state,
 * which changes before the caller reads it.
 */
export function copyOf<Result>(
  result: MachineResult<Result>,
  isSoleMember: () => boolean,
): MachineResult<Result> {
  if (result.kind !== "applied") return result;
  const text = exactTextOf(result);
  if (text !== null) return resultIn(text);
  try {
    if (isSoleMember()) return { kind: "applied", result: copyWithClasses(result.result) };
  } catch { /* A proxy may throw. Its JSON has been written once already. */ }
  return { kind: "applied", result: JSON.parse(JSON.stringify(result)).result };
}

/** Returns the bytes that a leader sends. */
export function encodeResult(result: MachineResult<unknown>, readers: Readers): Uint8Array {
  const exactText = exactTextOf(result);
  if (exactText !== null && !readers.isForOlderReleases) return encoder.encode(exactText);
  if (exactText?.includes('{"$":')) {
    const bothForms = encoder.encode(JSON.stringify({ ...result, exactText }));
    if (bothForms.length <= LIMITS.payloadBytesMax) return bothForms;
  }
  return encoder.encode(JSON.stringify(result));
}

/** @throws {DecodeError} if the bytes hold no result */
export function decodeResult(bytes: Uint8Array): MachineResult<unknown> {
  const json = parseJson(bytes) as Plain | Exact<unknown>;
  if ("exact" in json) return resultIn(decoder.decode(bytes));
  return json.exactText === undefined ? json : resultIn(json.exactText);
}

/** Returns the bytes to hash. Older releases include the message of a refusal, which a program may reword. */
export function hashedBytesOf(result: MachineResult<unknown>, readers: Readers): Uint8Array {
  if (result.kind === "applied") return encoder.encode(JSON.stringify(result));
  const message = readers.isForOlderReleases ? result.message : undefined;
  return encoder.encode(JSON.stringify({ kind: result.kind, message }));
}

/** Returns the tagged JSON of a result; null if its plain JSON is as good, or if it would not come back. */
function exactTextOf(result: MachineResult<unknown>): string | null {
  if (result.kind !== "applied" || !mayNeedTag(result.result)) return null;
  try {
    return writeState({ exact: result.result }, { isJsonOnly: false, isRecursive: true });
  } catch {
    return null;
  }
}

function mayNeedTag(value: unknown): boolean {
  if (typeof value === "number") return !Number.isFinite(value) || Object.is(value, -0);
  return typeof value === "object";
}

function resultIn<Result>(text: string): MachineResult<Result> {
  return { kind: "applied", result: (readState(text) as Exact<Result>).exact };
}

/** Returns the text of whatever `apply` has thrown, which may come from a command. */
export function messageOf(thrown: unknown): string {
  try {
    return String(thrown instanceof Error ? thrown.message : thrown);
  } catch {
    return "The state machine threw a value without a text";
  }
}

/** @throws {DecodeError} if the bytes are not JSON */
export function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(decoder.decode(bytes));
  } catch {
    throw new DecodeError("Bytes are not JSON", 0);
  }
}
