// The sizes of a snapshot's frames, derived from the limits of the store.

import { invariant } from "../../assert.ts";
import { LIMITS } from "../../limits.ts";
import { FIELD_BYTES_MAX } from "../auth/caller.ts";
import { ETCD_LIMITS } from "../etcd/limits.ts";
import { STORED_KEY_BYTES_MAX } from "../records/record.ts";
import { STATE_VERSIONS } from "../state_version.ts";

/** A frame ends with the item that makes it reach this size. */
export const FRAME_BYTES = 65_536;

/** Size of the length field of a frame. */
export const FRAME_LENGTH_BYTES = 4;

/** Most bytes of the tags, numbers and lengths of a record, a result or a reply. */
const NUMBERS_BYTES_MAX = 64;

/** The largest cached reply, with its owner and its idempotency key. */
export const REPLY_BYTES_MAX: number = LIMITS.commitAnswerBytesMax + FIELD_BYTES_MAX +
  LIMITS.idempotencyKeyBytesMax +
  (LIMITS.commitAnswerRecordsMax + LIMITS.commitOperationsMax + 1) * NUMBERS_BYTES_MAX;

/** The largest item. A role, a token and the quotas are each at most as large as their command. */
const ITEM_BYTES_MAX = Math.max(
  REPLY_BYTES_MAX,
  STORED_KEY_BYTES_MAX + ETCD_LIMITS.valueBytesMax + NUMBERS_BYTES_MAX,
  LIMITS.commandBytesMax,
);

/** Whether a frame of this version may end between the replies of a session. */
export function splitsSessions(version: number): boolean {
  return version >= STATE_VERSIONS.deadlines;
}

/** Returns the size of the largest content of a frame: almost a full one, and one more item. */
export function frameBytesMax(version: number): number {
  return FRAME_BYTES + ITEM_BYTES_MAX * (splitsSessions(version) ? 1 : LIMITS.sessionAnswersMax);
}

invariant(REPLY_BYTES_MAX < LIMITS.payloadBytesMax, "any result fits in one message");
