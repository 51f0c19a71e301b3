// The limits and the failures of calls over gRPC.

/** The timeout of each gRPC call, and a signal that stops further calls. */
export interface CallTimeoutAndSignal {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

const STATUS = {
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  internal: 13,
  unavailable: 14,
};

/** Whether a call has failed with a status of gRPC. */
export function hasGrpcStatus(error: unknown, status: keyof typeof STATUS): boolean {
  return !(error instanceof DOMException) && (error as { code?: unknown }).code === STATUS[status];
}
