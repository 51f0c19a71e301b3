// Recovers the body of a request that a middleware of the outer app has already read.

import type { HonoRequest } from "hono";
import { ApiError } from "@raftkv/core/api";

/**
 * Returns the bytes that the client sent, from Hono's cache. Hono keeps the body in the form in which
 * it was first read, and rebuilds every other form from that one, even if the bytes then differ.
 *
 * @throws {ApiError} if the bytes may be lost, or the body has ended early
 */
export async function bytesOfUsedBody(req: HonoRequest): Promise<Uint8Array> {
  const [form = ""] = Object.keys(req.bodyCache);
  if (["arrayBuffer", "blob", "text"].includes(form)) {
    const bytes = new Uint8Array(await req.arrayBuffer().catch(throwEndedEarly));
    if (form !== "text" || isTextIntact(req, await req.text(), bytes.length)) return bytes;
  }
  throw new ApiError(
    "invalid_body",
    "A middleware of the app has read the body, and its bytes may be lost. " +
      "The app must call c.req.arrayBuffer() before it reads the body in another form.",
  );
}

/**
 * Whether decoding has kept the body. It replaces invalid UTF-8 with U+FFFD, and drops a byte order
 * mark, which only the length reveals. That mark is no part of a value in JSON.
 */
function isTextIntact(req: HonoRequest, text: string, sizeBytes: number): boolean {
  if (text.includes("\uFFFD")) return false;
  const length = req.header("content-length");
  return length === undefined
    ? !BINARY_TYPE_PATTERN.test(req.header("content-type") ?? "")
    : Number(length) === sizeBytes;
}

function throwEndedEarly(): never {
  throw new ApiError("invalid_body", "The body ended early.");
}

/** Matches the `Content-Type` of a raw value, and that of Deno KV's messages. */
const BINARY_TYPE_PATTERN = /octet-stream|protobuf/i;
