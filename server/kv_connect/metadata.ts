// The metadata exchange, by which a client opens a database. It needs no quorum, since a client that fails
// to open does not try again.

import { ApiError } from "@raftkv/core/api";
import { textOfBody } from "../json/request_body.ts";
import { authorizeAndAwaitCall } from "../service/calls/service_call.ts";
import type { DatabaseCall } from "./call.ts";

/** A request to open a database, and the URL of that database in two forms. */
interface MetadataRequest {
  readonly body: Uint8Array;
  readonly token: string | undefined;
  /** The database's URL in absolute form, the only form that version 1 of KV Connect allows. */
  readonly absoluteUrl: string;
  readonly relativeUrl: string;
}

/**
 * Returns the metadata of a database as JSON. The npm client refuses any further field.
 *
 * @throws {ApiError} if the token is invalid, or client and node share no version
 */
export async function serveMetadataExchange(
  { node, database, caller }: DatabaseCall,
  { body, token = "none", absoluteUrl, relativeUrl }: MetadataRequest,
): Promise<string> {
  if (body.length > BODY_BYTES_MAX) {
    throw new ApiError("body_too_large", "The body of a metadata exchange is larger than 16 KiB.");
  }
  const version = body.length === 0 ? 1 : negotiateProtocolVersion(textOfBody(body));
  await authorizeAndAwaitCall(node.service, {
    kind: "node",
    needs: { kind: "token" },
    respond: () => {},
  }, caller)
    // If the node cannot check the token now, it is checked with the client's first request for data.
    .catch((thrown) =>
      thrown instanceof ApiError && thrown.retryable ? null : Promise.reject(thrown)
    );
  return JSON.stringify({
    version,
    databaseId: database.id,
    endpoints: [{ url: version === 1 ? absoluteUrl : relativeUrl, consistency: "strong" }],
    token,
    expiresAt: new Date(node.service.host.clock.dateMs() + METADATA_VALID_MS),
  });
}

function negotiateProtocolVersion(json: string): number {
  let supported: unknown;
  try {
    supported = JSON.parse(json)?.supportedVersions;
  } catch {
    throw new ApiError("invalid_json");
  }
  const version = [3, 2, 1].find((each) => Array.isArray(supported) && supported.includes(each));
  if (version !== undefined) return version;
  throw new ApiError("invalid_body", "The field supportedVersions includes none of 1, 2 and 3.");
}

/** Bounds the work of `JSON.parse`. Clients send about 30 bytes. */
const BODY_BYTES_MAX = 16_384;
/**
 * How long the metadata is valid. It is long enough for a client whose clock is hours ahead, which
 * would otherwise refresh the metadata continuously.
 */
const METADATA_VALID_MS = 86_400_000;
