// Operations about the cluster and its nodes: status, leader, health, snapshots.

import { ApiError, type LeaderAnswer, type TakenSnapshotAnswer } from "@raftkv/core/api";
import { TIMEOUT_MS_DEFAULT } from "../service/services.ts";
import { enumSchema, timeout } from "./fields.ts";
import { clusterOperation, requestSchema } from "./operation.ts";

/**
 * The default timeout of a status request. It is shorter than for a write, since a person waits for
 * the response, even if a member is down.
 */
const STATUS_TIMEOUT_MS_DEFAULT = 1_000;

/** Returns the status of every member. */
export const status = clusterOperation("status", {
  fields: { timeout },
  call: ({ timeout: timeoutMs = STATUS_TIMEOUT_MS_DEFAULT }, { reports }) => ({
    kind: "node",
    needs: { kind: "token" },
    respond: async ({ guard }, caller) => {
      const mayListTokens = guard.check(caller, [{ kind: "right", right: "tokens" }]) === null;
      const response = await reports.clusterStatus({ timeoutMs }, { mayListTokens });
      return { json: JSON.stringify(response) };
    },
  }),
});

/** Makes all members compare the contents of their state machines now. */
export const comparison = clusterOperation("comparison", {
  fields: { timeout },
  call: ({ timeout: timeoutMs = TIMEOUT_MS_DEFAULT }, { admin }) => ({
    kind: "node",
    needs: { kind: "right", right: "snapshots" },
    respond: async () => ({ json: JSON.stringify(await admin.compareContents({ timeoutMs })) }),
  }),
});

/** Returns the leader. */
export const leader = clusterOperation("leader", {
  fields: {},
  failures: ["no_leader"],
  call: () => ({
    kind: "node",
    needs: { kind: "token" },
    respond: (service) => {
      const { leaderId, term } = service.status();
      const member = service.members().find(({ id }) => id === leaderId);
      if (member === undefined) throw new ApiError("no_leader", "This node knows of no leader.");
      const response: LeaderAnswer = { id: member.id, url: member.url, term };
      return { json: JSON.stringify(response) };
    },
  }),
});

/** Returns whether the node can serve. */
export const health = requestSchema("health", { fields: {} });

/** Returns whether the process responds. */
export const livez = requestSchema("livez", { fields: {} });

/** Returns whether the node should get requests. */
export const readyz = requestSchema("readyz", { fields: {} });

/** Returns the metrics. */
export const metrics = requestSchema("metrics", { fields: {} });

/** Downloads the whole state as a backup file. */
export const snapshot = requestSchema("snapshot", {
  fields: {
    timeout,
    consistency: enumSchema(["linearizable", "stale"]).optional().meta({
      description:
        "With `stale`, the node needs no majority, and marks the backup as possibly stale.",
    }),
  },
});

/** Writes a snapshot to the node's disk. */
export const takeSnapshot = clusterOperation("takeSnapshot", {
  fields: { timeout },
  call: ({ timeout: timeoutMs = TIMEOUT_MS_DEFAULT }, { admin }) => ({
    kind: "node",
    needs: { kind: "right", right: "snapshots" },
    respond: async ({ nodeId }) => {
      const { last, sizeBytes } = await admin.takeSnapshot({ timeoutMs });
      const response: TakenSnapshotAnswer = { nodeId, snapshotIndex: last.index, sizeBytes };
      return { json: JSON.stringify(response) };
    },
  }),
});
