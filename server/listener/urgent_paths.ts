// The paths that the listener treats specially, before any handler has seen the request. Renewals and
// probes must not wait behind other requests: a late renewal ends a lease, and a late probe makes the
// supervisor restart the node.

/**
 * Whether a path is a health probe that needs neither TLS nor a certificate. Supervisors request
 * it, and it reveals nothing.
 */
export function isPublicProbePath(path: string): boolean {
  return /^\/(?:livez|readyz)(?:\/[a-z_]+)?$/.test(path);
}

/** Whether a path is that of any health probe, including `/health`. */
export function isHealthPath(path: string): boolean {
  return path === "/health" || isPublicProbePath(path);
}

/**
 * Whether a path is served even when the port is at its connection limit. Health probes, a joining
 * node, `raftkv status` and `raftkv top` use these paths.
 */
export function mayUseConnectionReserve(path: string): boolean {
  return isPublicProbePath(path) ||
    /^\/(?:health|metrics|cluster\/(?:members|status)|v1\/node\/clients)$/.test(path);
}

/** Whether a path is that of a probe or of the renewal of a lease. It may include a query string. */
export function isUrgentPath(path: string): boolean {
  return HEALTH_PROBE_PATH_PATTERN.test(path) || LEASE_RENEWAL_PATH_PATTERN.test(path);
}

/**
 * Whether a path that is not urgent concerns a lease, as a grant or a revocation does. No renewal
 * may overtake such a request.
 */
export function isLeasePath(path: string): boolean {
  return /^\/(?:v1\/leases|v3[a-z]*(?:\/kv)?\/lease\/|etcdserverpb\.Lease\/)/.test(path);
}

const HEALTH_PROBE_PATH_PATTERN = /^\/(?:livez|readyz|health|grpc\.health\.)/;
const LEASE_RENEWAL_PATH_PATTERN =
  /^\/(?:v1\/leases\/\d+\/keepalive|v3[a-z]*\/lease\/keepalive|etcdserverpb\.Lease\/LeaseKeepAlive)/;
