// What the parser makes of bytes, whole or in pieces.

import { Buffer } from "node:buffer";
import { LISTENER_LIMITS } from "../../../server/listener/options.ts";
import { Http1Parser, type Http1Request } from "../../../server/listener/http1/parser.ts";

/** The requests up to the first after which none may follow, and what is still arriving then. */
export interface Parsed {
  readonly requests: readonly Http1Request[];
  readonly arriving: "head" | "body" | null;
}

/** Parses text, one byte for each character, that arrives in pieces. */
export function parsedOf(
  pieces: readonly string[],
  { headerBytesMax }: { readonly headerBytesMax: number } = LISTENER_LIMITS,
): Parsed {
  const parser = new Http1Parser({ headerBytesMax });
  const requests: Http1Request[] = [];
  for (const piece of pieces) {
    const bytes = bytesOf(piece);
    for (let at = 0; at < bytes.length;) {
      const space = parser.space();
      const part = bytes.subarray(at, at + space.length);
      space.set(part);
      parser.received(part.length);
      at += part.length;
      for (let next = parser.next(); next !== null; next = parser.next()) {
        requests.push({ ...next, body: next.body.slice() });
        const isLast = !next.keepsAlive || next.protocol !== "http/1.1";
        if (isLast) return { requests, arriving: null };
      }
    }
  }
  return { requests, arriving: parser.arriving };
}

/** One byte for each character. */
export function bytesOf(text: string): Uint8Array {
  return Buffer.from(text, "latin1");
}

/** The inverse of {@linkcode bytesOf}. */
export function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("latin1");
}
