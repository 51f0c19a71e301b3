// Responses about the cluster: its JSON, metrics, the audit log and an online backup.

import { invariant } from "@raftkv/core";
import type { OperationName } from "@raftkv/core/api";
import type { RouteHandler } from "./context.ts";
import { refuseUnsupportedIfMatch, requestFields } from "./request_fields.ts";
import { snapshot } from "../operations/cluster.ts";
import { replyBytes, replyJson } from "./response.ts";
import { AUDIT_PERMISSION, auditLog } from "../operations/auth.ts";
import { readCall } from "../operations/read.ts";
import { type AnyMachineCall, authorizeAndAwaitCall } from "../service/calls/service_call.ts";
import { type ServingNode, TIMEOUT_MS_DEFAULT } from "../service/services.ts";
import { beginBackup } from "../operations/backup.ts";
import { healthHandler, livezHandler, readyzHandler } from "./probes.ts";
import { openChunkedBody, rethrowTimeoutAsOverloaded } from "./large_response.ts";

type ClusterHandler = RouteHandler<ServingNode, unknown>;

/** Executes an operation that needs no store, and responds with its JSON. */
export const clusterOperationHandler: RouteHandler<ServingNode, AnyMachineCall> = async (
  c,
  route,
) => {
  const { service, caller } = c.get("raftkv");
  const { schema } = route;
  invariant("parseCall" in schema, "a route without a call has a handler of its own");
  if (route.method !== "get") refuseUnsupportedIfMatch(c, schema);
  const call = schema.parseCall(await requestFields(c, route), c.get("raftkv"));
  const { result, served } = await authorizeAndAwaitCall(service, call, caller);
  invariant(typeof result.json === "string", "a response about the cluster is small");
  return replyJson(c, result.json, { served });
};

const metricsHandler: ClusterHandler = async (c, route) => {
  const { service, reports, caller } = c.get("raftkv");
  await requestFields(c, route);
  const needs = { kind: "right", right: "metrics" } as const;
  const respond = () => reports.metrics();
  const { result } = await authorizeAndAwaitCall(service, { kind: "node", needs, respond }, caller);
  return replyBytes(c, result, { type: "text/plain; version=0.0.4; charset=utf-8" });
};

/**
 * Streams this node's audit log, once the node has applied all changes that were acknowledged
 * before the request.
 */
export const auditHandler: RouteHandler = async (c, route) => {
  const { service, caller } = c.get("raftkv");
  const fields = auditLog.parse(await requestFields(c, route));
  await authorizeAndAwaitCall(service, readCall(fields, AUDIT_PERMISSION, () => null), caller);
  const check = () => service.guard.check(caller, [AUDIT_PERMISSION]);
  const chunks = service.auditLog?.read() ?? [].values();
  const body = await openChunkedBody(c, chunks, { check }).catch(rethrowTimeoutAsOverloaded);
  return replyBytes(c, body, { type: "application/x-ndjson" });
};

/** Sends the whole state as a backup file. */
const backupHandler: ClusterHandler = async (c, route) => {
  const { service, admin, caller } = c.get("raftkv");
  const { timeout: timeoutMs = TIMEOUT_MS_DEFAULT, consistency = "linearizable" } = snapshot.parse(
    await requestFields(c, route),
  );
  const options = { timeoutMs, consistency };
  const { header, chunks, ...stream } = await beginBackup({ service, admin }, caller, options);
  const { revision, point } = header;
  const name = `raftkv-${service.clusterId}-${point.last.index}.backup`;
  const steps = chunks.map((chunk) => chunk.length > 0 ? chunk : 0);
  const body = await openChunkedBody(c, steps, stream).catch(rethrowTimeoutAsOverloaded);
  return replyBytes(c, body, {
    revision,
    headers: { "content-disposition": `attachment; filename="${name}"` },
  });
};

/**
 * The handlers of the cluster operations whose response is not just a JSON body. They work with any
 * state machine, not only with the key-value store.
 */
export const CUSTOM_CLUSTER_HANDLERS: Partial<Record<OperationName, ClusterHandler>> = {
  snapshot: backupHandler,
  health: healthHandler,
  livez: livezHandler,
  readyz: readyzHandler,
  metrics: metricsHandler,
};
