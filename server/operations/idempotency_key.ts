// The key that makes it safe to send a write again.

import { LIMITS } from "@raftkv/core";
import {
  type CacheableResult,
  isIdempotencyKey,
  type Refused,
  type RequestKey,
} from "@raftkv/core/kv";
import * as z from "zod";
import type { ChunkedText } from "../json/chunked_text.ts";
import type { ServiceResponse } from "../service/calls/service_call.ts";
import type { OrderedSessionRef } from "../service/requests/session_order.ts";
import { addZodIssue } from "./fields.ts";

/**
 * The schema of an idempotency key: `<session>/<sequence>`, or a name that the client chose. A key
 * that begins with a number and a slash, or just a slash, must be a valid session reference, since
 * treating a misspelt one as a name would give a weaker guarantee than the client expects. A name
 * may be in quotes (RFC 9651, §3.3.3), as some libraries send it, and is then never a session
 * reference.
 */
export const idempotencyKey: z.ZodType<RequestKey | undefined> = z.string().transform(
  (given, context): RequestKey => {
    const quoted = /^"((?:[^"\\]|\\["\\])*)"$/.exec(given)?.[1];
    const name = quoted?.replace(/\\(.)/g, "$1") ?? given;
    if (quoted === undefined && SESSION_REF_PREFIX_PATTERN.test(name)) {
      const form = name.includes(";")
        ? `must end with ";after=" and some of the ${
          LIMITS.sessionAnswersMax - 1
        } sequence numbers before its own`
        : "must have the form session/sequence";
      return parseSessionRef(name) ?? addZodIssue(context, form, { code: "invalid_session" });
    }
    if (isIdempotencyKey(name)) return { idempotencyKey: name };
    const max = LIMITS.idempotencyKeyBytesMax;
    return addZodIssue(context, `must have 1 to ${max} visible ASCII characters`);
  },
).optional().meta({
  description: "Makes it safe to repeat the write: a repetition with the same key returns the " +
    "first response. `<session>/<sequence>`, or a name of 1 to 255 visible ASCII characters " +
    "that does not begin with a slash, or with a number and a slash. With " +
    "`<session>/<sequence>;after=<sequence>,…`, the write takes effect after those of its session.",
});

/**
 * Returns `{ once }` to spread into a command if the request has an idempotency key, and else an
 * empty object.
 */
export function requestKeyOf(
  { idempotencyKey }: { readonly idempotencyKey?: RequestKey | undefined },
): { readonly once?: RequestKey } {
  return idempotencyKey === undefined ? NO_REQUEST_KEY_FIELD : { once: idempotencyKey };
}

/** Creates the response to a write. */
export function serviceResponseOfWrite(
  { revision, replayed }: Exclude<CacheableResult, Refused>,
  json: ChunkedText,
): ServiceResponse {
  return replayed === true ? { json, revision, replayed } : { json, revision };
}

function parseSessionRef(name: string): OrderedSessionRef | null {
  const [, session, sequence, list] =
    /^([1-9]\d{0,15})\/([1-9]\d{0,15})(?:;after=([\d,]{1,1100}))?$/.exec(name) ?? [];
  const ref = { session: Number(session), sequence: Number(sequence) };
  if (!Number.isSafeInteger(ref.session) || !Number.isSafeInteger(ref.sequence)) return null;
  if (list === undefined) return ref;
  const after = [...new Set(list.split(",").map(Number))].sort((a, b) => a - b);
  const oldest = Math.max(1, ref.sequence - LIMITS.sessionAnswersMax + 1);
  return after.every((each) => each >= oldest && each < ref.sequence) ? { ...ref, after } : null;
}

const NO_REQUEST_KEY_FIELD = {};
const SESSION_REF_PREFIX_PATTERN = /^-?\d*\//;
