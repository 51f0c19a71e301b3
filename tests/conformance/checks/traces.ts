// The trace context of a node's spans. These checks run in a worker, since a tracer is global.

import { assertEquals } from "@std/assert";
import { trace } from "@opentelemetry/api";
import type { RecordingTracer } from "../recording_tracer.ts";
import { valueOf } from "../sizes.ts";
import { assertTransportUsed, isKeyRoute, openStage } from "../stage.ts";
import type { Transport } from "../transport.ts";

/** The node's span is a child of the caller's: by `traceparent`, or in process by the active context. */
export function checkJoinsTrace(transport: Transport, tracer: RecordingTracer): Promise<void> {
  tracer.sendsTraceparent = true;
  return assertParents(transport, { tracer, isChild: true });
}

/** Without `traceparent`, a remote call begins a trace, although its node runs in the caller's process. */
export function checkSeparatesTraces(transport: Transport, tracer: RecordingTracer): Promise<void> {
  tracer.sendsTraceparent = false;
  return assertParents(transport, { tracer, isChild: false });
}

async function assertParents(
  transport: Transport,
  { tracer, isChild }: { readonly tracer: RecordingTracer; readonly isChild: boolean },
): Promise<void> {
  // The node's listeners inherit the context of its start, which must not become a parent either.
  await using stage = await tracer.inSpan("start", () => openStage(transport));
  const earlierCallers = new Set<string | null>();
  for (const size of stage.sizes) {
    for (const call of ["put", "get"] as const) {
      const name = `a ${call} of ${size} bytes`;
      const first = tracer.spans.length;
      const callerId = await tracer.inSpan(name, async () => {
        await stage.client[call]("own/key", valueOf(size));
        return trace.getActiveSpan()!.spanContext().spanId;
      });
      const spans = tracer.spans.slice(first).filter(({ name }) => isKeyRoute(name))
        // The second copy of a slow call may begin after that call has ended.
        .filter(({ parentId }) => !(transport.mayHedge && earlierCallers.has(parentId)));
      earlierCallers.add(callerId);
      assertEquals(
        new Set(spans.map(({ name, parentId }) => `${name} under ${parentId}`)),
        new Set(
          transport.pathOf(call, size).routes
            .map((route) => `${spanNameOf(route)} under ${isChild ? callerId : null}`),
        ),
        `The spans of ${name}`,
      );
    }
  }
  assertTransportUsed(stage);
}

/** The span of a gRPC call is named after its method, and any other after its route. */
function spanNameOf(route: string): string {
  return route.replace(/^POST \/(?=etcdserverpb\.)/, "");
}
