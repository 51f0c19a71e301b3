// Recognizes duplicates of a command that a client has retried: they have the same request key,
// content and credential. Address and request id may differ, since a client may retry at another
// node.

import { bytesEqual } from "../../bytes.ts";
import { ByteReader } from "../../codec/byte_reader.ts";
import { DecodeError } from "../../codec/decode_error.ts";
import type { CommandCopies } from "../../replica/state_machine.ts";
import { splitCaller } from "../auth/caller.ts";
import { readRequestKey, type RequestKey } from "./request_key.ts";
import { type CommandResult, isCacheable } from "./result.ts";

/**
 * Lets the leader recognize a retried command of the key-value store, so that the retry waits for
 * the first one's result instead of being appended again.
 */
export const KV_DUPLICATE_DETECTOR: CommandCopies<CommandResult> = {
  hashOf(payload) {
    const once = decodeRequestKey(payload);
    if (once === undefined) return null;
    if ("session" in once) {
      return Math.imul(once.session, HASH_PRIME) + once.sequence & HASH_30_BIT_MASK;
    }
    const { idempotencyKey: key } = once;
    let hash = 0;
    for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), HASH_PRIME);
    return hash & HASH_30_BIT_MASK;
  },

  isCopy(payload, first) {
    const a = splitCaller(payload);
    const b = splitCaller(first);
    return a.caller.credential === b.caller.credential && bytesEqual(a.encoded, b.encoded);
  },

  replayOf: (result) => isCacheable(result) ? { ...result, replayed: true } : result,
};

function decodeRequestKey(payload: Uint8Array): RequestKey | undefined {
  try {
    const reader = new ByteReader(splitCaller(payload).encoded);
    // Skips the version and the kind.
    reader.u8();
    reader.u8();
    return readRequestKey(reader).once;
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

const HASH_PRIME = 0x9e37_79b1;
/**
 * Masks a hash to 30 bits: the largest integer that every JavaScript engine stores without a heap
 * allocation.
 */
const HASH_30_BIT_MASK = 0x3fff_ffff;
