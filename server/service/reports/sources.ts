// The parts of a node that its reports read. They are all created before the reports are.

import type { BackupsJson, HostJson, MemoryJson } from "@raftkv/core/api";
import type { KvReader, KvStateMachine, MemoryUsage, RetentionPolicy } from "@raftkv/core/kv";
import type { BackupState } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import type { CredentialsStatus } from "../../auth/credentials.ts";
import type { ExpiringTokens } from "../../auth/expiring_tokens.ts";
import type { ServingNode } from "../services.ts";

/** The sources of a node's reports. A report leaves out what it has no source for. */
export interface ReportSources {
  readonly service: ServingNode;
  readonly replica: Pick<
    Replica<unknown>,
    "contents" | "isShortOfRoom" | "awaitedFounders" | "reports"
  >;
  readonly node?: () => NodeGauges;
  readonly store?: () => StoreGauges;
  /** The store, in which the queues of Deno KV are counted. */
  readonly keys?: KvReader;
  readonly quota?: OwnQuotaGauges;
  readonly tokens?: Pick<ExpiringTokens, "list">;
  readonly idempotencyKeys?: Pick<KvStateMachine, "lastEarlyKeyEviction">;
  /** The state of the node's scheduled backups; null if it writes none. */
  readonly backups: { state: BackupState; targets: Pick<HostJson, "backups" | "bucket"> } | null;
}

/** Current measurements and settings of the node's process, for metrics and status. */
export interface NodeGauges extends CredentialsStatus {
  readonly connections: number;
  readonly connectionsMax: number;
  readonly pendingRequests: number;
  readonly dataDirectory: string | null;
  readonly snapshotLogBytesMin: number;
  readonly hasScratchFile: boolean;
  readonly retention: RetentionPolicy;
  /** Whether other machines can reach the port. */
  readonly isReachable: boolean;
}

/** Current measurements of the key-value store, for metrics. */
export interface StoreGauges {
  readonly keys: number;
  readonly revision: number;
  readonly compactRevision: number;
  readonly memory: MemoryUsage;
  readonly quota: Pick<MemoryJson, "quotaBytes" | "level">;
  readonly socketWatches: number;
}

/** The memory quota of a node. */
interface OwnQuotaGauges {
  /** The quota that the node reports to the cluster. */
  readonly bytes: number;
  /** The quota that would fit the node's memory. */
  readonly fittingBytes: number;
  /** Whether the node reports a larger quota than `fittingBytes`, because of the store's size. */
  readonly isRaised: boolean;
}

/** Returns the scheduled backups of the cluster; null if no connected member writes any. */
export function clusterBackupStatus(
  { service, replica, backups }: ReportSources,
): BackupsJson | null {
  const members = [
    { nodeId: service.nodeId, backups: backups?.state },
    ...Array.from(replica.reports, ([nodeId, { backups }]) => ({ nodeId, backups })),
  ].flatMap(({ nodeId, backups }) => backups === undefined ? [] : { nodeId, ...backups });
  if (members.length === 0) return null;
  const lasts = members.flatMap(({ nodeId, last }) => last === null ? [] : { nodeId, ...last });
  return {
    intervalMs: Math.min(...members.map(({ intervalMs }) => intervalMs)),
    last: lasts.sort((a, b) => a.ageMs - b.ageMs)[0] ?? null,
    failures: members.flatMap(({ nodeId, failure: reason }) =>
      reason === null ? [] : { nodeId, reason }
    ),
  };
}
