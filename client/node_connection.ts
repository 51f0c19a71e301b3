/**
 * Single requests to one node, without retries, sessions or discovery. The dashboard uses them,
 * since it shows the state and the failures of the node that serves it. Programs use `connect`.
 *
 * @module
 */

import type { OperationName, RequestOf, ResponseOf } from "@raftkv/core/api";
import { KvError, retryableError } from "./kv_error.ts";
import { type Fetch, readAttemptResult } from "./connection/http.ts";
import { type PlainTextProofs, withPlainTextCheck } from "./connection/plain_text_check.ts";
import { parseEndpoint } from "./wire/endpoint_url.ts";
import { callOf, httpRequestOf, isWrite, type OperationRequest } from "./wire/operation.ts";
import { adjustFailureForResend } from "./connection/resending.ts";
import { writeOutcomeOf } from "./connection/attempt.ts";
import { nonResendingFetch } from "./runtime/choice.ts";

export { KvError };
export { isClaimKey } from "./lease/claim_keys.ts";
export { RawValue } from "./wire/raw_json.ts";

/** The access token and the request timeout of a {@linkcode NodeConnection}. */
interface NodeConnectionOptions {
  /** The bearer token of all requests. */
  readonly token?: string | undefined;
  /** The time limit of each request, in milliseconds. */
  readonly timeoutMs: number;
}

/** The raw bytes of a key's value as the node stores them, with the key's metadata. */
export interface StoredBytes {
  /** The bytes of the value. */
  readonly bytes: Uint8Array;
  /** The format in which the value was written. */
  readonly encoding: "text" | "json" | "bytes";
  /** The revision of the key's last change. */
  readonly modRevision: number;
  /** The number of writes since the key was created. */
  readonly version: number;
  /** The lease that the key is attached to. */
  readonly lease: string | null;
}

const globalFetch: Fetch = (url, init) => fetch(url, init);
const fetchOnce = nonResendingFetch(globalFetch);
/** They outlive a connection, since the dashboard makes one for each request. */
const proofs: PlainTextProofs = new Map();

/**
 * Sends single requests to one node, without retries. A failed request rejects with a
 * {@linkcode KvError}.
 */
export class NodeConnection {
  readonly #endpoint: string;
  readonly #options: NodeConnectionOptions;

  /** Creates a connection to a base URL, which may have a path. */
  constructor(endpoint: string, options: NodeConnectionOptions) {
    this.#endpoint = parseEndpoint(endpoint);
    this.#options = options;
  }

  /** Sends an operation, and returns its JSON response. */
  async send<Name extends OperationName>(
    op: Name,
    fields: RequestOf<Name>,
  ): Promise<{ readonly body: ResponseOf<Name>; readonly headers: Headers }> {
    const call = callOf(op, fields);
    const response = await this.#fetch(call);
    const body = await readBodyOrThrowFailure(response, call);
    return call.check(body) ? { body, headers: response.headers } : throwNoResponse();
  }

  /**
   * Reads the stored bytes of a key. If the key has not changed since the earlier result `known`,
   * the node does not send the bytes again, and this returns `known`.
   */
  async getBytes(fields: RequestOf<"get">, known?: StoredBytes | null): Promise<StoredBytes> {
    const operation = { op: "get", fields } as const;
    const response = await this.#fetch(operation, {
      accept: "application/octet-stream",
      "if-none-match": `"${known?.modRevision ?? 0}"`,
    });
    if (known && response.status === 304) return known;
    await readBodyOrThrowFailure(response, operation);
    const header = (name: string) => response.headers.get(`raftkv-${name}`);
    return {
      bytes: new Uint8Array(await response.arrayBuffer().catch(throwNoResponse)),
      encoding: header("encoding") as StoredBytes["encoding"],
      modRevision: Number(header("mod-revision")),
      version: Number(header("version")),
      lease: header("lease"),
    };
  }

  #fetch(
    operation: OperationRequest,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<Response> {
    const { token, timeoutMs } = this.#options;
    const { target, ...init } = httpRequestOf(operation, { isKeyInQuery: true });
    const send = isWrite(operation.op) ? fetchOnce ?? globalFetch : globalFetch;
    const check = {
      ask: globalFetch,
      endpoints: [this.#endpoint],
      proofs,
      nowMs: () => performance.now(),
    };
    return (token ? withPlainTextCheck(send, check) : send)(this.#endpoint + target, {
      ...init,
      headers: { ...init.headers, ...headers, ...token && { authorization: `Bearer ${token}` } },
      signal: AbortSignal.timeout(timeoutMs),
    }).catch(throwNoResponse);
  }
}

/** Returns the content of a response, or throws its failure. */
async function readBodyOrThrowFailure(
  response: Response,
  operation: OperationRequest,
): Promise<unknown> {
  const result = await readAttemptResult(response, operation.op).catch(throwNoResponse);
  if (result.kind === "success") return result.body;
  const { failure } = result;
  // A proxy may respond in the node's place.
  if (failure.kind !== "responded") throwNoResponse();
  const hasIdempotencyKey = operation.fields["idempotencyKey"] !== undefined;
  const mayBeResent = fetchOnce === null && isWrite(operation.op);
  const outcome = writeOutcomeOf(
    mayBeResent ? adjustFailureForResend(failure, { hasIdempotencyKey }) : failure,
  );
  throw new KvError(failure.message, { ...failure, outcome });
}

function throwNoResponse(): never {
  throw retryableError("timeout", "The node does not respond.", { outcome: "unknown" });
}
