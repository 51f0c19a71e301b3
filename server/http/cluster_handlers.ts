/**
 * Responses of health checks, metrics, the audit log and an online backup.
 *
 * @module
 */

import type { Context } from "hono";
import { invariant } from "@raftkv/core";
import type { OperationName } from "@raftkv/core/api";
import { isIncomingVoter } from "@raftkv/core/internal";
import type { Configuration, NodeId } from "@raftkv/core/raft";
import { encodeBackup } from "@raftkv/storage/backup";
import { healthOf } from "../service/health.ts";
import type { RouteHandler } from "./context.ts";
import { refuseCondition, requestFields } from "./request_fields.ts";
import { snapshot } from "../operations/cluster.ts";
import { TIMEOUT_MS_DEFAULT } from "../operations/fields.ts";
import { reply, replyBytes } from "./response.ts";
import { metricsText } from "../service/metrics.ts";
import { auditLog, TO_AUDIT } from "../operations/auth.ts";
import { readCall } from "../operations/read.ts";
import { type ClusterCall, execute } from "../operations/service_call.ts";
import type { ClusterService } from "../service/kv_service.ts";
import { failureOf } from "../operations/error_response.ts";
import { newResponse } from "./adapter.ts";
import { pacedStream } from "./paced_stream.ts";

type ClusterHandler = RouteHandler<ClusterService, unknown>;

/** Executes an operation that needs no store, and responds with its JSON. */
export const clusterOperationHandler: RouteHandler<ClusterService, ClusterCall> = async (
  c,
  route,
) => {
  const { service, caller } = c.get("raftkv");
  const { schema } = route;
  invariant("parseCall" in schema, "a route without a call has a handler of its own");
  if (route.method !== "get") refuseCondition(c, schema);
  const call = schema.parseCall(await requestFields(c, route), service.host);
  const { result, served } = await execute(service, call, caller);
  invariant(typeof result.json === "string", "a response about the cluster is small");
  return reply(c, result.json, { served });
};

/** Says whether this node can serve, also by the status code, which load balancers look at. */
const healthHandler: ClusterHandler = async (c, route) => {
  const { service } = c.get("raftkv");
  await requestFields(c, route);
  const health = healthOf(service);
  return reply(c, JSON.stringify(health), health.status === "ok" ? {} : UNAVAILABLE);
};

const UNAVAILABLE = { status: 503, headers: { "retry-after": "1" } } as const;

/** Says that the process responds. Like `/readyz` it says nothing else, since anybody may ask. */
const livezHandler: ClusterHandler = async (c, route) => {
  await requestFields(c, route);
  return replyProbe(c);
};

/** Says whether the node has a quorum and has caught up with it. */
const readyzHandler: ClusterHandler = async (c, route) => {
  const { service } = c.get("raftkv");
  await requestFields(c, route);
  return replyProbe(c, await whyNotReady(service));
};

/** Returns the reason for which a node should get no requests, if it has one. */
async function whyNotReady(node: ClusterService): Promise<string | undefined> {
  const readFailure = () =>
    new Promise<string | undefined>((resolve) =>
      // Kubernetes waits for a second.
      node.readThen({ consistency: "linearizable" }, { timeoutMs: 800 }, {
        resolve: () => resolve(undefined),
        reject: (thrown) => resolve(failureOf(thrown).code),
      })
    );
  const reason = healthOf(node).reason ?? await readFailure();
  // The cluster lacks a voter until then, so a rolling restart must not go on.
  const isWaiting = isReplacing(node.membership().configuration, node.nodeId);
  return reason ?? (isWaiting ? "not_voting" : undefined);
}

/** Whether a member is to replace a voter that still counts for a majority. */
function isReplacing(configuration: Configuration, member: string): boolean {
  const { candidates, voters, votersOutgoing } = configuration;
  return isIncomingVoter(configuration, member as NodeId)
    ? votersOutgoing.some((id) => !voters.includes(id))
    : candidates.some(({ id, replaces }) => id === member && replaces !== null);
}

/** Responds to `/livez` or `/readyz`; with a 503 if there is a reason. */
export function replyProbe(c: Pick<Context, "req" | "newResponse">, reason?: string): Response {
  return newResponse(c, {
    status: reason === undefined ? 200 : 503,
    headers: { "content-type": "application/json", "cache-control": "no-store" },
    body: `${JSON.stringify({ status: reason === undefined ? "ok" : "unavailable", reason })}\n`,
  });
}

/** Sends the metrics. */
const metricsHandler: ClusterHandler = async (c, route) => {
  const { service, caller } = c.get("raftkv");
  await requestFields(c, route);
  const needs = { kind: "right", right: "metrics" } as const;
  const { result } = await execute(service, { kind: "node", needs, respond: metricsText }, caller);
  return replyBytes(c, result, { type: "text/plain; version=0.0.4; charset=utf-8" });
};

/** Sends the audit log, with all changes that were acknowledged before the request. */
export const auditHandler: RouteHandler = async (c, route) => {
  const { service, caller } = c.get("raftkv");
  const fields = auditLog.parse(await requestFields(c, route));
  await execute(service, readCall(fields, TO_AUDIT, () => null), caller);
  const { scheduler } = service.host;
  const check = () => service.guard.check(caller, [TO_AUDIT]);
  return replyBytes(c, pacedStream(service.auditLog?.read() ?? [], { scheduler, check }), {
    type: "application/x-ndjson",
  });
};

/** Sends the whole state as a backup file. */
const backupHandler: ClusterHandler = async (c, route) => {
  const { service, caller } = c.get("raftkv");
  const { timeout: timeoutMs = TIMEOUT_MS_DEFAULT, consistency = "linearizable" } = snapshot.parse(
    await requestFields(c, route),
  );
  const isStale = consistency === "stale";
  const needs = { kind: "right", right: "snapshots" } as const;
  const { result: { point, revision, slices } } = await execute(service, {
    kind: "node",
    needs,
    ...isStale ? {} : { confirmMs: timeoutMs },
    audited: { action: "backup" },
    respond: () => service.capture({ timeoutMs, consistency }),
  }, caller);
  const { clock, scheduler } = service.host;
  const identity = { clusterId: service.clusterId, nodeId: service.nodeId as NodeId };
  const header = { identity, takenAtMs: clock.dateMs(), revision, point };
  const pieces = encodeBackup(isStale ? { ...header, isStale } : header, slices);
  const name = `raftkv-${service.clusterId}-${point.last.index}.backup`;
  const check = () => service.guard.check(caller, [needs]);
  return replyBytes(c, pacedStream(pieces, { scheduler, check }), {
    revision,
    headers: { "content-disposition": `attachment; filename="${name}"` },
  });
};

/** The handlers of a node with any state machine, for the operations whose responses are more than JSON. */
export const CLUSTER_HANDLERS: Partial<Record<OperationName, ClusterHandler>> = {
  snapshot: backupHandler,
  health: healthHandler,
  livez: livezHandler,
  readyz: readyzHandler,
  metrics: metricsHandler,
};
