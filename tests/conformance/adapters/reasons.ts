// The reasons why a guarantee does not apply to a transport.

export const REASONS = {
  separateConnections: "fetch sends concurrent requests on separate connections",
  noRequestIds: "etcd's API has no idempotency keys, so a repeated write is applied again",
  noTraceOnSocket: "a WebSocket message carries no trace context",
  notRemote: "an in-process call belongs to the trace of the app",
} as const;
