// The rules by which the configuration of a member differs from that of `RaftKV.open`. Errors name the
// settings by their flags, and the caller rewords them.

import { ConfigError, type NodeConfig } from "@raftkv/server";
import { isWildcardAddress, urlOfAddress } from "@raftkv/server/config";
import { buildNodeConfig, type GivenSettingsAndFlagRewriter } from "../read_options.ts";

/** The settings that a member must be given, with the error text for each. */
const REQUIRED_SETTING_MESSAGES = {
  data: 'A member needs a data directory, such as "./data"',
  listen: 'A member needs an address to listen on, such as "127.0.0.1:8091"',
};

/**
 * The settings that get a random value unless they are given directly or as a file, with their
 * names in messages. A member whose settings name peers must be given them.
 */
const RANDOM_BY_DEFAULT_CREDENTIALS = { "secret": "secret", "root-token": "root token" };

/**
 * Returns the configuration of a member.
 *
 * @throws {ConfigError} if a required setting is missing, or two settings contradict each other
 */
export function memberConfigOf(
  { given }: GivenSettingsAndFlagRewriter,
  { hasClientCertificate }: { readonly hasClientCertificate: boolean },
): NodeConfig {
  for (const [name, reason] of Object.entries(REQUIRED_SETTING_MESSAGES)) {
    if (!given.has(name)) throw new ConfigError(`--${name}`, reason);
  }
  const missing = Object.entries(RANDOM_BY_DEFAULT_CREDENTIALS)
    .filter(([name]) => !given.has(name) && !given.has(`${name}-file`));
  const random = missing.map(([name]) =>
    [name, { source: name, text: crypto.randomUUID() }] as const
  );
  const config = buildNodeConfig(new Map([...given, ...random]));

  // Peers would refuse a random secret. A random token would enable authentication for the whole
  // cluster, and lock its other clients out.
  const [name, what] = missing[0] ?? [];
  if (name !== undefined && (config.join.length > 0 || config.members.length > 1)) {
    throw new ConfigError(`--${name}`, `Not set: Give all members of a cluster the same ${what}`);
  }
  if (config.tls?.mode === "mutual" && !hasClientCertificate) {
    const reason =
      "With mutual TLS, the app needs a certificate too: Pass `clientTls: { cert, key }`";
    throw new ConfigError("--tls-mode", reason);
  }
  return { ...config, isSecretRandom: missing.some(([name]) => name === "secret") };
}

/**
 * Returns the URL at which the app reaches its member. The advertised URL may lead through a NAT that
 * the host itself cannot use, so the app dials it only if it needs the name in the certificate.
 */
export function memberUrlForApp(
  { tls, host }: NodeConfig,
  { url, port }: { readonly url: string; readonly port: number },
): string {
  const usesTls = tls !== undefined && url.startsWith("https:");
  const endpoint = new URL(usesTls ? url : urlOfAddress({ host, port }));
  if (isWildcardAddress(endpoint.hostname)) {
    endpoint.hostname = endpoint.hostname === "[::]" ? "[::1]" : "127.0.0.1";
  }
  return endpoint.origin;
}
