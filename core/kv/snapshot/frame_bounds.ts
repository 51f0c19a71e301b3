/**
 * The sizes of a snapshot's frames, derived from the limits of the store.
 *
 * @module
 */

import { LIMITS } from "../../limits.ts";
import { FIELD_BYTES_MAX } from "../auth/caller.ts";

/** A frame ends with the item that makes it reach this size. */
export const FRAME_BYTES = 65_536;

/** Size of the length field of a frame. */
export const FRAME_LENGTH_BYTES = 4;

/** Most bytes of the tags, numbers and lengths of a record, a result or a reply. */
const NUMBERS_BYTES_MAX = 64;

/** The largest cached reply, with its owner and its idempotency key. */
const REPLY_BYTES_MAX = LIMITS.commitAnswerBytesMax + FIELD_BYTES_MAX +
  LIMITS.idempotencyKeyBytesMax +
  (LIMITS.commitAnswerRecordsMax + LIMITS.commitOperationsMax + 1) * NUMBERS_BYTES_MAX;

/** The largest content of a frame. Its last item may be a session that is full of the largest replies. */
export const FRAME_CONTENT_BYTES_MAX: number = FRAME_BYTES +
  LIMITS.sessionAnswersMax * REPLY_BYTES_MAX;
