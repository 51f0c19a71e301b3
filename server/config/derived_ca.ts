/**
 * The certificates of a node without files. It derives a CA from each cluster secret.
 *
 * @module
 */

import { checkArguments } from "@raftkv/core/api";
import { type CertAndKey, deriveAuthority, type DerivedAuthority } from "@raftkv/transport/issue";
import { ConfigError } from "./config_sources.ts";
import { type Certificates, secretsIn } from "./credential_files.ts";
import { FLAG_NAMES, type SettingNames } from "./setting_names.ts";

/** Anyone who reaches a port can test guesses against its certificate, without the node. */
const CA_SECRET_CHARACTERS_MIN = 32;

/** Each secret costs a derivation, and its CA is part of every handshake. */
const CA_SECRETS_MAX = 8;

/**
 * Returns the certificate of the CA that nodes derive from a cluster secret, in PEM. Clients need it as
 * `tls: { ca }`. It is public, and the same in every release.
 *
 * @param secret The secret, or the text of a secret file, which gives a CA for each line.
 * @throws {ConfigError} if the secret, or the first one, has fewer than 32 characters
 */
export function deriveCa(secret: string): string {
  checkArguments(arguments, 1);
  return deriveCaOfSecrets(typeof secret === "string" ? [secret] : [], "secret");
}

/**
 * Returns the CAs that a node with these secrets trusts, in PEM.
 *
 * @throws {ConfigError} as {@linkcode secretsWithCa}
 */
export function deriveCaOfSecrets(secrets: readonly string[], source: string): string {
  return secretsWithCa(secrets, { source, names: FLAG_NAMES }).map((secret) =>
    deriveAuthority(secret).cert
  ).join("");
}

/** Whether a secret is long enough for a CA. */
export function hasCa(secret: string): boolean {
  return secret.trim().length >= CA_SECRET_CHARACTERS_MIN;
}

/**
 * Returns the secrets that have a CA. A short one may follow the first while it is being replaced. A
 * text gives the same in a variable as in a file, with or without the white space around its lines.
 *
 * @throws {ConfigError} if the first secret has none, or there are too many
 */
export function secretsWithCa(
  texts: readonly string[],
  { source, names }: { readonly source: string; readonly names: SettingNames },
): readonly string[] {
  const secrets = texts.flatMap(secretsIn).map((line) => line.trim());
  if (!hasCa(secrets[0] ?? "")) {
    throw new ConfigError(
      source,
      `To derive certificates, the secret needs at least ${CA_SECRET_CHARACTERS_MIN} random ` +
        "characters, as from openssl rand -hex 32. A running cluster keeps its " +
        `${names.of("tls-cert")}, or ${
          names.of("tls-mode", "off")
        }, until you have changed its secret`,
    );
  }
  if (secrets.length <= CA_SECRETS_MAX) return secrets.filter(hasCa);
  throw new ConfigError(source, `To derive certificates, give at most ${CA_SECRETS_MAX} secrets`);
}

/** Keeps a node's certificate until its first secret or its hosts change. */
export class DerivedCertificates {
  #authorities = new Map<string, DerivedAuthority>();
  #own: CertAndKey & { readonly id: string } | null = null;

  /** Returns a certificate from the CA of the first of {@linkcode secretsWithCa}, and the CAs of all. */
  of(secrets: readonly string[], hosts: readonly string[]): Required<Certificates> {
    const known = this.#authorities;
    this.#authorities = new Map(
      secrets.map((each) => [each, known.get(each) ?? deriveAuthority(each)]),
    );
    const all = [...this.#authorities.values()];
    const id = `${all[0]!.cert}${[...new Set(hosts)].sort()}`;
    if (this.#own?.id !== id) this.#own = { id, ...all[0]!.issue(hosts) };
    return { cert: this.#own.cert, key: this.#own.key, ca: all.map(({ cert }) => cert).join("") };
  }

  /** Issues a further certificate with the CA of the one that {@linkcode of} has last returned. */
  issue(hosts: readonly string[]): CertAndKey {
    const [first] = this.#authorities.values();
    return first!.issue(hosts);
  }
}
