/**
 * The address behind a node's URL, for clients and peers. Any release may change these names.
 *
 * @module
 */

/** Returns the host of an HTTP or WebSocket URL without brackets, and its port. */
export function addressOf(
  { hostname, port, protocol }: Readonly<Record<"hostname" | "port" | "protocol", string>>,
): { host: string; port: number } {
  return {
    host: hostname.replace(/[[\]]/g, ""),
    port: Number(port || (protocol === "wss:" || protocol === "https:" ? 443 : 80)),
  };
}
