// Decides what happens to a message after a failed attempt. As in Deno KV, a handler that throws
// and a listener that dies both use up one pause of the message's backoff schedule.
//
// An attempt counts from its claim, so a listener that dies just then uses one although no handler
// ran. Closing the database uses none, unless an outage keeps the listener from telling the store.

import type { Mutation } from "@raftkv/core/kv-connect";
import { encodeKey } from "../key_codec.ts";
import { encodeValue } from "../value_codec.ts";
import { type Message, set } from "./layout.ts";
import type { QueueWriter } from "./queue_writer.ts";

const BACKOFF_SCHEDULE_DEFAULT = [100, 1_000, 5_000, 30_000, 60_000];

/** Returns the pause after the current attempt of a message; undefined if that is its last. */
export function backoffMsOf(message: Message): number | undefined {
  const { attempts = 0, backoffSchedule = BACKOFF_SCHEDULE_DEFAULT } = message;
  return backoffSchedule[attempts];
}

/**
 * Whether a message needs a claim of its own: it may be what kills its listeners, and has one
 * attempt left. A reaper gives up no message of a claim with several.
 */
export function needsOwnClaim(message: Message): boolean {
  return (message.losses ?? 0) > 0 && backoffMsOf(message) === undefined;
}

/** Returns a message with one more failed attempt. */
export function withFailure(message: Message): Message {
  return { ...message, attempts: (message.attempts ?? 0) + 1 };
}

/** Returns the mutations that put a message among the failed ones, and at its keys. */
export async function givenUp(writer: QueueWriter, message: Message): Promise<Mutation[]> {
  const { keysIfUndelivered = [] } = message;
  const value = await encodeValue(message.value);
  return [
    ...keysIfUndelivered.map((key) => set(encodeKey(key), value)),
    writer.failed(await encodeValue(message)),
  ];
}
