/**
 * Responses of health checks, metrics, the audit log and an online backup.
 *
 * @module
 */

import type { NodeId } from "@raftkv/core/raft";
import { encodeBackup } from "@raftkv/storage/backup";
import { healthOf, type HealthSource } from "../service/health.ts";
import { requestFields, type RouteHandler } from "./handler.ts";
import { snapshot } from "../operations/cluster.ts";
import { TIMEOUT_MS_DEFAULT } from "../operations/fields.ts";
import { reply, replyBytes } from "./response.ts";
import { metricsText } from "../service/metrics.ts";
import { auditLog, TO_AUDIT } from "../operations/auth.ts";
import { readCall } from "../operations/read.ts";
import { execute } from "../operations/service_call.ts";
import type { TimeLimit } from "../service/kv_service.ts";
import { failureOf } from "../operations/error_response.ts";
import type { HttpResponse } from "../listener/message.ts";
import { pacedStream } from "./paced_stream.ts";

/** Says whether this node can serve, also by the status code, which load balancers look at. */
export const healthHandler: RouteHandler = (service, schema) => async (request) => {
  await requestFields(request, schema);
  const answer = healthOf(service);
  return reply(service, JSON.stringify(answer), answer.status === "ok" ? {} : UNAVAILABLE);
};

const UNAVAILABLE = { status: 503, headers: { "retry-after": "1" } } as const;

/** Says that the process answers. Like `/readyz` it says nothing else, since anybody may ask. */
export const livezHandler: RouteHandler = (_, schema) => async (request) => {
  await requestFields(request, schema);
  return livezResponse();
};

/** Answers `/livez` for any node, also one that is still joining. */
export function livezResponse(): HttpResponse {
  return probeResponse(undefined);
}

/** Says whether the node has a quorum and has caught up with it. */
export const readyzHandler: RouteHandler = (service, schema) => async (request) => {
  await requestFields(request, schema);
  return readyzResponse(
    service,
    (limit) =>
      new Promise((resolve, reject) =>
        service.readThen({ consistency: "linearizable" }, limit, { resolve, reject })
      ),
  );
};

/** Answers `/readyz` for a node with any state machine. */
export async function readyzResponse(
  node: HealthSource,
  read: (limit: TimeLimit) => Promise<unknown>,
): Promise<HttpResponse> {
  // Kubernetes waits for a second.
  const readFailure = () =>
    read({ timeoutMs: 800 }).then(() => undefined, (thrown) => failureOf(thrown).code);
  return probeResponse(healthOf(node).reason ?? await readFailure());
}

function probeResponse(reason: string | undefined): HttpResponse {
  return {
    status: reason === undefined ? 200 : 503,
    headers: { "content-type": "application/json", "cache-control": "no-store" },
    body: `${JSON.stringify({ status: reason === undefined ? "ok" : "unavailable", reason })}\n`,
  };
}

/** Sends the metrics. */
export const metricsHandler: RouteHandler = (service, schema) => async (request, caller) => {
  await requestFields(request, schema);
  const needs = { kind: "right", right: "metrics" } as const;
  const { result } = await execute(service, { kind: "node", needs, respond: metricsText }, caller);
  return replyBytes(service, result, { type: "text/plain; version=0.0.4; charset=utf-8" });
};

/** Sends the audit log, with all changes that were acknowledged before the request. */
export const auditHandler: RouteHandler = (service) => async (request, caller) => {
  const fields = auditLog.parse(await requestFields(request, auditLog));
  await execute(service, readCall(fields, TO_AUDIT, () => null), caller);
  const check = () => service.guard.check(caller, [TO_AUDIT]);
  return replyBytes(service, pacedStream(service.auditLog?.read() ?? [], check), {
    type: "application/x-ndjson",
  });
};

/** Sends the whole state as a backup file. */
export const backupHandler: RouteHandler = (service) => async (request, caller) => {
  const { timeout = TIMEOUT_MS_DEFAULT } = snapshot.parse(await requestFields(request, snapshot));
  const needs = { kind: "right", right: "snapshots" } as const;
  const { result: { point, revision, slices } } = await execute(service, {
    kind: "node",
    needs,
    confirmMs: timeout,
    audited: { action: "backup" },
    respond: () => service.capture({ timeoutMs: timeout }),
  }, caller);
  const identity = { clusterId: service.clusterId, nodeId: service.nodeId as NodeId };
  const pieces = encodeBackup({ identity, takenAtMs: Date.now(), revision, point }, slices);
  const name = `raftkv-${service.clusterId}-${point.last.index}.backup`;
  return replyBytes(service, pacedStream(pieces, () => service.guard.check(caller, [needs])), {
    revision,
    headers: { "content-disposition": `attachment; filename="${name}"` },
  });
};
