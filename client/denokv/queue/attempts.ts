// Decides what happens to a message after a failed attempt. As in Deno KV, a handler that throws
// and a listener that dies both use up one retry of the message's backoff schedule.
//
// An attempt begins when the message is claimed. So a listener that dies right after that uses up
// an attempt, although no handler ran. Closing the database uses up none, unless an outage keeps
// the listener from telling the store.

import type { Mutation } from "@raftkv/core/kv-connect";
import { encodeKey } from "../key_codec.ts";
import { encodeValue } from "../value_codec.ts";
import { type Message, setMutation } from "./layout.ts";
import type { Queue } from "./queue.ts";

const BACKOFF_SCHEDULE_DEFAULT = [100, 1_000, 5_000, 30_000, 60_000];

/**
 * Returns the delay before a message is retried if its current attempt fails; undefined if no retry
 * is left.
 */
export function backoffMsOf(message: Message): number | undefined {
  const { attempts = 0, backoffSchedule = BACKOFF_SCHEDULE_DEFAULT } = message;
  return backoffSchedule[attempts];
}

/**
 * Whether a message must be claimed alone: it has only one attempt left, and an earlier listener
 * died with it, so it may be the cause. The reaper marks a message as failed only if it is the only
 * unfinished one of its claim.
 */
export function mustBeClaimedAlone(message: Message): boolean {
  return (message.losses ?? 0) > 0 && backoffMsOf(message) === undefined;
}

/** Returns a copy of a message with its count of failed attempts increased by one. */
export function withFailedAttemptCounted(message: Message): Message {
  return { ...message, attempts: (message.attempts ?? 0) + 1 };
}

/**
 * Returns the mutations for a message without attempts left. They store it as failed, and write its
 * value to its `keysIfUndelivered`.
 */
export async function giveUpMutations(queue: Queue, message: Message): Promise<Mutation[]> {
  const { keysIfUndelivered = [] } = message;
  const value = await encodeValue(message.value);
  return [
    ...keysIfUndelivered.map((key) => setMutation(encodeKey(key), value)),
    queue.failed(await encodeValue(message)),
  ];
}
