// Serves a file of a page: compressed if the client accepts gzip, and with an entity tag.

import { createHash } from "node:crypto";
import { extname } from "node:path";
import { gunzipSync } from "node:zlib";
import { acceptsEncodings } from "@std/http/negotiation";
import { matchesIfNoneMatch } from "./entity_tags.ts";
import type { ApiContext } from "./context.ts";
import { ACCEPT_LENGTH_MAX, replyBytes } from "./response.ts";

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".json": "application/json",
  ".txt": "text/plain; charset=utf-8",
  ".svg": "image/svg+xml",
};

/** Lets a page load only files of this node, and keeps other sites from embedding it. */
const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "require-trusted-types-for 'script'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");

/** A file as `deno task build pages` packs it. */
interface StaticFile {
  /** The file name, whose extension decides the content type. */
  readonly name: string;
  /** The content, compressed with gzip and in base64. */
  readonly packed: string;
}

/** Creates the handler of GET for a file. It unpacks the file on the first request. */
export function staticFileHandler({ name, packed }: StaticFile): (c: ApiContext) => Response {
  const type = CONTENT_TYPES[extname(name)] ?? "application/octet-stream";
  let etag: string | undefined;
  let gzip: Uint8Array | undefined;
  let identity: Uint8Array | undefined;
  return (c) => {
    // The tag is weak, because the compressed and the plain form share it.
    etag ??= `W/"${createHash("sha256").update(packed).digest("base64url")}"`;
    gzip ??= Uint8Array.fromBase64(packed);
    const headers: Record<string, string> = {
      etag,
      // Browsers revalidate each time, so an upgraded node shows its own page at once.
      "cache-control": "no-cache",
      vary: "Accept, Accept-Encoding",
      "content-security-policy": CONTENT_SECURITY_POLICY,
      "referrer-policy": "no-referrer",
    };
    if (matchesIfNoneMatch(c, etag)) {
      return replyBytes(c, null, { status: 304, type, headers });
    }
    if (!acceptsGzip(c)) {
      return replyBytes(c, identity ??= gunzipSync(gzip), { type, headers });
    }
    return replyBytes(c, gzip, { type, headers: { ...headers, "content-encoding": "gzip" } });
  };
}

function acceptsGzip(c: ApiContext): boolean {
  const accepted = c.req.header("accept-encoding")?.slice(0, ACCEPT_LENGTH_MAX);
  if (!accepted) return false;
  const headers = new Headers({ "accept-encoding": accepted });
  return acceptsEncodings({ headers }, "gzip", "identity") === "gzip";
}
