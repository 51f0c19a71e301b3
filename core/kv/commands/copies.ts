// Recognizes copies of a command: they have the same request key, content and credential. Address and
// request id may differ, since a client may retry at another node.

import { bytesEqual } from "../../bytes.ts";
import { ByteReader } from "../../codec/byte_reader.ts";
import { DecodeError } from "../../codec/decode_error.ts";
import type { CommandCopies } from "../../replica/state_machine.ts";
import { splitCaller } from "../auth/caller.ts";
import { readRequestKey, type RequestKey } from "./request_key.ts";
import { type CommandResult, isCacheable } from "./result.ts";

/** The copies of the store's commands. */
export const KV_COPIES: CommandCopies<CommandResult> = {
  hashOf(payload) {
    const once = requestKeyIn(payload);
    if (once === undefined) return null;
    if ("session" in once) return Math.imul(once.session, PRIME) + once.sequence & HASH_MAX;
    const { idempotencyKey: key } = once;
    let hash = 0;
    for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), PRIME);
    return hash & HASH_MAX;
  },

  isCopy(payload, first) {
    const a = splitCaller(payload);
    const b = splitCaller(first);
    return a.caller.credential === b.caller.credential && bytesEqual(a.encoded, b.encoded);
  },

  replayOf: (result) => isCacheable(result) ? { ...result, replayed: true } : result,
};

function requestKeyIn(payload: Uint8Array): RequestKey | undefined {
  try {
    const reader = new ByteReader(splitCaller(payload).encoded);
    // Version and kind.
    reader.u8();
    reader.u8();
    return readRequestKey(reader).once;
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

const PRIME = 0x9e37_79b1;
/** The largest integer that every engine keeps without an allocation. */
const HASH_MAX = 0x3fff_ffff;
