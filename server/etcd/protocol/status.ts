// etcd's errors, and the one that each failure of the node becomes.

import { type FailureCode, FAILURES } from "@raftkv/core/api";
import { type Caller, commonNameOf } from "@raftkv/core/kv";
import { GrpcError, STATUS, type StatusCode } from "../../listener/grpc.ts";
import { apiErrorOf } from "../../service/calls/error_response.ts";

export { GrpcError, STATUS, type StatusCode };

const etcdError = (code: StatusCode, text: string) => new GrpcError(code, `etcdserver: ${text}`);

const raftkvGrpcError = (code: StatusCode, text: string) => new GrpcError(code, `raftkv: ${text}`);

/**
 * etcd's errors, which its clients recognize by their exact text, and RaftKV's own errors for cases
 * that etcd has none for, such as limits that it does not have.
 */
export const ETCD_ERRORS = {
  keyMissing: etcdError(STATUS.invalidArgument, "key is not provided"),
  keyNotFound: etcdError(STATUS.invalidArgument, "key not found"),
  valueProvided: etcdError(STATUS.invalidArgument, "value is provided"),
  leaseProvided: etcdError(STATUS.invalidArgument, "lease is provided"),
  invalidSort: etcdError(STATUS.invalidArgument, "invalid sort option"),
  ttlTooLarge: etcdError(STATUS.outOfRange, "too large lease TTL"),
  tooManyOperations: etcdError(STATUS.invalidArgument, "too many operations in txn request"),
  duplicateKey: etcdError(STATUS.invalidArgument, "duplicate key given in txn request"),
  requestTooLarge: etcdError(STATUS.invalidArgument, "request is too large"),
  compacted: etcdError(STATUS.outOfRange, "mvcc: required revision has been compacted"),
  futureRevision: etcdError(STATUS.outOfRange, "mvcc: required revision is a future revision"),
  noSpace: etcdError(STATUS.resourceExhausted, "mvcc: database space exceeded"),
  tooManyRequests: etcdError(STATUS.resourceExhausted, "too many requests"),
  leaseNotFound: etcdError(STATUS.notFound, "requested lease not found"),
  leaseExists: etcdError(STATUS.failedPrecondition, "lease already exists"),
  memberNotFound: etcdError(STATUS.notFound, "member not found"),
  badTransferee: etcdError(STATUS.failedPrecondition, "bad leader transferee"),
  userEmpty: etcdError(STATUS.invalidArgument, "user name is empty"),
  authFailed: etcdError(
    STATUS.invalidArgument,
    "authentication failed, invalid user ID or password",
  ),
  authNotEnabled: etcdError(STATUS.failedPrecondition, "authentication is not enabled"),
  /** Older releases of Patroni ask for the members before they log in. */
  memberListClosed: etcdError(
    STATUS.invalidArgument,
    "user name is empty: for a client that lists the members before it logs in, " +
      "start the nodes with --etcd-open-member-list on",
  ),
  invalidToken: etcdError(STATUS.unauthenticated, "invalid auth token"),
  permissionDenied: etcdError(STATUS.permissionDenied, "permission denied"),
  noLeader: etcdError(STATUS.unavailable, "no leader"),
  leaderChanged: etcdError(STATUS.unavailable, "leader changed"),
  stopped: etcdError(STATUS.unavailable, "server stopped"),
  timedOut: etcdError(STATUS.unavailable, "request timed out"),
  deadlineExceeded: new GrpcError(STATUS.deadlineExceeded, "context deadline exceeded"),
  canceled: new GrpcError(STATUS.canceled, "context canceled"),
  /**
   * Like `leaseNotFound`, but with the status Unknown, as etcd's services Lock and Election report it.
   */
  contenderLeaseNotFound: etcdError(STATUS.unknown, "requested lease not found"),
  sessionExpired: new GrpcError(STATUS.unknown, "mutex: session is expired"),
  notElected: new GrpcError(STATUS.unknown, "election: not leader"),
  nobodyElected: new GrpcError(STATUS.unknown, "election: no leader"),
  leaderMissing: new GrpcError(STATUS.unknown, '"leader" field must be provided'),
  invalidCompare: raftkvGrpcError(
    STATUS.invalidArgument,
    "The target or result of a compare is unknown.",
  ),
  bodyTooLarge: raftkvGrpcError(
    STATUS.resourceExhausted,
    "The body is larger than 3,145,728 bytes, which is the most that the gateway takes.",
  ),
  keyTooLong: raftkvGrpcError(STATUS.invalidArgument, "The key is longer than 16,384 bytes."),
  rangeTooLarge: raftkvGrpcError(
    STATUS.invalidArgument,
    "A write may delete 100,000 keys or 8 MiB of keys, read 131,072 keys and return 4 MB. " +
      "Split the range, or use `raftkv del --prefix`.",
  ),
  leaseFull: raftkvGrpcError(
    STATUS.failedPrecondition,
    "At most 100,000 keys, or 8 MiB of keys, can be attached to a lease.",
  ),
  manualAlarm: raftkvGrpcError(
    STATUS.unimplemented,
    "Alarms cannot be raised manually, since they follow the quota: " +
      "see `raftkv health`, and `raftkv serve --quota-bytes`.",
  ),
} as const;

const GRPC_ERRORS_BY_FAILURE_CODE: Partial<Record<FailureCode, GrpcError>> = {
  key_not_found: ETCD_ERRORS.keyNotFound,
  range_too_large: ETCD_ERRORS.rangeTooLarge,
  lease_full: ETCD_ERRORS.leaseFull,
  too_many_operations: ETCD_ERRORS.tooManyOperations,
  duplicate_key: ETCD_ERRORS.duplicateKey,
  body_too_large: ETCD_ERRORS.requestTooLarge,
  value_too_large: ETCD_ERRORS.requestTooLarge,
  compacted: ETCD_ERRORS.compacted,
  future_revision: ETCD_ERRORS.futureRevision,
  quota_exceeded: ETCD_ERRORS.noSpace,
  storage_full: ETCD_ERRORS.noSpace,
  overloaded: ETCD_ERRORS.tooManyRequests,
  lease_not_found: ETCD_ERRORS.leaseNotFound,
  lease_exists: ETCD_ERRORS.leaseExists,
  member_not_found: ETCD_ERRORS.memberNotFound,
  not_a_voter: ETCD_ERRORS.badTransferee,
  permission_denied: ETCD_ERRORS.permissionDenied,
  no_leader: ETCD_ERRORS.noLeader,
  leadership_lost: ETCD_ERRORS.leaderChanged,
  stopping: ETCD_ERRORS.stopped,
  timeout: ETCD_ERRORS.timedOut,
};

/** Returns the error that a caller gets. A failure that etcd does not have keeps its own text. */
export function grpcErrorOf(thrown: unknown, { credential }: Caller): GrpcError {
  if (thrown instanceof GrpcError) return thrown;
  const { code, message, retryable } = apiErrorOf(thrown);
  if (code === "unauthenticated") {
    if (credential === "") return ETCD_ERRORS.userEmpty;
    return ETCD_ERRORS[commonNameOf(credential) === null ? "invalidToken" : "permissionDenied"];
  }
  const status = code === "internal"
    ? STATUS.internal
    : retryable
    ? STATUS.unavailable
    : FAILURES[code].status === 400
    ? STATUS.invalidArgument
    : STATUS.failedPrecondition;
  return GRPC_ERRORS_BY_FAILURE_CODE[code] ?? raftkvGrpcError(status, message);
}

/** Returns the HTTP status that stands for a status of gRPC, in the gateway and in metrics. */
export function httpStatusOf(code: StatusCode): number {
  return HTTP_STATUSES[code]!;
}

// deno-fmt-ignore
const HTTP_STATUSES = [
  200, 408, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401,
];
