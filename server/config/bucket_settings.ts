// The settings of a bucket for backups. A node looks for credentials nowhere else.

import {
  ConfigError,
  filePathSetting,
  type Setting,
  type SettingReader,
} from "./config_sources.ts";
import { type NamedFile, readText, unexpectedContentError } from "./credential_files.ts";
import type { BucketAddress } from "../host/bucket.ts";
import type { SettingId } from "@raftkv/core/api/variables";

/** A bucket, with the secrets for it. Each of them is a value, or a file that may change. */
export interface BucketConfig extends Omit<BucketAddress, "credentials"> {
  /** The keys that encrypt the objects, one per line. */
  readonly key: string | NamedFile;
  /** The id of the access key. */
  readonly accessKeyId: string | NamedFile;
  /** The secret of the access key. */
  readonly secretAccessKey: string | NamedFile;
  /** The session token of a temporary access key, or null. */
  readonly sessionToken: string | NamedFile | null;
}

const KEY_CHARACTERS_MIN = 32;
const REGION_DEFAULT = "us-east-1";

function credentialSetting(name: string, meaning: string): Setting<string> {
  const parse = (text: string) => /^[!-~]+$/.test(text.trim()) ? text.trim() : null;
  return { name, meaning, placeholder: "SECRET", expected: "one word", isSecret: true, parse };
}

function fileSettingOf(name: string, what: string): Setting<string> {
  return filePathSetting(`${name}-file`, `file that contains the ${what}`);
}

/** The settings of a bucket, by their field names in a configuration file. */
export const BUCKET_SETTINGS = {
  backupUrl: {
    name: "backup-url",
    meaning: "S3-compatible bucket for backups and the log between them",
    placeholder: "URL",
    expected: "s3://BUCKET/PREFIX, of letters, digits, dots, dashes and underscores",
    parse: (text: string) => {
      const [, bucket, path = ""] = /^s3:\/\/([\w-][\w.-]*)((?:\/[\w-][\w.-]*)*)\/?$/.exec(text) ??
        [];
      return bucket === undefined ? null : { bucket, prefix: `${path}/`.slice(1) };
    },
  },
  backupEndpoint: {
    name: "backup-endpoint",
    meaning: "URL of the bucket's provider (default: that of AWS)",
    placeholder: "URL",
    expected: "a URL with only scheme, host and port, as in https://s3.example.com",
    parse: (text: string) => {
      const url = URL.parse(text);
      return url?.href === `${url?.origin}/` && /^https?:$/.test(url.protocol) ? url.origin : null;
    },
  },
  backupRegion: {
    name: "backup-region",
    meaning: `region of the bucket (default ${REGION_DEFAULT})`,
    placeholder: "REGION",
    expected: `a region, such as ${REGION_DEFAULT}`,
    parse: (text: string) => /^[\w-]+$/.test(text) ? text : null,
  },
  backupKey: {
    ...credentialSetting("backup-key", "key that encrypts everything in the bucket"),
    expected: `one key per line, each of at least ${KEY_CHARACTERS_MIN} characters`,
    parse: (text: string) => {
      const keys = text.split(/[\r\n]/).map((line) => line.trim()).filter((line) => line !== "");
      const isValid = keys.length > 0 && keys.every(({ length }) => length >= KEY_CHARACTERS_MIN);
      return isValid ? keys.join("\n") : null;
    },
  },
  backupKeyFile: fileSettingOf("backup-key", "backup key, and then any earlier ones"),
  backupAccessKeyId: credentialSetting("backup-access-key-id", "id of the bucket's access key"),
  backupAccessKeyIdFile: fileSettingOf("backup-access-key-id", "id of the access key"),
  backupSecretAccessKey: credentialSetting("backup-secret-access-key", "secret of the access key"),
  backupSecretAccessKeyFile: fileSettingOf("backup-secret-access-key", "secret of the access key"),
  backupSessionToken: credentialSetting("backup-session-token", "token of a temporary access key"),
  backupSessionTokenFile: fileSettingOf("backup-session-token", "session token"),
} as const;

type SecretField = `backup${"Key" | "AccessKeyId" | "SecretAccessKey" | "SessionToken"}`;

/**
 * Reads the settings of the bucket; null if there is none.
 *
 * @throws {ConfigError} if one is missing or invalid, or is set without a bucket
 */
export function readBucketConfig(reader: SettingReader): BucketConfig | null {
  const { backupUrl, backupEndpoint, backupRegion } = BUCKET_SETTINGS;
  const { names } = reader;
  const url = reader.read(backupUrl);
  if (url === null) {
    reader.refuseWithout(names.of("backup-url"), Object.values(BUCKET_SETTINGS));
    return null;
  }
  const required = (field: SecretField, advice = "") => {
    const secret = readSecretSetting(reader, field);
    if (secret !== null) return secret;
    const [value, file] = [BUCKET_SETTINGS[field], BUCKET_SETTINGS[`${field}File`]]
      .map(({ name }) => names.of(name as SettingId));
    const reason = `A bucket needs ${value} or ${file}${advice}`;
    throw new ConfigError(reader.sourceOf(backupUrl), reason);
  };
  const region = reader.read(backupRegion) ?? REGION_DEFAULT;
  return {
    ...url,
    region,
    endpoint: reader.read(backupEndpoint) ?? `https://s3.${region}.amazonaws.com`,
    key: required(
      "backupKey",
      ": Make a key with openssl rand -hex 32, and keep a copy away from these machines",
    ),
    accessKeyId: required("backupAccessKeyId"),
    secretAccessKey: required("backupSecretAccessKey"),
    sessionToken: readSecretSetting(reader, "backupSessionToken"),
  };
}

function readSecretSetting(reader: SettingReader, field: SecretField): string | NamedFile | null {
  const value = reader.read(BUCKET_SETTINGS[field]);
  const fileSetting = BUCKET_SETTINGS[`${field}File`];
  const path = reader.read(fileSetting);
  if (path === null) return value;
  const file = { path, source: reader.sourceOf(fileSetting) };
  if (value !== null) {
    const other = reader.names.quote(reader.sourceOf(BUCKET_SETTINGS[field]));
    throw new ConfigError(file.source, `${other} is set too`);
  }
  currentValueOf(file, field);
  return file;
}

function currentValueOf(secret: string | NamedFile, field: SecretField): string {
  if (typeof secret === "string") return secret;
  const { parse, expected } = BUCKET_SETTINGS[field];
  const value = parse(readText(secret, "secret"));
  if (value === null) throw unexpectedContentError(secret, expected);
  return value;
}

/**
 * Returns the backup keys as they are now. The first encrypts.
 *
 * @throws {ConfigError} if their file is unusable
 */
export function currentBackupKeys({ key }: BucketConfig): readonly string[] {
  return currentValueOf(key, "backupKey").split("\n");
}

/** Returns the address of a bucket, which reads any files of credentials for each request. */
export function bucketAddressOf(config: BucketConfig): BucketAddress {
  const { endpoint, region, bucket, prefix, accessKeyId, secretAccessKey, sessionToken } = config;
  const credentials = () => ({
    accessKeyId: currentValueOf(accessKeyId, "backupAccessKeyId"),
    secretAccessKey: currentValueOf(secretAccessKey, "backupSecretAccessKey"),
    ...sessionToken && { sessionToken: currentValueOf(sessionToken, "backupSessionToken") },
  });
  return { endpoint, region, bucket, prefix, credentials };
}
