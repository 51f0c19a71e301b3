// A minimal SDK of OpenTelemetry that records the parent of each span.

import { AsyncLocalStorage } from "node:async_hooks";
import {
  type Context,
  context,
  type ContextManager,
  propagation,
  ROOT_CONTEXT,
  type Span,
  type SpanOptions,
  type TextMapPropagator,
  trace,
  TraceFlags,
  type Tracer,
} from "@opentelemetry/api";

/** A span that has begun. */
export interface RecordedSpan {
  readonly name: string;
  /** The id of its parent; null if it begins a trace. */
  readonly parentId: string | null;
}

/** Registers itself as the global tracer, context manager and propagator. Create it only in a worker. */
export class RecordingTracer {
  readonly spans: RecordedSpan[] = [];
  /** Whether clients add `traceparent` to their requests. */
  sendsTraceparent = false;

  constructor() {
    const tracer = { startSpan: this.#startSpan } as Tracer;
    trace.setGlobalTracerProvider({ getTracer: () => tracer });
    context.setGlobalContextManager(asyncContextManager());
    propagation.setGlobalPropagator(traceparentPropagator(() => this.sendsTraceparent));
  }

  /** Runs work with a new trace as the active one. */
  inSpan<Result>(name: string, work: () => Result): Result {
    return context.with(trace.setSpan(ROOT_CONTEXT, this.#startSpan(name, { root: true })), work);
  }

  readonly #startSpan = (name: string, options?: SpanOptions, within = context.active()): Span => {
    const parent = options?.root ? undefined : trace.getSpanContext(within);
    const id = this.spans.push({ name, parentId: parent?.spanId ?? null }).toString(16);
    return trace.wrapSpanContext({
      traceId: parent?.traceId ?? id.padStart(32, "0"),
      spanId: id.padStart(16, "0"),
      traceFlags: TraceFlags.SAMPLED,
    });
  };
}

function asyncContextManager(): ContextManager {
  const storage = new AsyncLocalStorage<Context>();
  const manager: ContextManager = {
    active: () => storage.getStore() ?? ROOT_CONTEXT,
    with: (active, work, self, ...args) => storage.run(active, () => work.apply(self!, args)),
    bind() {
      throw new Error("Cannot bind a context: The recording tracer lacks that");
    },
    enable: () => manager,
    disable: () => manager,
  };
  return manager;
}

function traceparentPropagator(isSending: () => boolean): TextMapPropagator {
  return {
    fields: () => ["traceparent"],
    inject(active, carrier, setter) {
      const span = trace.getSpanContext(active);
      if (span === undefined || !isSending()) return;
      setter.set(carrier, "traceparent", `00-${span.traceId}-${span.spanId}-01`);
    },
    extract(base, carrier, getter) {
      const [, traceId, spanId, flags] = `${getter.get(carrier, "traceparent")}`.split("-");
      if (traceId === undefined || spanId === undefined) return base;
      return trace.setSpanContext(base, { traceId, spanId, traceFlags: Number(flags) });
    },
  };
}
