// The token and the certificates that the flags and variables of a command name.

import type { TlsOptions, TokenSource } from "@raftkv/client";
import { variableOf } from "@raftkv/core/api/setting-names";
import { isWithheld } from "@raftkv/core/api/variables";
import { readCertificates, readChain, readSecrets, readToken } from "@raftkv/server/credentials";
import { deriveCaOfSecrets, hasCa } from "@raftkv/server/derived-ca";
import type { CommonOptionName, Invocation } from "../command.ts";
import { reasonOf, UsageError } from "../failures.ts";

/** The credentials of a command. */
export interface ClientCredentials {
  readonly token?: string | undefined;
  readonly tls?: TlsOptions | undefined;
  /** Returns the present CA, from the file that `tls.ca` came from; not given if that cannot change. */
  readonly rereadCa?: (() => string) | undefined;
  /** Whether the user has given the CA, and so expects TLS. */
  readonly hasCa?: boolean;
}

/**
 * Reads the token and the certificates that the command's flags and variables name. Without a CA file,
 * `https` endpoints get the CA of the cluster secret, if the environment has that.
 *
 * @throws {UsageError} if a file cannot be used
 */
export function credentialsOf(
  invocation: Invocation,
  endpoints: readonly string[],
): ClientCredentials {
  return withUsageErrors(() => {
    const token = tokenOf(invocation);
    const tls = readTlsOptions(invocation, TLS_FLAG_NAMES);
    const caFile = fileFromFlagOrEnv(invocation, "cacert");
    if (tls?.ca !== undefined) {
      return {
        token,
        tls,
        hasCa: true,
        rereadCa: caRereader(caFile, tls.ca, () => readChain(caFile!)),
      };
    }
    const ca = endpoints.some((url) => /^https:/i.test(url)) ? implicitCaOf(invocation) : null;
    if (ca === null) return { token, tls };
    const rereadCa = caRereader(secretFileOf(invocation), ca, () => implicitCaOf(invocation));
    return { token, tls: { ...tls, ca }, rereadCa };
  });
}

/** Returns a function that reads a CA again, and returns the last good one while its file is unusable. */
function caRereader(
  file: { readonly path: string } | null,
  ca: string,
  read: () => string | null,
): ClientCredentials["rereadCa"] {
  if (file === null) return undefined;
  return () => {
    try {
      // A pipe has its content only once, and a second read could wait for ever.
      if (Deno.statSync(file.path).isFile) ca = read() ?? ca;
    } catch {
      // The file may be in the middle of its replacement. The refused certificate is reported.
    }
    return ca;
  };
}

/**
 * Returns the CAs of the cluster secret, from `--secret-file` or the environment.
 *
 * @throws {UsageError} if there is no secret, or it has no CA
 */
export function caOfClusterSecret(invocation: Invocation<never, "secret-file">): string {
  return withUsageErrors(() => {
    const { secrets, source } = clusterSecretsOf(invocation);
    if (secrets.length > 0) return deriveCaOfSecrets(secrets, source);
    throw new Error("No cluster secret is given: Use --secret-file, or set RAFTKV_SECRET");
  });
}

/** The CAs by their secrets, since a command may open a client for each node. */
const implicitCas = new Map<string, string>();

/** Returns the CA that a node with this environment derives; null if it derives none. */
function implicitCaOf(invocation: Invocation): string | null {
  const { context } = invocation;
  if (context.env("RAFTKV_TLS_CERT") || context.env("RAFTKV_TLS_MODE") === "off") return null;
  const { secrets, source } = clusterSecretsOf(invocation);
  if (!hasCa(secrets[0] ?? "")) return null;
  return implicitCas.getOrInsertComputed(`${secrets}`, () => deriveCaOfSecrets(secrets, source));
}

function secretFileOf(invocation: Invocation<never, never>) {
  return fileFromFlagOrEnv(invocation as Invocation<never, "secret-file">, "secret-file");
}

function clusterSecretsOf(invocation: Invocation<never, never>) {
  const file = secretFileOf(invocation);
  if (file !== null) return { secrets: readSecrets(file), source: file.source };
  const source = variableOf("secret");
  const secret = invocation.context.env(source);
  return { secrets: secret && !isWithheld(secret) ? [secret] : [], source };
}

/**
 * Returns the token for the client. If it comes from a file, returns a function that rereads the
 * file, so that a long command picks up a new token.
 *
 * @param token The token that the command has read at its start.
 */
export function tokenOrFileRereader(invocation: Invocation, token: string): TokenSource {
  const file = tokenFileOf(invocation);
  if (file === null) return token;
  let isFirst = true;
  return () => {
    // A pipe has its content only once, and a second read could wait for ever.
    const isReadable = !isFirst && Deno.statSync(file.path).isFile;
    isFirst = false;
    return isReadable ? readToken(file) : token;
  };
}

/** The names of the flags for a CA certificate, a client certificate and its key. */
type TlsFlagNames<Name extends string> = readonly [
  ca: Name | CommonOptionName,
  cert: Name | CommonOptionName,
  key: Name | CommonOptionName,
];

const TLS_FLAG_NAMES: TlsFlagNames<never> = ["cacert", "client-cert", "client-key"];

/**
 * Reads the certificates for another server, which has flags of its own.
 *
 * @throws {UsageError} if a file cannot be used
 */
export function readTlsOptionsForFlags<Name extends string>(
  invocation: Invocation<never, Name>,
  names: TlsFlagNames<NoInfer<Name>>,
): TlsOptions | undefined {
  return withUsageErrors(() => readTlsOptions(invocation, names));
}

function withUsageErrors<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new UsageError(reasonOf(error));
  }
}

/** Returns the paths of the files with the token and the certificates of a command. */
export function credentialPathsOf(invocation: Invocation): string[] {
  const names = ["token-file", ...TLS_FLAG_NAMES] as const;
  return names.flatMap((name) => fileFromFlagOrEnv(invocation, name)?.path ?? []);
}

/** Whether a command has certificates, so that an endpoint without a scheme means `https`. */
export function hasCertificates(invocation: Invocation): boolean {
  return hasCaFile(invocation) || fileFromFlagOrEnv(invocation, "client-cert") !== null;
}

/** Whether the user has given a command a CA. */
export function hasCaFile(invocation: Invocation): boolean {
  return fileFromFlagOrEnv(invocation, "cacert") !== null;
}

/** Whether a command has a token. */
export function hasToken(invocation: Invocation): boolean {
  return tokenFromEnvironment(invocation) !== "" || tokenFileOf(invocation) !== null;
}

/**
 * Returns the access token in the environment, or an empty string. Under `raftkv lock`,
 * `RAFTKV_TOKEN` holds the numeric fencing token, and the access token is in `RAFTKV_ACCESS_TOKEN`.
 */
export function tokenFromEnvironment({ context }: Invocation): string {
  const given = context.env("RAFTKV_TOKEN")?.trim() ?? "";
  // A fencing token of 16 digits, as after a restore, is long enough for a root token.
  const isOwn = !/^\d{0,15}$/.test(given) && given !== context.env("RAFTKV_FENCING_TOKEN");
  return isOwn ? given : context.env("RAFTKV_ACCESS_TOKEN") ?? "";
}

function tokenOf(invocation: Invocation): string | undefined {
  const file = tokenFileOf(invocation);
  return file === null ? tokenFromEnvironment(invocation) || undefined : readToken(file);
}

/**
 * Returns the token file to use, or null. `--token-file` wins over a token in the environment,
 * which wins over `RAFTKV_TOKEN_FILE`.
 */
function tokenFileOf(invocation: Invocation) {
  const isInVariable = tokenFromEnvironment(invocation) !== "" &&
    invocation.flags.get("token-file") === undefined;
  return isInVariable ? null : fileFromFlagOrEnv(invocation, "token-file");
}

function readTlsOptions<Name extends string>(
  invocation: Invocation<never, Name>,
  names: TlsFlagNames<NoInfer<Name>>,
): TlsOptions | undefined {
  const [ca = null, cert = null, key = null] = names.map((name) =>
    fileFromFlagOrEnv(invocation, name)
  );
  if (cert !== null && key !== null) return readCertificates({ ca, cert, key });
  if (cert !== key) {
    throw new UsageError(`A client certificate needs both --${names[1]} and --${names[2]}`);
  }
  return ca === null ? undefined : { ca: readChain(ca) };
}

function fileFromFlagOrEnv<Name extends string>(
  { flags, context }: Invocation<never, Name>,
  name: NoInfer<Name> | CommonOptionName,
) {
  const flag = flags.get(name);
  if (flag !== undefined) return { path: flag, source: `--${name}` };
  const source = variableOf(name);
  const path = context.env(source) ?? "";
  return path === "" || isWithheld(path) ? null : { path, source };
}
