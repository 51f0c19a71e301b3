/**
 * etcd's errors, and the one that each failure of the node becomes.
 *
 * @module
 */

import { type FailureCode, FAILURES } from "@raftkv/core/api";
import type { Caller } from "@raftkv/core/kv";
import { GrpcError, STATUS, type StatusCode } from "../../listener/grpc.ts";
import { failureOf } from "../../operations/error_response.ts";

export { GrpcError, STATUS, type StatusCode };

const etcdError = (code: StatusCode, text: string) => new GrpcError(code, `etcdserver: ${text}`);

/** The errors that etcd's clients know. */
export const ETCD_ERRORS = {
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
  invalidToken: etcdError(STATUS.unauthenticated, "invalid auth token"),
  permissionDenied: etcdError(STATUS.permissionDenied, "permission denied"),
  noLeader: etcdError(STATUS.unavailable, "no leader"),
  leaderChanged: etcdError(STATUS.unavailable, "leader changed"),
  stopped: etcdError(STATUS.unavailable, "server stopped"),
  timedOut: etcdError(STATUS.unavailable, "request timed out"),
  deadlineExceeded: new GrpcError(STATUS.deadlineExceeded, "context deadline exceeded"),
  canceled: new GrpcError(STATUS.canceled, "context canceled"),
} as const;

const BY_FAILURE: Partial<Record<FailureCode, GrpcError>> = {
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
  const { code, message, retryable } = failureOf(thrown);
  if (code === "unauthenticated") {
    return credential === "" ? ETCD_ERRORS.userEmpty : ETCD_ERRORS.invalidToken;
  }
  const status = code === "internal"
    ? STATUS.internal
    : retryable
    ? STATUS.unavailable
    : FAILURES[code].status === 400
    ? STATUS.invalidArgument
    : STATUS.failedPrecondition;
  return BY_FAILURE[code] ?? new GrpcError(status, `raftkv: ${message}`);
}

/** Returns the HTTP status that stands for a status of gRPC, in the gateway and in metrics. */
export function httpStatusOf(code: StatusCode): number {
  return HTTP_STATUSES[code]!;
}

// deno-fmt-ignore
const HTTP_STATUSES = [
  200, 408, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401,
];
