// The settings of the cluster secret and the root token.

import { ConfigError, filePathSetting, type SettingReader } from "./config_sources.ts";
import {
  type NamedFile,
  readFilePathSetting,
  readSecrets,
  SECRET_CHARACTERS_MIN,
} from "./credential_files.ts";
import { ALLOW_UNAUTHENTICATED_SETTING } from "./open_access.ts";
import { ROOT_TOKEN_SETTING } from "./root_token.ts";
import type { SettingNames } from "./setting_names.ts";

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
}

/** The settings for the cluster secret and the root token. */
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
} as const;

/** Returns the words for the cluster secret, with the settings that give it. */
export function describeSecret(names: SettingNames): string {
  return `cluster secret (${names.of("secret")} or ${names.of("secret-file")})`;
}

/**
 * Reads the settings for the cluster secret and the root token.
 *
 * @throws {ConfigError} if two settings contradict each other, or `raftkv run` has withheld one
 */
export function readSecurity(reader: SettingReader): SecurityConfig {
  reader.refuseWithheld([SECURITY_SETTINGS.rootToken, SECURITY_SETTINGS.rootTokenFile]);
  reader.refuseWithheld([SECURITY_SETTINGS.secret, SECURITY_SETTINGS.secretFile]);
  const secret = reader.read(SECURITY_SETTINGS.secret);
  const secretFile = readFilePathSetting(reader, SECURITY_SETTINGS.secretFile);
  if (secret !== null && secretFile !== null) {
    const other = reader.names.quote(reader.sourceOf(SECURITY_SETTINGS.secret));
    throw new ConfigError(secretFile.source, `${other} also sets a secret`);
  }
  const rootTokenFile = readFilePathSetting(reader, SECURITY_SETTINGS.rootTokenFile);
  const rootToken = reader.read(SECURITY_SETTINGS.rootToken);
  if (rootToken !== null && rootTokenFile !== null) {
    const other = reader.names.quote(reader.sourceOf(SECURITY_SETTINGS.rootToken));
    throw new ConfigError(rootTokenFile.source, `${other} also sets a root token`);
  }
  const allowUnauthenticated = reader.read(SECURITY_SETTINGS.allowUnauthenticated);
  return {
    ...(secretFile === null ? { secret } : { secret: readSecrets(secretFile)[0]!, secretFile }),
    ...(rootToken === null ? {} : { rootToken }),
    ...(rootTokenFile === null ? {} : { rootTokenFile }),
    ...(allowUnauthenticated === null ? {} : { allowUnauthenticated }),
  };
}
