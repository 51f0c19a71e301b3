// Counts, logs and traces the requests of one route.
//
// The duration of a stream ends when its response starts. A call of gRPC counts with the status that etcd's
// JSON gateway would give; its streams, `Lock` and `Campaign` count as 200 when they begin, but their spans
// last until they end. Requests that reach no route, and watches over a WebSocket, are not counted.
//
// Only the node that receives a request creates a span. It has no `url.path`, which would contain keys. A
// request over a WebSocket begins its own trace, and only a call of the node's own program joins the active
// one: a socket's callbacks run in the context of whoever opened the node.

import {
  type Attributes,
  context as contexts,
  propagation,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  trace,
  TraceFlags,
} from "@opentelemetry/api";
import type { Caller } from "@raftkv/core/kv";
import { Histogram } from "./prometheus.ts";
import { rpcAttributesOf } from "./rpc_span.ts";
import { hasTracer } from "./trace_context.ts";
import type { Clock } from "../host/host.ts";

/** A request in progress, with what is needed to record its duration and end its trace span. */
export interface RequestInProgress {
  readonly caller: Caller;
  readonly startMs: number;
  readonly span: Span | undefined;
}

/** The parts of a request that its trace needs. */
interface TracedRequest {
  readonly url: string;
  readonly headers: { get(name: string): string | null | undefined };
}

/** A request that has ended. */
export interface EndedRequest {
  readonly caller: Caller;
  readonly method: string;
  readonly route: string;
  readonly status: number;
  readonly durationMs: number;
  /** The revision that the response reflects; 0 if it has none. */
  readonly revision: number;
}

/** Holds the callback that logs each finished request; that is null if requests are not logged. */
export interface RequestLogHook {
  readonly onRequest: ((request: EndedRequest) => void) | null;
}

/**
 * Records metrics, log events and trace spans for the requests of one HTTP route or WebSocket
 * operation.
 */
export class RouteMonitor {
  readonly labels: { readonly method: string; readonly route: string };
  /** The number of responses, by HTTP status. */
  readonly counts = new Map<number, number>();
  readonly durations = new Histogram();
  readonly #log: RequestLogHook;
  readonly #clock: Clock;
  readonly #tracer = hasTracer() ? trace.getTracer("raftkv") : null;

  constructor(
    labels: RouteMonitor["labels"],
    { log, clock }: { readonly log: RequestLogHook; readonly clock: Clock },
  ) {
    this.labels = labels;
    this.#log = log;
    this.#clock = clock;
  }

  /**
   * Notes that a request begins, perhaps as a part of its client's trace.
   *
   * @param request `in_process` for a call of the node's own program, which is part of the active trace.
   */
  begin(caller: Caller, request?: TracedRequest | "in_process"): RequestInProgress {
    return { caller, startMs: this.#clock.nowMs(), span: this.#startSpan(request) };
  }

  /**
   * Records that a gRPC call begins. The caller must later call {@linkcode count}, and end the span
   * itself.
   */
  beginRpc(caller: Caller, request: TracedRequest): RequestInProgress {
    const startMs = this.#clock.nowMs();
    if (this.#tracer === null) return { caller, startMs, span: undefined };
    const name = this.labels.route.slice("/".length);
    const attributes = rpcAttributesOf(name, request.headers.get("host") ?? "");
    return { caller, startMs, span: this.#startSpan(request, { name, attributes }) };
  }

  #startSpan(
    request: TracedRequest | "in_process" | undefined,
    rpc?: { readonly name: string; readonly attributes: Attributes },
  ): Span | undefined {
    if (this.#tracer === null) return undefined;
    const context = request === "in_process"
      ? contexts.active()
      : propagation.extract(ROOT_CONTEXT, {
        traceparent: request?.headers.get("traceparent") ?? undefined,
        tracestate: request?.headers.get("tracestate") ?? undefined,
      });
    const { traceFlags = TraceFlags.SAMPLED, traceState } = trace.getSpanContext(context) ?? {};
    if ((traceFlags & TraceFlags.SAMPLED) === 0) return undefined;
    const attributes: Attributes = { ...rpc?.attributes };
    if (typeof request === "object") attributes["url.scheme"] = request.url.split(":", 1)[0]!;
    // Deno exports the span's own trace state field empty, so add it as an attribute.
    if (traceState !== undefined) attributes["w3c.tracestate"] = traceState.serialize();
    const name = rpc?.name ?? `${this.labels.method} ${this.labels.route}`;
    return this.#tracer.startSpan(name, { kind: SpanKind.SERVER, attributes }, context);
  }

  /** Notes that a request has its response. */
  end(observation: RequestInProgress, status: number, revision: number | string = 0): void {
    this.count(observation, status, revision);
    if (status >= 500) observation.span?.setStatus({ code: SpanStatusCode.ERROR });
    observation.span?.end();
  }

  /** Counts and logs a request, and leaves its span open. */
  count(
    { caller, startMs, span }: RequestInProgress,
    status: number,
    revision: number | string,
  ): void {
    const durationMs = this.#clock.nowMs() - startMs;
    this.durations.observe(durationMs);
    this.counts.set(status, (this.counts.get(status) ?? 0) + 1);
    this.#log.onRequest?.({
      ...this.labels,
      caller,
      status,
      durationMs,
      revision: Number(revision),
    });
    span?.setAttributes({
      "http.request.method": this.labels.method,
      "http.route": this.labels.route,
      "http.response.status_code": status,
      "client.address": caller.address,
      "raftkv.request_id": caller.requestId,
      "raftkv.revision": Number(revision),
    });
  }
}
