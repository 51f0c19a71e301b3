/**
 * Requests to the node that serves the page.
 *
 * @module
 */

import type { FailureBody, FailureCode } from "@raftkv/core/api";
import { type Fields, queryOf } from "../route.ts";
import { token } from "./token.ts";

/** Longer than the node's own timeout, whose failure says more. */
const TIMEOUT_MS = 7_000;

/** The status of a response whose content the page has already. */
export const NOT_MODIFIED = 304;

/** A request that the node refused, or did not answer. */
export class RequestFailure extends Error {
  readonly code: FailureCode | "unreachable";
  /** Whether a write may have taken effect. */
  readonly isOutcomeUnknown: boolean;

  constructor(failure?: FailureBody["error"]) {
    super(failure?.message ?? "The node does not respond.");
    this.code = failure?.code ?? "unreachable";
    this.isOutcomeUnknown = failure?.outcome !== "not_applied";
  }
}

/** Returns whether an error is a failure with this code. */
export function hasCode(error: unknown, code: RequestFailure["code"]): boolean {
  return error instanceof RequestFailure && error.code === code;
}

/** The parts of a request. One with a body is a `POST`. */
export interface RequestParts {
  readonly query?: Fields;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

/**
 * Sends a request.
 *
 * @throws {RequestFailure} unless it succeeds
 */
export async function send(
  path: string,
  { query = {}, headers, body }: RequestParts,
): Promise<Response> {
  const response = await fetch(path + queryOf(query), {
    ...body === undefined ? {} : { method: "POST", body },
    headers: { ...headers, ...token === null ? {} : { authorization: `Bearer ${token}` } },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch(() => null);
  if (response?.ok || response?.status === NOT_MODIFIED) return response;
  // A proxy may answer in the node's place, without JSON.
  const failure: FailureBody | undefined = await response?.json().catch(() => undefined);
  throw new RequestFailure(failure?.error);
}

/** Gets JSON. */
export async function getJson<Answer>(path: string, query: Fields = {}): Promise<Answer> {
  return await (await send(path, { query })).json();
}
