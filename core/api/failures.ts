// The table of all error codes of the API. The server, the client, the manual and the tests use it.

/**
 * Whether a failed write took effect. `not_applied` means that it certainly did not. `unknown` means
 * that it may have been applied, or may still be applied later.
 */
export type Outcome = "not_applied" | "unknown";

/** The properties of one error code in {@linkcode FAILURES}. */
export interface FailureRow {
  /** The HTTP status of the response. */
  readonly status:
    | 400
    | 401
    | 403
    | 404
    | 405
    | 408
    | 409
    | 410
    | 412
    | 413
    | 415
    | 422
    | 429
    | 431
    | 500
    | 503
    | 507;
  /** Whether the same request, sent again later, may succeed. */
  readonly retryable: boolean;
  /** If the failed request was a write: whether it may have taken effect anyway. */
  readonly outcome: Outcome;
  /** What the error means, in one sentence. It is also the default error message. */
  readonly meaning: string;
}

/** An error code of the API. Unlike messages, codes are stable, so programs can match on them. */
export type FailureCode =
  | "invalid_json"
  | "invalid_body"
  | "invalid_key"
  | "invalid_argument"
  | "invalid_cursor"
  | "invalid_session"
  | "too_many_operations"
  | "duplicate_key"
  | "range_too_large"
  | "future_revision"
  | "tls_required"
  | "unauthenticated"
  | "permission_denied"
  | "role_not_found"
  | "token_not_found"
  | "token_exists"
  | "auth_full"
  | "members_outdated"
  | "forbidden_origin"
  | "key_not_found"
  | "lease_not_found"
  | "member_not_found"
  | "route_not_found"
  | "method_not_allowed"
  | "session_expired"
  | "idempotency_key_reused"
  | "response_dropped"
  | "earlier_write_missing"
  | "lease_exists"
  | "lease_full"
  | "not_an_integer"
  | "out_of_range"
  | "compacted"
  | "precondition_failed"
  | "nothing_to_change"
  | "change_in_progress"
  | "configuration_changed"
  | "already_member"
  | "not_a_learner"
  | "not_caught_up"
  | "not_a_voter"
  | "no_voter_left"
  | "voters_unreachable"
  | "no_heir"
  | "not_taken_over"
  | "body_too_large"
  | "value_too_large"
  | "unsupported_encoding"
  | "headers_too_large"
  | "request_timeout"
  | "overloaded"
  | "no_leader"
  | "leadership_lost"
  | "timeout"
  | "stopping"
  | "too_stale"
  | "revision_not_reached"
  | "storage_full"
  | "quota_exceeded"
  | "internal";

/** Every error code, with its HTTP status, whether a retry may help, its write outcome and meaning. */
export const FAILURES: Readonly<Record<FailureCode, FailureRow>> = {
  invalid_json: nonRetryableRow(400, "The body is not valid JSON."),
  invalid_body: nonRetryableRow(
    400,
    "The body is JSON, but not in the form that this route takes.",
  ),
  invalid_key: nonRetryableRow(
    400,
    "The key is empty, longer than 2,048 bytes, or not percent-encoded UTF-8.",
  ),
  invalid_argument: nonRetryableRow(
    400,
    "A query parameter or header is unknown, malformed or out of range.",
  ),
  invalid_cursor: nonRetryableRow(
    400,
    "The cursor is not one that this API returned for this prefix.",
  ),
  invalid_session: nonRetryableRow(400, "The Idempotency-Key is not of the form session/sequence."),
  too_many_operations: nonRetryableRow(
    400,
    "The transaction has more than 128 operations or comparisons, more than 4,096 fields besides values, or nests deeper than 8 levels.",
  ),
  duplicate_key: nonRetryableRow(400, "The transaction could write the same key twice."),
  range_too_large: nonRetryableRow(
    400,
    "The transaction would delete or compare more than 4,096 keys by ranges, delete more than 524,288 bytes of keys by ranges, compare more than 4,194,304 bytes of values, or return more than 2,048 keys or 2,097,152 bytes.",
  ),
  future_revision: nonRetryableRow(400, "The store has not reached this revision yet."),
  tls_required: nonRetryableRow(
    400,
    "This node requires TLS: use https, and replace any token that was sent in clear text.",
  ),
  unauthenticated: nonRetryableRow(
    401,
    "The request has no valid token, or lacks a client certificate.",
  ),
  permission_denied: nonRetryableRow(403, "No role of the token allows this request."),
  role_not_found: nonRetryableRow(404, "There is no such role."),
  token_not_found: nonRetryableRow(404, "There is no such token."),
  token_exists: nonRetryableRow(409, "A token with this name or common name already exists."),
  auth_full: nonRetryableRow(409, "The cluster would exceed 1,000 roles or 10,000 tokens."),
  members_outdated: retryableRow(
    409,
    "The request needs a version that takes effect only once all members are upgraded and connected.",
  ),
  forbidden_origin: nonRetryableRow(
    403,
    "This node accepts no changes from web pages of this origin.",
  ),
  key_not_found: nonRetryableRow(404, "There is no such key."),
  lease_not_found: nonRetryableRow(
    404,
    "There is no such lease; it may have expired or been revoked.",
  ),
  member_not_found: nonRetryableRow(404, "There is no such member."),
  route_not_found: nonRetryableRow(404, "There is no route at this path."),
  method_not_allowed: nonRetryableRow(405, "The path does not support this method."),
  session_expired: {
    status: 409,
    retryable: false,
    outcome: "unknown",
    meaning:
      "The session is unknown or has expired, or the sequence number is older than the responses kept for it.",
  },
  idempotency_key_reused: nonRetryableRow(
    422,
    "The Idempotency-Key was already used for a different request.",
  ),
  response_dropped: {
    status: 409,
    retryable: false,
    outcome: "unknown",
    meaning:
      "A write with this Idempotency-Key was executed, but the store no longer has its response.",
  },
  earlier_write_missing: retryableRow(
    409,
    "An earlier write that the Idempotency-Key names has not reached this node in time.",
  ),
  lease_exists: nonRetryableRow(409, "A lease with this id already exists."),
  lease_full: nonRetryableRow(409, "The lease would exceed 4,096 keys or 524,288 bytes of keys."),
  not_an_integer: nonRetryableRow(409, "The value to increment is not a 64-bit integer in JSON."),
  out_of_range: nonRetryableRow(
    409,
    "The result of the increment would exceed its bounds or 64 bits.",
  ),
  compacted: nonRetryableRow(
    410,
    "The revision was compacted; `compactRevision` is the first one left.",
  ),
  precondition_failed: nonRetryableRow(412, "The key does not match If-Match or If-None-Match."),
  nothing_to_change: nonRetryableRow(400, "The membership already matches the request."),
  change_in_progress: retryableRow(
    409,
    "Another change is in progress, or the leader was just elected.",
  ),
  configuration_changed: nonRetryableRow(409, "The membership has changed since `expectedIndex`."),
  already_member: nonRetryableRow(409, "A member already has this URL."),
  not_a_learner: nonRetryableRow(409, "Only a learner can be promoted."),
  not_caught_up: retryableRow(
    409,
    "The learner is too far behind the leader's log to vote, or its quota is too small.",
  ),
  not_a_voter: nonRetryableRow(409, "Only a voter can become leader."),
  no_voter_left: nonRetryableRow(409, "The change would leave no voter."),
  voters_unreachable: retryableRow(409, "Too few of the new voters respond to the leader."),
  no_heir: retryableRow(503, "No other voter has responded to the leader recently."),
  not_taken_over: retryableRow(503, "The member did not become leader in time; the old one stays."),
  body_too_large: nonRetryableRow(413, "The body is larger than 1,572,864 bytes."),
  value_too_large: nonRetryableRow(413, "The value is larger than 1,048,576 bytes."),
  unsupported_encoding: nonRetryableRow(415, "The body is compressed; send it uncompressed."),
  headers_too_large: nonRetryableRow(
    431,
    "Request line and headers exceed the node's `--header-bytes-max` " +
      "(`RAFTKV_HEADER_BYTES_MAX`, or the option `headerBytesMax`).",
  ),
  request_timeout: retryableRow(408, "The complete request was not received in time."),
  overloaded: retryableRow(429, "Too many writes are waiting; this one was not proposed."),
  no_leader: retryableRow(503, "No leader was found before the request's timeout."),
  leadership_lost: retryableRow(
    503,
    "The node lost its leader and cannot tell from its log whether the write took effect.",
    "unknown",
  ),
  timeout: retryableRow(503, "The request was not finished before its timeout.", "unknown"),
  stopping: retryableRow(503, "The node is shutting down; use another node."),
  too_stale: retryableRow(
    503,
    "The node could not confirm before the request's timeout that its state is as fresh as maxStaleness requires.",
  ),
  revision_not_reached: retryableRow(503, "The node did not reach minRevision within the timeout."),
  storage_full: retryableRow(
    507,
    "The leader's disk is full; it accepts only writes that free space.",
  ),
  quota_exceeded: nonRetryableRow(
    507,
    "The store has reached its memory quota; delete keys, revoke leases or raise `--quota-bytes` " +
      "(`RAFTKV_QUOTA_BYTES`, or the option `quotaBytes`).",
  ),
  internal: {
    status: 500,
    retryable: false,
    outcome: "unknown",
    meaning: "The node had an unexpected error.",
  },
};

// The annotations on these two functions let a bundler drop `FAILURES` if a bundle does not use it.
// @__NO_SIDE_EFFECTS__
function nonRetryableRow(status: FailureRow["status"], meaning: string): FailureRow {
  return { status, retryable: false, outcome: "not_applied", meaning };
}

// @__NO_SIDE_EFFECTS__
function retryableRow(
  status: FailureRow["status"],
  meaning: string,
  outcome: Outcome = "not_applied",
): FailureRow {
  return { status, retryable: true, outcome, meaning };
}

/** The JSON body of an error response. */
export interface FailureBody {
  /** Why the request failed, and whether to retry it. */
  readonly error: {
    /** The error code, which is stable so that programs can match on it. */
    readonly code: FailureCode;
    /** A human-readable explanation, whose wording may change. */
    readonly message: string;
    /** Whether the same request, sent again later, may succeed. */
    readonly retryable: boolean;
    /** If the failed request was a write: whether it may have taken effect anyway. */
    readonly outcome: Outcome;
    /** Only for `compacted`: the oldest readable revision. A watch can start only after it. */
    readonly compactRevision?: number;
  };
}

/** The error of a failed request, with one of the codes in {@linkcode FAILURES}. */
export class ApiError extends Error {
  /** The name of this class. */
  override readonly name = "ApiError";
  /** The error code, which is stable so that programs can match on it. */
  readonly code: FailureCode;
  /** Whether the same request, sent again later, may succeed. */
  readonly retryable: boolean;
  /** If the failed request was a write: whether it may have taken effect anyway. */
  readonly outcome: Outcome;

  /**
   * Creates the error, and takes `retryable` from the code's row in {@linkcode FAILURES}.
   *
   * @param code The error code.
   * @param message A human-readable explanation; by default the `meaning` in that row.
   * @param outcome Overrides the row's `outcome`, if the caller knows more about the write.
   */
  constructor(code: FailureCode, message?: string, outcome?: Outcome) {
    super(message ?? FAILURES[code].meaning);
    this.code = code;
    this.retryable = FAILURES[code].retryable;
    this.outcome = outcome ?? FAILURES[code].outcome;
  }
}

/** The error of a request, such as a read or a watch, for a revision that has been compacted. */
export class CompactedFailure extends ApiError {
  /** The oldest revision that can still be read. A watch can start only after it. */
  readonly compactRevision: number;

  /** Creates an error with the code `compacted`. The default message names `compactRevision`. */
  constructor(compactRevision: number, message?: string) {
    super("compacted", message ?? `Revisions before ${compactRevision} were compacted.`);
    this.compactRevision = compactRevision;
  }
}
