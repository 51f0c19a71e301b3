// Keeps a node from getting a derived CA unasked, as in an upgrade. It would lock out the clients and
// peers that use plain text or another CA, while its probes stay green.

import type { Member } from "@raftkv/core/raft";
import { hasRunWithoutDerivedCa } from "@raftkv/storage";
import { ConfigError } from "../config/config_sources.ts";
import { isLoopback } from "../config/listen_address.ts";
import { derivedTlsOf, plainTextRemedies } from "../config/tls_settings.ts";
import { PORTLESS_NODE_URL, type StartContext } from "./start_mode.ts";

/**
 * Checks a node that derives its certificates without `--tls-mode`.
 *
 * @param logged The members in its log; null before that is read, when any earlier run counts.
 * @param loggedUrl Its own URL among them.
 * @throws {ConfigError} if others may know it without that CA
 */
export async function checkMayDeriveCa(
  { config, host: { disk: { vfs } } }: StartContext,
  { logged, loggedUrl = "" }: {
    readonly logged: readonly Member[] | null;
    readonly loggedUrl?: string | undefined;
  },
): Promise<void> {
  const { dataDirectory: directory, url, join, names } = config;
  if (derivedTlsOf(config)?.isExplicit !== false || directory === null) return;
  if (logged?.length === 1 && isPlainLocalUrl(logged[0]!.url)) return;
  if (await hasRunWithoutDerivedCa(directory, { vfs })) {
    throw new ConfigError(
      names.sourceOf("tls-mode"),
      "Not set: Certificates from the secret may lock out the clients of this node, which last ran " +
        "without them. If clients and peers trust the output of raftkv ca, set " +
        `${names.of("tls-mode", "required")}. To keep certificate files, set ${
          names.of("tls-cert")
        }, ` +
        `${names.of("tls-key")} and ${names.of("tls-ca")} as before. ${plainTextRemedies(names)}`,
    );
  }
  // After `optional`, only an `https` URL in the settings shows that the clients have moved.
  if (loggedUrl.startsWith("http:") && url === null && join.length === 0) {
    throw new ConfigError(
      names.sourceOf("tls-mode"),
      `Not set: The node requires TLS, but is known as "${loggedUrl}". ${plainTextRemedies(names)}`,
    );
  }
}

function isPlainLocalUrl(url: string): boolean {
  const { protocol, hostname } = new URL(url);
  return url === PORTLESS_NODE_URL || (protocol === "http:" && isLoopback(hostname));
}
