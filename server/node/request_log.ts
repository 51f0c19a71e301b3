// The events of the log level `debug`, by which a request can be followed to the leader.

import {
  isLeaderCommand,
  type KvStateMachine,
  type RequestKey,
  requestKeyOf,
} from "@raftkv/core/kv";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { KvService } from "../service/kv_service.ts";

/** Reports each response of a node, and each command that it applies as the leader. */
export function logRequests(
  service: KvService,
  machine: KvStateMachine,
  onEvent: (event: NodeEvent) => void,
): void {
  service.monitor.onRequest = ({ caller, durationMs, ...request }) =>
    onEvent({
      kind: "request",
      requestId: caller.requestId,
      ...request,
      durationMs: Math.round(durationMs * 100) / 100,
      token: service.guard.tokenOf(caller)?.name ?? "",
      address: caller.address,
      leader: service.status().leaderId,
    });
  machine.onApplied = ({ index, command, author, result }) => {
    if (isLeaderCommand(command) || service.status().role !== "leader") return;
    const requestId = author.requestId || textOf(requestKeyOf(command));
    onEvent({ kind: "applied", requestId, index, revision: result.revision ?? 0 });
  };
}

function textOf(key: RequestKey | undefined): string {
  if (key === undefined) return "";
  return "idempotencyKey" in key ? key.idempotencyKey : `${key.session}/${key.sequence}`;
}
