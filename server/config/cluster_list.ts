// Parsers for ids and URLs of members in settings.

import { hostAndPortOf } from "@raftkv/core/api/address";
import type { Member, NodeId } from "@raftkv/core/raft";
import { isWildcardAddress } from "./listen_address.ts";

/** Parses a node's id: 1 to 64 of `A-Z a-z 0-9 . _ -`. Returns null if it is invalid. */
export function parseNodeId(text: string): NodeId | null {
  return /^[\w.-]{1,64}$/.test(text) ? text as NodeId : null;
}

/**
 * Parses a node's base URL: `http` or `https` with host and port only. Returns null if it is invalid or
 * no node could connect to it.
 */
export function parseNodeUrl(text: string): string | null {
  const url = parseBaseUrl(text);
  return url !== null && isDialable(url) ? url : null;
}

/** Whether others can connect to a URL. Port 0 and addresses such as 0.0.0.0 are for listening only. */
export function isDialable(url: string): boolean {
  const { hostname, port } = new URL(url);
  return port !== "0" && !isWildcardAddress(hostname.replace(/^\[(.*)\]$/, "$1"));
}

/**
 * Parses a URL as {@linkcode parseNodeUrl} does, but also accepts port 0 and addresses such as
 * 0.0.0.0, which only a node without peers may have.
 */
export function parseBaseUrl(text: string): string | null {
  const url = URL.parse(text);
  if (url === null || (url.protocol !== "http:" && url.protocol !== "https:")) return null;
  // The other parts of a URL would be ignored silently.
  return url.href === `${url.origin}/` && !/[?#]$/.test(text) ? url.origin : null;
}

/** Whether two URLs have one host and port, as those of a member before and after it gets TLS. */
export function haveSameAddress(one: string, other: string): boolean {
  const [a, b] = [hostAndPortOf(new URL(one)), hostAndPortOf(new URL(other))];
  return a.host === b.host && a.port === b.port;
}

/** Parses URLs of nodes, separated by commas. Returns null if one is invalid. */
export function parseUrlList(text: string): readonly string[] | null {
  const urls = text.split(",").map((url) => parseNodeUrl(url.trim()));
  return urls.every((url) => url !== null) ? [...new Set(urls)] : null;
}

/** Parses `n1=http://host:port,n2=…`. Returns null if it is invalid or has an id or URL twice. */
export function parseClusterList(text: string): readonly Member[] | null {
  const members: Member[] = [];
  for (const pair of text.split(",")) {
    const equals = pair.indexOf("=");
    const id = parseNodeId(pair.slice(0, Math.max(0, equals)).trim());
    const url = parseNodeUrl(pair.slice(equals + 1).trim());
    if (id === null || url === null) return null;
    if (members.some((member) => member.id === id || member.url === url)) return null;
    members.push({ id, url });
  }
  return members;
}
