/**
 * The hosts that a node's certificate names.
 *
 * @module
 */

import { isIP } from "node:net";

/** The certificate of every node names these. */
export const LOOPBACK_HOSTS: readonly string[] = ["localhost", "127.0.0.1", "::1"];

/** Parses names, wildcards and addresses, separated by commas. Returns null if one is invalid. */
export function parseCertificateHosts(list: string): readonly string[] | null {
  if (list.length > LIST_CHARACTERS_MAX) return null;
  // A certificate has no place for the zone of an IPv6 address.
  const hosts = list.split(",").map((host) => host.trim().toLowerCase().replace(/^\[(.*)\]$/, "$1"))
    .map((host) => isIP(host) === 6 ? host.split("%")[0]! : host);
  const isValid = (host: string) =>
    isIP(host) !== 0 || /^(?:\*\.)?(?:[\w-]+\.)*(?!\d+$)[\w-]+$/.test(host);
  return hosts.every(isValid) ? hosts : null;
}

const LIST_CHARACTERS_MAX = 4_096;
