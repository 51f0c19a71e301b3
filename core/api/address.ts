/**
 * Hosts and ports in the URLs of nodes, for clients and peers.
 *
 * @module
 */

/**
 * Returns the host, without IPv6 brackets, and the port of an HTTP or WebSocket URL. The port is 80
 * or 443 if the URL has none.
 */
export function hostAndPortOf(
  { hostname, port, protocol }: Readonly<Record<"hostname" | "port" | "protocol", string>>,
): { host: string; port: number } {
  return {
    host: hostname.replace(/[[\]]/g, ""),
    port: Number(port || (protocol === "wss:" || protocol === "https:" ? 443 : 80)),
  };
}

/** Whether only this machine can connect to a URL. */
export function isLoopbackUrl({ hostname }: { readonly hostname: string }): boolean {
  return /^(?:localhost\.?|127(?:\.\d+){3}|\[::(?:ffff:7f\w\w:\w+|1)\])$/.test(hostname);
}
