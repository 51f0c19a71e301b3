// The checks of trace context on every transport. They share one worker, which is slow to start.

import { fail } from "@std/assert";
import { heavy } from "../support/heavy.ts";
import { caseOf, TRACE_CHECKS } from "./checks.ts";
import type { TraceJob } from "./trace_worker.ts";
import { TRANSPORTS } from "./transports.ts";

Deno.test(
  "a node's trace spans have the right parent span on every transport",
  heavy,
  async (t) => {
    const worker = new Worker(new URL("./trace_worker.ts", import.meta.url), { type: "module" });
    try {
      for (const [transport, each] of TRANSPORTS.entries()) {
        for (const [check, entry] of TRACE_CHECKS.entries()) {
          await t.step({ ...caseOf(entry, each), fn: () => runIn(worker, { check, transport }) });
        }
      }
    } finally {
      worker.terminate();
    }
  },
);

async function runIn(worker: Worker, job: TraceJob): Promise<void> {
  const failure = await new Promise<string | null>((resolve) => {
    worker.onmessage = ({ data }) => resolve(data);
    worker.postMessage(job);
  });
  if (failure !== null) fail(failure);
}
