// Addresses that a node listens on.

import { isLoopbackUrl } from "@raftkv/core/api/address";

/** A host and a port. */
export interface ListenAddress {
  /** A name or address; an IPv6 address without brackets. */
  readonly host: string;
  /** 0 for any free port. */
  readonly port: number;
}

/** Parses `HOST:PORT`, `[IPv6]:PORT` or `PORT`. Returns null if it is invalid. */
export function parseListenAddress(text: string, hostDefault: string): ListenAddress | null {
  const [, ipv6, name, digits] = /^(?:\[([\da-f:.]+)\]:|([\w.-]+):)?(\d{1,5})$/i.exec(text) ?? [];
  const port = Number(digits);
  if (!(port <= 65_535)) return null;
  return { host: ipv6 ?? name ?? hostDefault, port };
}

/** Returns the base URL of an address. */
export function urlOfAddress({ host, port }: ListenAddress): string {
  return `http://${host.includes(":") ? `[${host}]` : host}:${port}`;
}

/** Whether a host means every address of this machine, so that others cannot connect to it. */
export function isWildcardAddress(host: string): boolean {
  return /^(?:0\.0\.0\.0|\[::(?:ffff:0:0)?\])$/.test(normalizeHost(host));
}

/** Whether only this machine can connect to a host. */
export function isLoopback(host: string): boolean {
  return isLoopbackUrl({ hostname: normalizeHost(host) });
}

/** Normalizes a host as a URL does: lower case, `127.1` as `127.0.0.1`, and IPv6 in brackets. */
function normalizeHost(host: string): string {
  const bare = host.replace(/^\[(.*)\]$/, "$1");
  return URL.parse(`http://${bare.includes(":") ? `[${bare}]` : bare}`)?.hostname ?? host;
}
