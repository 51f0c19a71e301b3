// The paths that the listener treats specially, before any handler has seen the request. Renewals and
// probes must not wait behind other requests: a late renewal ends a lease, and a late probe makes the
// supervisor restart the node.

/** Whether a path needs neither TLS nor a certificate: supervisors ask it, and it reveals nothing. */
export function isOpenProbe(path: string): boolean {
  return /^\/(?:livez|readyz)(?:\/[a-z_]+)?$/.test(path);
}

/** Whether a full port serves a path: probes, a joining node, `status` and `top` ask these. */
export function mayUseReserve(path: string): boolean {
  return isOpenProbe(path) ||
    /^\/(?:health|metrics|cluster\/(?:members|status)|v1\/node\/clients)$/.test(path);
}

/** Whether a path is that of a probe or of the renewal of a lease. It may include a query string. */
export function isUrgent(path: string): boolean {
  return PROBE.test(path) || RENEWAL.test(path);
}

/** Whether a path that is not urgent concerns a lease. No renewal may overtake such a request. */
export function isOfLease(path: string): boolean {
  return /^\/(?:v1\/leases|v3[a-z]*(?:\/kv)?\/lease\/|etcdserverpb\.Lease\/)/.test(path);
}

const PROBE = /^\/(?:livez|readyz|health|grpc\.health\.)/;
const RENEWAL =
  /^\/(?:v1\/leases\/\d+\/keepalive|v3[a-z]*\/lease\/keepalive|etcdserverpb\.Lease\/LeaseKeepAlive)/;
