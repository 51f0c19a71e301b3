/**
 * The statuses with which a call of etcd's API ends.
 *
 * @module
 */

/** The status codes of gRPC. */
export const STATUS = {
  ok: 0,
  canceled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const;

/** One of {@linkcode STATUS}. */
export type StatusCode = typeof STATUS[keyof typeof STATUS];

/** The end of a call that has failed. Clients recognize etcd's errors by their exact message. */
export class GrpcError extends Error {
  override readonly name = "GrpcError";
  readonly code: StatusCode;

  constructor(code: StatusCode, message: string) {
    super(message);
    this.code = code;
  }
}
