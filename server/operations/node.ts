// Operations about the node that responds. They need no leader.

import { type NodeAnswer, type ResponseOf, RIGHTS, type SamplesAnswer } from "@raftkv/core/api";
import { type Caller, isHistoryOverLimit } from "@raftkv/core/kv";
import type { Guard } from "../auth/guard.ts";
import { roleJson } from "../json/auth_json.ts";
import type { ReportService, StoreService } from "../service/services.ts";
import { storeOperation } from "./operation.ts";

/** Describes the node. */
export const node = storeOperation("node", {
  fields: {},
  call: (_, { reports }) => ({
    kind: "node",
    needs: { kind: "token" },
    respond: (service, caller) => {
      const { events: { revision, compactRevision }, monitor, guard } = service;
      const token = guard.isEnforced ? guard.tokenOf(caller) : undefined;
      const response: NodeAnswer = {
        revision,
        compactRevision,
        timeMs: Math.round(guard.dateMs()),
        idleMs: monitor.idleMs,
        permissions: permissionsOf(guard, caller),
        ...token && { tokenName: token.name },
        events: monitor.recentEvents.all,
        ...historyRetentionField(service, reports),
      };
      return { json: JSON.stringify(response) };
    },
  }),
});

function historyRetentionField(
  service: StoreService,
  reports: ReportService,
): Pick<NodeAnswer, "history"> {
  const { leaderId } = service.status();
  const retention = leaderId === null ? undefined : reports.hostStatus(leaderId)?.retention;
  if (retention === undefined) return {};
  const { memory, events: { revision, compactRevision } } = service;
  const revisions = revision - compactRevision;
  return {
    history: {
      retention,
      memory,
      isOverLimit: isHistoryOverLimit({ retention, memory, revisions }),
    },
  };
}

/** Returns the node's recent samples of request rates and latencies. */
export const samples = storeOperation("samples", {
  fields: {},
  call: () => ({
    kind: "node",
    needs: { kind: "right", right: "metrics" },
    respond: ({ host, monitor }) => {
      const nowMs = host.clock.nowMs();
      // Take a sample now if one is due, instead of waiting for the node's next periodic check.
      monitor.sampler.onTime(nowMs);
      const response: SamplesAnswer = { samples: monitor.sampler.samplesAt(nowMs) };
      return { json: JSON.stringify(response) };
    },
  }),
});

/**
 * Returns the load that each client causes. The response names tokens, so it needs the right `tokens`.
 */
export const clients = storeOperation("clients", {
  fields: {},
  call: () => ({
    kind: "node",
    needs: { kind: "right", right: "tokens" },
    respond: ({ nodeId, monitor, events }) => {
      const response: ResponseOf<"clients"> = {
        nodeId,
        clients: monitor.clients.report(events.sessions),
      };
      return { json: JSON.stringify(response) };
    },
  }),
});

function permissionsOf(guard: Guard, caller: Caller): NodeAnswer["permissions"] {
  if (!guard.isEnforced) return { read: [""], write: [""], rights: RIGHTS };
  const roles = guard.tokenOf(caller)?.roles.map((name) => roleJson(guard.auth.role(name)!)) ?? [];
  return {
    read: [...new Set(roles.flatMap(({ read }) => read))],
    write: [...new Set(roles.flatMap(({ write }) => write))],
    rights: [...new Set(roles.flatMap(({ rights }) => rights))],
  };
}
