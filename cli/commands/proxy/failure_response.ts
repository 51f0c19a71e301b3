/**
 * Converts failures into responses for clients of KV Connect. These repeat a request after any status
 * from 500 on, so only a request that certainly had no effect may get one.
 *
 * @module
 */

import type { KvErrorDetail } from "@raftkv/client";
import { type FailureCode, FAILURES } from "@raftkv/core/api";
import type { HttpResponse } from "@raftkv/server/listener";

/** A failure of the proxy or of a node. */
export interface Failure extends KvErrorDetail {
  readonly message: string;
}

/** The status of a failure of the cluster that a retry would meet again. */
const FAILED_DEPENDENCY = 424;

/** Returns a failure as plain text. */
export function failureResponse({ code, message, retryable, outcome }: Failure): HttpResponse {
  if (outcome === "unknown") {
    return textResponse(409, `The write may have been applied: ${message}`);
  }
  if (retryable) return textResponse(503, message);
  const status = code in FAILURES ? FAILURES[code as FailureCode].status : FAILED_DEPENDENCY;
  return textResponse(status < 500 ? status : FAILED_DEPENDENCY, message);
}

/** Returns a response in plain text. */
export function textResponse(status: number, body: string): HttpResponse {
  return { status, headers: { "content-type": "text/plain; charset=utf-8" }, body };
}
