// The methods of etcd's API: their messages, and their paths in gRPC and in the gateway.
//
// To add a method:
//
// 1. Add a row to `METHODS`, and remove its hint from `UNIMPLEMENTED_HINTS`.
// 2. Run `deno task check types`. The compiler asks for its messages in `schema.ts`, with the field
//    numbers of etcd's `.proto`. It also asks for the method in the file of its service, and for
//    its most expensive request in bench/isolation/etcd_cases.ts.
// 3. List it in docs/guides/etcd.md, and test it in tests/server/etcd/.

import type { MessageName } from "./schema.ts";

/** A method that the node serves. */
export interface Method {
  /**
   * How the method is called. A `waiting` method is unary, but may block indefinitely, as `Lock` does.
   */
  readonly kind: "unary" | "waiting" | "serverStream" | "bidirectional";
  readonly request: MessageName;
  readonly response: MessageName;
  readonly grpcPath: string;
  /** The method's paths in the JSON gateway, after a prefix such as `/v3`. */
  readonly gatewayPaths: readonly string[];
}

/**
 * The etcd release that the node reports as its version. Clients choose features by it, and parse
 * only numbers.
 */
export const ETCD_VERSION = "3.5.33";

const KV_SERVICE_PATH = "/etcdserverpb.KV";
const WATCH_SERVICE_PATH = "/etcdserverpb.Watch";
const LEASE_SERVICE_PATH = "/etcdserverpb.Lease";
const CLUSTER_SERVICE_PATH = "/etcdserverpb.Cluster";
const MAINTENANCE_SERVICE_PATH = "/etcdserverpb.Maintenance";
const AUTH_SERVICE_PATH = "/etcdserverpb.Auth";
const LOCK_SERVICE_PATH = "/v3lockpb.Lock";
const ELECTION_SERVICE_PATH = "/v3electionpb.Election";
const HEALTH_SERVICE_PATH = "/grpc.health.v1.Health";

/** The methods, by their names in `EtcdService`. */
export const METHODS = {
  range: {
    kind: "unary",
    request: "RangeRequest",
    response: "RangeResponse",
    grpcPath: `${KV_SERVICE_PATH}/Range`,
    gatewayPaths: ["/kv/range"],
  },
  put: {
    kind: "unary",
    request: "PutRequest",
    response: "PutResponse",
    grpcPath: `${KV_SERVICE_PATH}/Put`,
    gatewayPaths: ["/kv/put"],
  },
  deleteRange: {
    kind: "unary",
    request: "DeleteRangeRequest",
    response: "DeleteRangeResponse",
    grpcPath: `${KV_SERVICE_PATH}/DeleteRange`,
    gatewayPaths: ["/kv/deleterange"],
  },
  txn: {
    kind: "unary",
    request: "TxnRequest",
    response: "TxnResponse",
    grpcPath: `${KV_SERVICE_PATH}/Txn`,
    gatewayPaths: ["/kv/txn"],
  },
  compact: {
    kind: "unary",
    request: "CompactionRequest",
    response: "EmptyResponse",
    grpcPath: `${KV_SERVICE_PATH}/Compact`,
    gatewayPaths: ["/kv/compaction"],
  },
  watch: {
    kind: "bidirectional",
    request: "WatchRequest",
    response: "WatchResponse",
    grpcPath: `${WATCH_SERVICE_PATH}/Watch`,
    gatewayPaths: ["/watch"],
  },
  leaseGrant: {
    kind: "unary",
    request: "LeaseGrantRequest",
    response: "LeaseGrantResponse",
    grpcPath: `${LEASE_SERVICE_PATH}/LeaseGrant`,
    gatewayPaths: ["/lease/grant"],
  },
  leaseRevoke: {
    kind: "unary",
    request: "LeaseRevokeRequest",
    response: "EmptyResponse",
    grpcPath: `${LEASE_SERVICE_PATH}/LeaseRevoke`,
    gatewayPaths: ["/lease/revoke", "/kv/lease/revoke"],
  },
  leaseKeepAlive: {
    kind: "bidirectional",
    request: "LeaseKeepAliveRequest",
    response: "LeaseKeepAliveResponse",
    grpcPath: `${LEASE_SERVICE_PATH}/LeaseKeepAlive`,
    gatewayPaths: ["/lease/keepalive"],
  },
  leaseTimeToLive: {
    kind: "unary",
    request: "LeaseTimeToLiveRequest",
    response: "LeaseTimeToLiveResponse",
    grpcPath: `${LEASE_SERVICE_PATH}/LeaseTimeToLive`,
    gatewayPaths: ["/lease/timetolive", "/kv/lease/timetolive"],
  },
  leaseLeases: {
    kind: "unary",
    request: "EmptyRequest",
    response: "LeaseLeasesResponse",
    grpcPath: `${LEASE_SERVICE_PATH}/LeaseLeases`,
    gatewayPaths: ["/lease/leases", "/kv/lease/leases"],
  },
  lock: {
    kind: "waiting",
    request: "LockRequest",
    response: "LockResponse",
    grpcPath: `${LOCK_SERVICE_PATH}/Lock`,
    gatewayPaths: ["/lock/lock"],
  },
  unlock: {
    kind: "unary",
    request: "UnlockRequest",
    response: "EmptyResponse",
    grpcPath: `${LOCK_SERVICE_PATH}/Unlock`,
    gatewayPaths: ["/lock/unlock"],
  },
  campaign: {
    kind: "waiting",
    request: "CampaignRequest",
    response: "CampaignResponse",
    grpcPath: `${ELECTION_SERVICE_PATH}/Campaign`,
    gatewayPaths: ["/election/campaign"],
  },
  proclaim: {
    kind: "unary",
    request: "ProclaimRequest",
    response: "EmptyResponse",
    grpcPath: `${ELECTION_SERVICE_PATH}/Proclaim`,
    gatewayPaths: ["/election/proclaim"],
  },
  leader: {
    kind: "unary",
    request: "LeaderRequest",
    response: "LeaderResponse",
    grpcPath: `${ELECTION_SERVICE_PATH}/Leader`,
    gatewayPaths: ["/election/leader"],
  },
  observe: {
    kind: "serverStream",
    request: "LeaderRequest",
    response: "LeaderResponse",
    grpcPath: `${ELECTION_SERVICE_PATH}/Observe`,
    gatewayPaths: ["/election/observe"],
  },
  resign: {
    kind: "unary",
    request: "ResignRequest",
    response: "EmptyResponse",
    grpcPath: `${ELECTION_SERVICE_PATH}/Resign`,
    gatewayPaths: ["/election/resign"],
  },
  memberList: {
    kind: "unary",
    request: "MemberListRequest",
    response: "MemberListResponse",
    grpcPath: `${CLUSTER_SERVICE_PATH}/MemberList`,
    gatewayPaths: ["/cluster/member/list"],
  },
  status: {
    kind: "unary",
    request: "EmptyRequest",
    response: "StatusResponse",
    grpcPath: `${MAINTENANCE_SERVICE_PATH}/Status`,
    gatewayPaths: ["/maintenance/status"],
  },
  alarm: {
    kind: "unary",
    request: "AlarmRequest",
    response: "AlarmResponse",
    grpcPath: `${MAINTENANCE_SERVICE_PATH}/Alarm`,
    gatewayPaths: ["/maintenance/alarm"],
  },
  snapshot: {
    kind: "serverStream",
    request: "EmptyRequest",
    response: "SnapshotResponse",
    grpcPath: `${MAINTENANCE_SERVICE_PATH}/Snapshot`,
    gatewayPaths: ["/maintenance/snapshot"],
  },
  defragment: {
    kind: "unary",
    request: "EmptyRequest",
    response: "EmptyResponse",
    grpcPath: `${MAINTENANCE_SERVICE_PATH}/Defragment`,
    gatewayPaths: ["/maintenance/defragment"],
  },
  moveLeader: {
    kind: "unary",
    request: "MoveLeaderRequest",
    response: "EmptyResponse",
    grpcPath: `${MAINTENANCE_SERVICE_PATH}/MoveLeader`,
    gatewayPaths: ["/maintenance/transfer-leadership"],
  },
  authenticate: {
    kind: "unary",
    request: "AuthenticateRequest",
    response: "AuthenticateResponse",
    grpcPath: `${AUTH_SERVICE_PATH}/Authenticate`,
    gatewayPaths: ["/auth/authenticate"],
  },
  authStatus: {
    kind: "unary",
    request: "EmptyRequest",
    response: "AuthStatusResponse",
    grpcPath: `${AUTH_SERVICE_PATH}/AuthStatus`,
    gatewayPaths: ["/auth/status"],
  },
  roleList: {
    kind: "unary",
    request: "EmptyRequest",
    response: "AuthRoleListResponse",
    grpcPath: `${AUTH_SERVICE_PATH}/RoleList`,
    gatewayPaths: ["/auth/role/list"],
  },
  healthCheck: {
    kind: "unary",
    request: "HealthCheckRequest",
    response: "HealthCheckResponse",
    grpcPath: `${HEALTH_SERVICE_PATH}/Check`,
    gatewayPaths: [],
  },
} as const satisfies Record<string, Method>;

/** The name of a method. */
export type MethodName = keyof typeof METHODS;

/**
 * Returns the error message for a path that the node does not implement. It names the `raftkv`
 * command to use instead, if there is one.
 */
export function unimplementedMessage(path: string): string {
  const instead = UNIMPLEMENTED_HINTS.find(([pattern]) => pattern.test(path))?.[1];
  return `raftkv: ${path} is not implemented${instead === undefined ? "" : `: ${instead}`}`;
}

/**
 * What to use instead of the etcd methods that are not implemented. Each pattern matches both the
 * gRPC path and the gateway path.
 */
const UNIMPLEMENTED_HINTS: readonly (readonly [RegExp, string])[] = [
  [/member\/?add$/i, "use raftkv member add"],
  [/member\/?remove$/i, "use raftkv member remove"],
  [/member\/?promote$/i, "use raftkv member promote"],
  [/member\/?update$/i, "use raftkv member move"],
  [/\/hash(?:kv)?$/i, "the nodes compare their states by themselves; use raftkv status"],
  [/\/downgrade$/i, "use raftkv serve --cluster-version-max before an upgrade"],
  [/auth\/?enable$/i, "use raftkv auth enable"],
  [/auth\/?disable$/i, "use raftkv auth disable"],
  [/auth\/user/i, "use raftkv token; a user is a token's name, and its password the token"],
  [/auth\/role(?!\/?list$)/i, "use raftkv role"],
];
