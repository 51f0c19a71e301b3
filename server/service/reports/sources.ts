// The parts of a node that its reports read. All of them exist before the reports do.

import type { BackupDirectoryJson, BackupsJson, HostJson, MemoryJson } from "@raftkv/core/api";
import type { MemoryUsage, RetentionPolicy } from "@raftkv/core/kv";
import type { BackupState, NodeId } from "@raftkv/core/raft";
import type { MemberStatus, Replica } from "@raftkv/core/replica";
import type { CredentialGauges } from "../../auth/credentials.ts";
import type { ExpiringTokens } from "../../auth/expiring_tokens.ts";
import type { ServingNode, TimeLimit } from "../services.ts";

/** The sources of a node's reports. A report leaves out what it has no source for. */
export interface ReportSources {
  readonly service: ReportedService;
  readonly replica: Pick<Replica<unknown>, "contents" | "isShortOfRoom" | "reports">;
  readonly node?: () => NodeGauges;
  readonly store?: () => StoreGauges;
  readonly quota?: QuotaGauges;
  readonly tokens?: Pick<ExpiringTokens, "list">;
  /** Null if the node writes no backups. */
  readonly backups: { state: BackupState; directory: BackupDirectoryJson | null } | null;
}

/** The service of a state machine, with the facts that no request needs. */
export interface ReportedService extends ServingNode {
  /** Whether it stops because it is no member. */
  readonly isRemoved: boolean;
  readonly isStateLost: boolean;
  /** Absent for a state machine without a quota. */
  readonly memory?: MemoryJson;
  /** The approximate size of a snapshot of its state. */
  readonly stateBytes: number;
  readonly clusterVersion: number;
  /** The version of a program's state machine; absent for any other. */
  readonly machineVersion?: number;
  /** The reason why it cannot save the state of a program's machine; absent if it can. */
  readonly unsavedState?: HostJson["unsavedState"];
  /** Whether a member is a learner whose quota is too small for the state. */
  lacksMemory(member: NodeId): boolean;
  /** Asks every member for its status. Rejects if the node stops or is overloaded. */
  memberStatuses(limit: TimeLimit): Promise<readonly MemberStatus[]>;
}

/** The state of the process around a store. */
export interface NodeGauges extends CredentialGauges {
  readonly connections: number;
  readonly connectionsMax: number;
  readonly pendingRequests: number;
  readonly dataDirectory: string | null;
  readonly snapshotLogBytesMin: number;
  readonly retention: RetentionPolicy;
  /** Whether other machines can reach the port. */
  readonly isReachable: boolean;
}

/** The state of a store. */
export interface StoreGauges {
  readonly keys: number;
  readonly revision: number;
  readonly compactRevision: number;
  readonly memory: MemoryUsage;
  readonly quota: Pick<MemoryJson, "quotaBytes" | "level">;
  readonly socketWatches: number;
}

/** The quota of a node. */
export interface QuotaGauges {
  /** The quota that it reports. */
  readonly bytes: number;
  /** The quota that fits its memory. */
  readonly fittingBytes: number;
  /** Whether it reports more than that, because of the store's size. */
  readonly isRaised: boolean;
}

/** Returns the scheduled backups of the cluster; null if no connected member writes any. */
export function clusterBackups({ service, replica, backups }: ReportSources): BackupsJson | null {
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
