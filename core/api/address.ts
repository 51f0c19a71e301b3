/**
 * Extracts the host and port from a node's URL, for clients and peers.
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
