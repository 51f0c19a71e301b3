/**
 * Reads and validates the files with certificates, secrets and tokens.
 *
 * @module
 */

import { concatBytes } from "@raftkv/core/bytes";
import { errorMessageOf } from "@raftkv/core/error-message";
import { ConfigError, type Setting, type SettingReader } from "./config_sources.ts";
import { ROOT_TOKEN_SETTING } from "./root_token.ts";
import { decodeText, TEXT_FILE_BYTES_MAX, TEXT_FILE_TOO_LARGE } from "./text_file.ts";

export { explainTlsFailure } from "./tls_failure.ts";

// Loaded on first use: most commands read no credentials, and start faster without these modules.
const loadNodeCrypto = () => globalThis.process.getBuiltinModule("node:crypto");
const loadNodeFs = () => globalThis.process.getBuiltinModule("node:fs");

/** A file path, together with the setting that it comes from. */
export interface NamedFile {
  /** The path of the file. */
  readonly path: string;
  /** The flag, variable or configuration field that gave the path, for error messages. */
  readonly source: string;
}

/** Returns the file that a setting names; null if it is not given. */
export function readFilePathSetting(
  reader: SettingReader,
  setting: Setting<string>,
): NamedFile | null {
  const path = reader.read(setting);
  return path === null ? null : { path, source: reader.sourceOf(setting) };
}

/** The paths of a certificate, its private key and the trusted CAs. */
export interface TlsFiles {
  /** The file with the node's certificate, followed by any intermediate CAs. */
  readonly cert: NamedFile;
  /** Its private key. */
  readonly key: NamedFile;
  /**
   * The file with the CAs that verify peers and client certificates; null for a single node that
   * asks for no client certificates.
   */
  readonly ca: NamedFile | null;
}

/** The contents of {@linkcode TlsFiles}, in PEM. */
export interface Certificates {
  /** The certificate, followed by any intermediate CAs. */
  readonly cert: string;
  /** Its private key. */
  readonly key: string;
  /** The certificates of the trusted CAs. */
  readonly ca?: string;
}

/** The minimum length of the cluster secret. A shorter secret could be guessed. */
export const SECRET_CHARACTERS_MIN = 16;

/**
 * Reads the cluster secrets in a file, one per line.
 *
 * @throws {ConfigError} if the file has no secret, or a secret is too short
 */
export function readSecrets(file: NamedFile): readonly string[] {
  const lines = secretsIn(readText(file, "secret"));
  if (lines.length > 0 && lines.every(({ length }) => length >= SECRET_CHARACTERS_MIN)) {
    return lines;
  }
  throw unexpectedContentError(file, `at least ${SECRET_CHARACTERS_MIN} characters`);
}

/** Returns the secrets in the text of a file. */
export function secretsIn(text: string): readonly string[] {
  return text.split(/[\r\n]+/).filter((line) => line.trim() !== "");
}

/**
 * Reads an access token from a file.
 *
 * @throws {ConfigError} unless the token has 16 to 255 ASCII characters without spaces
 */
export function readToken(file: NamedFile): string {
  const token = ROOT_TOKEN_SETTING.parse(readText(file, "token").trim());
  if (token !== null) return token;
  throw unexpectedContentError(file, ROOT_TOKEN_SETTING.expected);
}

/**
 * Reads a certificate chain, its private key and any CAs.
 *
 * @throws {ConfigError} if a file is malformed, or the key does not match the first certificate
 */
export function readCertificates(files: TlsFiles): Certificates {
  const { createPrivateKey, X509Certificate } = loadNodeCrypto();
  const cert = readChain(files.cert);
  const key = readKeyPem(files.key);
  const parsed = parseOrThrowConfigError(
    files.key,
    "a private key in PEM, without a password,",
    () => createPrivateKey(key),
  );
  const own = certificatesIn(cert).findIndex((pem) =>
    new X509Certificate(pem).checkPrivateKey(parsed)
  );
  if (own > 0) {
    throw unexpectedContentError(files.cert, "the certificate of the key first, and then its CAs,");
  }
  if (own < 0) {
    throw unexpectedContentError(files.key, `the key of the certificate "${files.cert.path}"`);
  }
  return files.ca === null ? { cert, key } : { cert, key, ca: readChain(files.ca) };
}

/**
 * Reads the certificates and key of a node.
 *
 * @throws {ConfigError} as {@linkcode readCertificates}, or if they are too large for a TLS
 * handshake
 */
export function readServerCertificates(files: TlsFiles): Certificates {
  const last = lastValidCertificates.get(files);
  if (last !== undefined && areTlsFilesUnchanged(files, last)) return last;
  const certificates = fittingInHandshake(readCertificates(files), files.ca ?? files.cert);
  lastValidCertificates.set(files, certificates);
  return certificates;
}

/**
 * Returns a node's certificates if a TLS handshake has room for them.
 *
 * @throws {ConfigError} otherwise, for `file`
 */
export function fittingInHandshake(certificates: Certificates, file: NamedFile): Certificates {
  // The runtime sends the CAs after the chain, in one message of at most 64 KiB.
  const { cert, ca = "" } = certificates;
  if (cert.length + ca.length <= HANDSHAKE_PEM_CHARACTERS_MAX) return certificates;
  const expected = "only the cluster's own CAs, not a bundle that is too large for a handshake,";
  throw unexpectedContentError(file, expected);
}

/**
 * The last valid contents of each set of files. A node rereads its files every second, and this
 * cache saves the milliseconds that parsing and matching the key would take.
 */
const lastValidCertificates = new WeakMap<TlsFiles, Certificates>();

function areTlsFilesUnchanged(files: TlsFiles, { cert, key, ca }: Certificates): boolean {
  return readChainPem(files.cert) === cert && readKeyPem(files.key) === key &&
    (files.ca === null ? undefined : readChainPem(files.ca)) === ca;
}

/**
 * The size in PEM that is sure to fit in 64 KiB: PEM takes more than four characters for three
 * bytes.
 */
const HANDSHAKE_PEM_CHARACTERS_MAX = 4 / 3 * 65_536;

/**
 * Reads one or more certificates.
 *
 * @throws {ConfigError} if one is malformed
 */
export function readChain(file: NamedFile): string {
  const { X509Certificate } = loadNodeCrypto();
  const chain = readChainPem(file);
  for (const block of certificatesIn(chain)) {
    parseOrThrowConfigError(file, EXPECTED_CHAIN_TEXT, () => new X509Certificate(block));
  }
  return chain;
}

const EXPECTED_CHAIN_TEXT = "certificates in PEM";

function readKeyPem(file: NamedFile): string {
  return extractPemBlocks(readText(file, "key"), PRIVATE_KEY_PEM_PATTERN)[0] ?? "";
}

function readChainPem(file: NamedFile): string {
  const text = readText(file, "certificate");
  const blocks = certificatesIn(text);
  // A file that is still being written may end in the middle of a certificate.
  if (blocks.length !== text.match(/BEGIN CERTIFICATE/g)?.length) {
    throw unexpectedContentError(file, EXPECTED_CHAIN_TEXT);
  }
  return blocks.join("");
}

/** Returns each certificate of a text, in PEM. */
function certificatesIn(text: string): readonly string[] {
  return extractPemBlocks(text, CERTIFICATE_PEM_PATTERN);
}

const PRIVATE_KEY_PEM_PATTERN =
  /-----BEGIN [A-Z ]*PRIVATE KEY-----[^-]*-----END [A-Z ]*PRIVATE KEY-----/g;
const CERTIFICATE_PEM_PATTERN = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;

/** Returns the PEM blocks (RFC 7468) that match `kind`, without the white space that editors add. */
function extractPemBlocks(text: string, kind: RegExp): readonly string[] {
  const tidy = (space: string) => /[\r\n]/.test(space) ? "\n" : space;
  return text.match(kind)?.map((block) => `${block.replace(/\s+/g, tidy)}\n`) ?? [];
}

/** Reads a file, which may be a pipe without a size, but stops just past the limit. */
function readSmallFile(path: string): Uint8Array {
  const { closeSync, openSync, readSync } = loadNodeFs();
  const descriptor = openSync(path, "r");
  try {
    const chunks = [];
    for (let sizeBytes = 0; sizeBytes <= TEXT_FILE_BYTES_MAX;) {
      const chunk = new Uint8Array(16_384);
      const length = readSync(descriptor, chunk);
      if (length === 0) return concatBytes(chunks);
      chunks.push(chunk.subarray(0, length));
      sizeBytes += length;
    }
    throw new Error(TEXT_FILE_TOO_LARGE);
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Reads a small file of credentials as text.
 *
 * @throws {ConfigError} if it cannot be read
 */
export function readText({ path, source }: NamedFile, what: keyof typeof USE_BY_CONTENT): string {
  try {
    return decodeText(readSmallFile(path), USE_BY_CONTENT[what]);
  } catch (error) {
    throw new ConfigError(source, `Cannot read the ${what}: ${errorMessageOf(error)}`);
  }
}

const USE_BY_CONTENT = {
  secret: "parsed",
  token: "parsed",
  key: "pem",
  certificate: "pem",
} as const;

function parseOrThrowConfigError<T>(file: NamedFile, expected: string, attempt: () => T): T {
  try {
    return attempt();
  } catch {
    throw unexpectedContentError(file, expected);
  }
}

/** Returns the error for a file that lacks what its setting needs. It shows none of the content. */
export function unexpectedContentError({ path, source }: NamedFile, expected: string): ConfigError {
  return new ConfigError(source, `Expected ${expected} in the file: "${path}"`);
}
