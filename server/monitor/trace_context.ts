/**
 * Carries the active trace of an embedding program to its node. It does not load the server.
 *
 * @module
 */

import { context as contexts, propagation, ROOT_CONTEXT } from "@opentelemetry/api";

/** Whether the process records traces. With OTEL_DENO=true, the runtime registers its provider so. */
export function hasTracer(): boolean {
  return OPENTELEMETRY_API in globalThis;
}

const OPENTELEMETRY_API = Symbol.for("opentelemetry.js.api.1");

/** Returns the HTTP headers that make an embedding program's request part of its active trace. */
export function activeTraceHeaders(): Record<string, string> {
  const headers = {};
  propagation.inject(contexts.active(), headers);
  return headers;
}

/** Runs work in the trace that another thread has described with {@linkcode activeTraceHeaders}. */
export function inTraceOf<T>(headers: Readonly<Record<string, string>>, work: () => T): T {
  return contexts.with(propagation.extract(ROOT_CONTEXT, headers), work);
}
