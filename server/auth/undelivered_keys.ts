// A listener writes a failed message to its `keysIfUndelivered` with the listener's own token. So
// whoever stores a message, by any API, must be allowed to write those keys.
//
// This is checked only before a proposal, since the entries of the log must replay as they did.

import { Buffer } from "node:buffer";
import { folderOfDatabase, isSerialized, storedKeyOf } from "@raftkv/core/deno-kv";
import { parseStoredObject } from "@raftkv/core/deno-kv/object";
import {
  type Caller,
  type Command,
  type EncodedValue,
  type Key,
  keyFromBytes,
  type Permission,
  permissionsOf,
  type TxnRequest,
} from "@raftkv/core/kv";
import { placeInQueueOf } from "@raftkv/core/queues";
import type { Guard } from "./guard.ts";

const FIELD = "keysIfUndelivered";
/** A value with the field has its name in one of V8's two encodings, or in JSON, perhaps with an escape. */
const V8_SPELLINGS = [Buffer.from(FIELD), Buffer.from(FIELD, "utf16le")];
const JSON_SPELLINGS = [Buffer.from(FIELD), Buffer.from("\\u")];

/** Returns the permissions of a command, with those for the keys that its messages name. */
export function permissionsToPropose(
  command: Command,
  { guard, caller }: { readonly guard: Guard; readonly caller: Caller },
): readonly Permission[] {
  const needed = [...permissionsOf(command)];
  const isNarrowIn = new Map<string, boolean>();
  for (const [key, value] of putsOf(command)) {
    const { database, folder } = placeInQueueOf(key) ?? {};
    if (database === undefined || folder === "leases" || folder === "leases+ids") continue;
    // Roles grant prefixes, so this covers every key of the database.
    const all = writeOf(`${folderOfDatabase(database)}/`);
    if (!isNarrowIn.getOrInsertComputed(database, () => guard.check(caller, [all]) !== null)) {
      continue;
    }
    const bytes = Buffer.from(value.value.buffer, value.value.byteOffset, value.value.length);
    const spellings = value.encoding === "json" ? JSON_SPELLINGS : V8_SPELLINGS;
    if (!spellings.some((spelling) => bytes.includes(spelling))) continue;
    const message = parseStoredObject(value);
    if (message === null && !isSerialized(value)) continue;
    // Keys that cannot be read here could be any.
    const keys = message?.keys(FIELD) ?? null;
    for (const parts of keys ?? []) needed.push(writeOf(storedKeyOf({ database, parts })));
    if (keys === null) needed.push(all);
  }
  return needed;
}

function writeOf(key: string): Permission {
  return { kind: "key", mode: "write", key: keyFromBytes(new TextEncoder().encode(key)) };
}

function* putsOf(command: Command): Generator<readonly [Key, EncodedValue]> {
  if (command.kind === "atomic_write") {
    for (const each of command.mutations) if ("value" in each) yield [each.key, each.value];
  } else if ("operations" in command) yield* putsOfTxn(command as TxnRequest);
}

function* putsOfTxn({ operations, otherwise = [] }: TxnRequest): ReturnType<typeof putsOf> {
  for (const each of [...operations, ...otherwise]) {
    if (each.kind === "put") yield [each.key, each];
    else if (each.kind === "commit") yield* putsOfTxn(each);
  }
}
