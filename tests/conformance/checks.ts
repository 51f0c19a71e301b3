// The table of checks. Each runs on every transport, unless the transport names it as an exception.

import { checkAudit, checkPermissions, checkRevokedToken } from "./checks/access.ts";
import { checkQuota, checkSizeLimits } from "./checks/limits.ts";
import { checkMetrics } from "./checks/metrics.ts";
import { checkLinearizableReads } from "./checks/reads.ts";
import { checkJoinsTrace, checkSeparatesTraces } from "./checks/traces.ts";
import { checkExactlyOnce, checkWriteOrder } from "./checks/writes.ts";
import type { RecordingTracer } from "./recording_tracer.ts";
import type { Stage } from "./stage.ts";
import type { OptionalGuarantee, Transport } from "./transport.ts";
import { heavy } from "../support/heavy.ts";
import type { TestOptions } from "../support/test_options.ts";

/** A guarantee, and the function that throws if a transport breaks it. */
export interface Check<Run> {
  readonly options?: TestOptions;
  readonly name: string;
  /** Its name among the exceptions of transports, if it may have any. */
  readonly guarantee?: OptionalGuarantee;
  readonly run: Run;
}

/** The checks that start nodes of their own. */
export const OWN_NODE_CHECKS: readonly Check<(transport: Transport) => Promise<void>>[] = [
  {
    name: "a partitioned node does not serve a stale read",
    options: heavy,
    run: checkLinearizableReads,
  },
  { name: "a full store refuses writes, but serves reads and deletions", run: checkQuota },
];

/** The checks that share a node, each with keys of its own. The last one revokes the client's token. */
export const SHARED_NODE_CHECKS: readonly Check<(stage: Stage) => Promise<void>>[] = [
  { name: "the metrics count each call under its route and status", run: checkMetrics },
  {
    name: "a write whose response is lost takes effect once",
    guarantee: "exactlyOnce",
    run: checkExactlyOnce,
  },
  {
    name: "writes of one key take effect in the order in which they were started",
    guarantee: "writeOrder",
    run: checkWriteOrder,
  },
  { name: "reads and writes need the permission of a role", run: checkPermissions },
  { name: "keys and values above their limits are refused", run: checkSizeLimits },
  { name: "the audit log names the author of each change", run: checkAudit },
  { name: "a revoked token can neither read nor write", run: checkRevokedToken },
];

/** The checks that need a global tracer. */
export const TRACE_CHECKS: readonly Check<
  (transport: Transport, tracer: RecordingTracer) => Promise<void>
>[] = [
  { name: "a call joins the trace of its caller", guarantee: "joinsTrace", run: checkJoinsTrace },
  {
    name: "a remote call inherits no trace from the node's process",
    guarantee: "separatesTraces",
    run: checkSeparatesTraces,
  },
];

/** Returns the name of a check's test on a transport, and whether it is skipped. */
export function caseOf(
  { name, guarantee }: Check<unknown>,
  transport: Transport,
): { readonly name: string; readonly ignore: boolean } {
  const reason = guarantee && transport.exceptions[guarantee];
  const skipped = reason === undefined ? "" : ` (skipped: ${reason})`;
  return { name: `${transport.name}: ${name}${skipped}`, ignore: reason !== undefined };
}
