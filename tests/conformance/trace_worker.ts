// Runs the checks of trace context under a global tracer, which other tests must not see.

import { TRACE_CHECKS } from "./checks.ts";
import { RecordingTracer } from "./recording_tracer.ts";
import { TRANSPORTS } from "./transports.ts";

/** The positions of a check and a transport in their tables. The reply is the failure, or null. */
export interface TraceJob {
  readonly check: number;
  readonly transport: number;
}

const scope = self as unknown as Pick<Worker, "onmessage" | "postMessage">;
const tracer = new RecordingTracer();

scope.onmessage = async ({ data }: MessageEvent<TraceJob>) => {
  try {
    await TRACE_CHECKS[data.check]!.run(TRANSPORTS[data.transport]!, tracer);
    scope.postMessage(null);
  } catch (error) {
    scope.postMessage(Deno.inspect(error));
  }
};
