// Keeps a node from getting a derived CA unasked, as in an upgrade. It would lock out the clients and
// peers that use plain text or another CA, while its probes stay green.

import type { Member } from "@raftkv/core/raft";
import { hasRunWithoutDerivedCa } from "@raftkv/storage";
import { ConfigError } from "../config/config_sources.ts";
import { isLoopback } from "../config/listen_address.ts";
import { derivedTlsOf, PLAIN_TEXT_REMEDIES } from "../config/tls_settings.ts";
import { PORTLESS_NODE_URL, type StartContext } from "./start_mode.ts";

/**
 * Checks a node that derives its certificates without `--tls-mode`.
 *
 * @param members The members in its log; null before that is read, when any earlier run counts.
 * @param url Its URL in the log, if it keeps that.
 * @throws {ConfigError} if others may know it without that CA
 */
export async function checkMayDeriveCa(
  { config, host: { disk: { vfs } } }: StartContext,
  { members, url }: { readonly members: readonly Member[] | null; readonly url: string | null },
): Promise<void> {
  const { dataDirectory: directory, join } = config;
  if (derivedTlsOf(config)?.isExplicit !== false || directory === null) return;
  const wasLocal = members?.length === 1 && isPlainLocalUrl(members[0]!.url);
  if (!wasLocal && await hasRunWithoutDerivedCa(directory, { vfs })) {
    throw new ConfigError(
      "--tls-mode",
      "Not set: This node has served without certificates from its secret, and they would lock out " +
        "its clients. To keep certificate files, set --tls-cert, --tls-key and --tls-ca as before. " +
        PLAIN_TEXT_REMEDIES,
    );
  }
  if (url?.startsWith("http:") && config.url === null && join.length === 0) {
    throw new ConfigError(
      "--tls-mode",
      `Not set: The node requires TLS, but its cluster knows it as "${url}". ${PLAIN_TEXT_REMEDIES}`,
    );
  }
}

function isPlainLocalUrl(url: string): boolean {
  const { protocol, hostname } = new URL(url);
  return url === PORTLESS_NODE_URL || (protocol === "http:" && isLoopback(hostname));
}
