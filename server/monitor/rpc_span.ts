// The span of a gRPC call, by version 1.44 of OpenTelemetry's semantic conventions.

import { type Attributes, type Span, SpanStatusCode } from "@opentelemetry/api";

/** The names of gRPC's statuses, by their codes. */
// deno-fmt-ignore
const STATUS_NAMES = [
  "OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND",
  "ALREADY_EXISTS", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED",
  "OUT_OF_RANGE", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED",
];

/** The gRPC statuses for which a server's span is marked as an error. */
const SERVER_ERROR_STATUS_NAMES: ReadonlySet<string> = new Set(
  ["UNKNOWN", "DEADLINE_EXCEEDED", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS"],
);

/**
 * Returns the attributes with which the span begins.
 *
 * @param method The service and the method, as in `etcdserverpb.KV/Put`.
 * @param authority The host and port that the client has called.
 */
export function rpcAttributesOf(method: string, authority: string): Attributes {
  const attributes: Attributes = { "rpc.system.name": "grpc", "rpc.method": method };
  // With `http:`, the parser would drop port 80.
  const server = URL.parse(`grpc://${authority}`);
  if (server?.hostname) attributes["server.address"] = server.hostname.replace(/^\[|\]$/g, "");
  if (server?.port) attributes["server.port"] = Number(server.port);
  return attributes;
}

/** Ends the span with the status code of its call. */
export function endRpcSpan(span: Span, code: number): void {
  const name = STATUS_NAMES[code]!;
  span.setAttribute("rpc.response.status_code", name);
  if (SERVER_ERROR_STATUS_NAMES.has(name)) {
    span.setAttribute("error.type", name);
    span.setStatus({ code: SpanStatusCode.ERROR });
  }
  span.end();
}
