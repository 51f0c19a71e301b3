// The sizes of a snapshot's frames, derived from the limits of the store.

import { invariant } from "../../assert.ts";
import { LIMITS } from "../../limits.ts";
import { CALLER_FIELD_BYTES_MAX } from "../auth/caller.ts";
import { ETCD_LIMITS } from "../etcd/limits.ts";
import { STORED_KEY_BYTES_MAX } from "../records/record.ts";
import { STATE_VERSIONS } from "../state_version.ts";

/**
 * The target size of a snapshot frame. Most frames are closed after the item that makes them reach
 * this size.
 */
export const FRAME_TARGET_BYTES = 65_536;

/** Size of the length field of a frame. */
export const FRAME_LENGTH_BYTES = 4;

/** Upper bound of the metadata (tags, numbers and lengths) in one encoded record, result or reply. */
const ITEM_METADATA_BYTES_MAX = 64;

/**
 * Maximum size of an encoded cached reply, including its caller's credential and its idempotency
 * key.
 */
export const REPLY_BYTES_MAX: number = LIMITS.commitAnswerBytesMax + CALLER_FIELD_BYTES_MAX +
  LIMITS.idempotencyKeyBytesMax +
  (LIMITS.commitAnswerRecordsMax + LIMITS.commitOperationsMax + 1) * ITEM_METADATA_BYTES_MAX;

/**
 * Maximum size of one item in a snapshot. A role, a token and the quotas are each at most as large
 * as the command that set them.
 */
const ITEM_BYTES_MAX = Math.max(
  REPLY_BYTES_MAX,
  STORED_KEY_BYTES_MAX + ETCD_LIMITS.valueBytesMax + ITEM_METADATA_BYTES_MAX,
  LIMITS.commandBytesMax,
);

/**
 * Whether snapshots of this version of the state may split the replies of one session across
 * frames.
 */
export function maySplitOneSessionAcrossFrames(version: number): boolean {
  return version >= STATE_VERSIONS.deadlines;
}

/**
 * Returns the maximum size of a frame's content: an almost full frame plus one more item. Before
 * version 3, that item may be a whole session.
 */
export function frameBytesMax(version: number): number {
  return FRAME_TARGET_BYTES +
    ITEM_BYTES_MAX * (maySplitOneSessionAcrossFrames(version) ? 1 : LIMITS.sessionAnswersMax);
}

invariant(REPLY_BYTES_MAX < LIMITS.payloadBytesMax, "any result fits in one message");
