// The settings of secret, TLS and root token.

import type { CertificateUse } from "./certificate_check.ts";
import {
  choiceSetting,
  ConfigError,
  filePathSetting,
  type Setting,
  type SettingReader,
} from "./config_sources.ts";
import {
  type NamedFile,
  readSecrets,
  SECRET_CHARACTERS_MIN,
  type TlsFiles,
} from "./credential_files.ts";
import { ALLOW_UNAUTHENTICATED_SETTING } from "./open_access.ts";
import { ROOT_TOKEN_SETTING } from "./root_token.ts";

/**
 * The connections that a node with a certificate serves, apart from health probes. `optional`: with
 * or without TLS, for use while a cluster migrates. `required`: only TLS. `mutual`: only TLS with a
 * client certificate.
 */
export type TlsMode = "optional" | "required" | "mutual";

/** The settings of TLS. */
interface TlsConfig extends TlsFiles {
  /** Whether the node requires TLS, and client certificates. */
  readonly mode: TlsMode;
  /**
   * The purposes for which the node checks its own certificate; if not given, those of a node
   * without peers.
   */
  readonly use?: CertificateUse;
}

/** The credentials of a node. It reads the files again when they change. */
export interface SecurityConfig {
  /** The secret that all members share; it may be null only if no other machine can reach the node. */
  readonly secret: string | null;
  /** Whether the secret was drawn for this start, so that no other node knows it. */
  readonly isSecretRandom?: boolean;
  /** The file that the secret comes from. */
  readonly secretFile?: NamedFile;
  /** The file of a token with all rights. A node that has one requires authentication. */
  readonly rootTokenFile?: NamedFile;
  /** The root token itself, in place of the file. */
  readonly rootToken?: string;
  /**
   * A token with all rights that was drawn for this start, for the node's own app. Unlike a root token,
   * it changes nothing in the store.
   */
  readonly appToken?: string;
  /**
   * If given, the node may serve without tokens beyond loopback. While authentication is off, it
   * responds under these host names besides its own; `*` stands for all.
   */
  readonly allowUnauthenticated?: readonly string[];
  /** The settings of TLS, if the node has a certificate. */
  readonly tls?: TlsConfig;
}

/** The settings for the cluster secret, the root token and TLS. */
export const SECURITY_SETTINGS = {
  secret: {
    name: "secret",
    meaning: "secret that all members share",
    placeholder: "SECRET",
    expected: `at least ${SECRET_CHARACTERS_MIN} characters`,
    // Other users of the machine can read the arguments of a process.
    isSecret: true,
    parse: (text: string) => text.length < SECRET_CHARACTERS_MIN ? null : text,
  },
  secretFile: filePathSetting("secret-file", "file that contains the cluster secret"),
  rootToken: ROOT_TOKEN_SETTING,
  rootTokenFile: filePathSetting(
    "root-token-file",
    "file with a root token; enables authentication",
  ),
  allowUnauthenticated: ALLOW_UNAUTHENTICATED_SETTING,
  tlsCert: filePathSetting("tls-cert", "certificate of this node, in PEM; turns TLS on"),
  tlsKey: filePathSetting("tls-key", "private key of the certificate"),
  tlsCa: filePathSetting("tls-ca", "CA certificates for verifying peers and clients"),
  tlsMode: choiceSetting<TlsMode>("tls-mode", {
    meaning: "optional, required, or mutual for client certificates (default required)",
    placeholder: "MODE",
    names: ["optional", "required", "mutual"],
  }),
} as const;

/**
 * Reads the settings for the cluster secret, the root token and TLS.
 *
 * @param node The node's own URL, if the settings give one, and whether they name other members.
 * @throws {ConfigError} if two settings contradict each other
 */
export function readSecurity(reader: SettingReader, node: NodeUrlAndHasPeers): SecurityConfig {
  const secret = reader.read(SECURITY_SETTINGS.secret);
  const secretFile = readFilePathSetting(reader, SECURITY_SETTINGS.secretFile);
  if (secret !== null && secretFile !== null) {
    const other = reader.sourceOf(SECURITY_SETTINGS.secret);
    throw new ConfigError(secretFile.source, `${other} also sets a secret`);
  }
  const rootTokenFile = readFilePathSetting(reader, SECURITY_SETTINGS.rootTokenFile);
  const rootToken = reader.read(SECURITY_SETTINGS.rootToken);
  if (rootToken !== null && rootTokenFile !== null) {
    const other = reader.sourceOf(SECURITY_SETTINGS.rootToken);
    throw new ConfigError(rootTokenFile.source, `${other} also sets a root token`);
  }
  const allowUnauthenticated = reader.read(SECURITY_SETTINGS.allowUnauthenticated);
  const tls = readTls(reader, node);
  return {
    ...(secretFile === null ? { secret } : { secret: readSecrets(secretFile)[0]!, secretFile }),
    ...(rootToken === null ? {} : { rootToken }),
    ...(rootTokenFile === null ? {} : { rootTokenFile }),
    ...(allowUnauthenticated === null ? {} : { allowUnauthenticated }),
    ...(tls === null ? {} : { tls }),
  };
}

interface NodeUrlAndHasPeers {
  readonly url: string | null;
  readonly hasPeers: boolean;
}

function readTls(reader: SettingReader, { url, hasPeers }: NodeUrlAndHasPeers): TlsConfig | null {
  const { tlsCert, tlsKey, tlsCa, tlsMode } = SECURITY_SETTINGS;
  const given = [tlsCert, tlsKey, tlsCa, tlsMode].find((each) =>
    reader.read<string>(each) !== null
  );
  if (given === undefined) return null;
  const wrong = (reason: string) => new ConfigError(reader.sourceOf(given), reason);
  const cert = readFilePathSetting(reader, tlsCert);
  const key = readFilePathSetting(reader, tlsKey);
  const ca = readFilePathSetting(reader, tlsCa);
  const mode = reader.read(tlsMode) ?? "required";
  if (cert === null || key === null) throw wrong("TLS needs both --tls-cert and --tls-key");
  if (ca === null && (hasPeers || mode === "mutual")) {
    throw wrong("To check the certificates of peers or clients, the node needs --tls-ca");
  }
  if (mode !== "optional" && url?.startsWith("http:")) {
    throw wrong(`With TLS, the URL of this node must begin with https: "${url}"`);
  }
  return { cert, key, ca, mode, use: { isServer: true, isClient: hasPeers, url } };
}

function readFilePathSetting(reader: SettingReader, setting: Setting<string>): NamedFile | null {
  const path = reader.read(setting);
  return path === null ? null : { path, source: reader.sourceOf(setting) };
}
