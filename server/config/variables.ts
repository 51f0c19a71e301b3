/**
 * The `RAFTKV_*` variables, and the check for mistaken ones. Every command runs that check, so this
 * module loads nothing else of the server.
 *
 * @module
 */

import { variableOf } from "@raftkv/core/api/setting-names";
import { closestString } from "@raftkv/core/closest-string";

const PREFIX = "RAFTKV_";

const BUCKET_SECRET_NAMES = [
  "backup-key",
  "backup-key-file",
  "backup-access-key-id",
  "backup-access-key-id-file",
  "backup-secret-access-key",
  "backup-secret-access-key-file",
  "backup-session-token",
  "backup-session-token-file",
] as const;

/** The settings with `isSecret`, which have no flag. */
export const SECRET_SETTING_IDS: readonly string[] = [
  "secret",
  "root-token",
  ...BUCKET_SECRET_NAMES,
]
  .filter((id) => !id.endsWith("-file"));

/** The names of `NODE_SETTINGS`. A test finds one that is missing here. */
const SETTING_NAMES = [
  "id",
  "listen",
  "advertise",
  "data",
  "cluster",
  "join",
  "replaces",
  "heal",
  "secret",
  "secret-file",
  "root-token",
  "root-token-file",
  "allow-unauthenticated",
  "tls-cert",
  "tls-key",
  "tls-ca",
  "tls-mode",
  "tls-hosts",
  "log-level",
  "cors-origin",
  "heartbeat-ms",
  "election-timeout-ms-min",
  "election-timeout-ms-max",
  "lease-drift-ms",
  "snapshot-log-bytes-min",
  "cluster-version-max",
  "backup-dir",
  "backup-interval-ms",
  "backup-keep",
  "backup-url",
  "backup-endpoint",
  "backup-region",
  ...BUCKET_SECRET_NAMES,
  "restore",
  "memory-bytes",
  "quota-bytes",
  "history-ms-max",
  "history-revisions-max",
  "history-bytes-max",
  "connections-max",
  "header-bytes-max",
  "headers-ms-max",
  "request-ms-max",
  "answer-ms-max",
  "idle-ms-max",
  "close-ms-max",
  "etcd-txn-ops-max",
  "etcd-request-bytes-max",
  "etcd-open-member-list",
  "etcd-unasked-progress",
] as const;

/** The id of a node's setting: the name of its flag, without the dashes. */
export type SettingId = typeof SETTING_NAMES[number];

/** The variables that a user sets: those of a node, of `raftkv serve`, and of clients. */
const INPUT_VARIABLES = [
  ...SETTING_NAMES,
  ...["memory-share", "pause"],
  ...["endpoints", "token", "token-file", "cacert", "client-cert", "client-key"],
  ...["database", "etcd-password"],
].map(variableOf);

/** The variables that hold a credential of a node or a command, or name its file. */
export const CREDENTIAL_VARIABLES: readonly string[] = [
  ...["secret", "secret-file", "root-token", "root-token-file", "tls-key"],
  ...BUCKET_SECRET_NAMES,
  // A client certificate may be bound to a token.
  ...["token", "access-token", "token-file", "client-cert", "client-key", "etcd-password"],
].map(variableOf);

/** Matches the variables that `raftkv` sets for a program that it runs. */
const PROGRAM_VARIABLE_PATTERN = /^RAFTKV_(?:ACCESS_TOKEN|FENCING_TOKEN|KEY|RUN_\w+)$/;

/** Matches the variables that Kubernetes adds for each service, such as `RAFTKV_SERVICE_HOST`. */
const KUBERNETES_VARIABLE_PATTERN = /_SERVICE_(?:HOST$|PORT)|_PORT(?:$|_\d)/;

/** The advice for variables that are named after an option of an embedded node. */
const ADVICE_BY_OPTION_VARIABLE: Readonly<Record<string, string>> = {
  RAFTKV_DIRECTORY: "Did you mean RAFTKV_DATA?",
  RAFTKV_MEMBERS: "Did you mean RAFTKV_CLUSTER?",
  RAFTKV_TIMEOUT_MS: "Use --timeout, or the option `timeoutMs`",
  RAFTKV_APP_PROTECTS_API: "Use the option `appProtectsApi`",
};

/** A variable that is no setting, but was probably meant as one. */
interface MistakenVariable {
  /** Its name. */
  readonly variable: string;
  /** The problem and its remedy, to follow the name in a message. */
  readonly reason: string;
}

/**
 * Returns the names that {@linkcode findMistakenVariable} should check in this process; not all of
 * them are set. Without the permission to list all variables, these are only the names of embedded
 * options that Deno may read. It never asks for a permission.
 */
export function variableNamesToCheck(): readonly string[] {
  const isGranted = (query: { readonly variable?: string }) =>
    Deno.permissions.querySync({ name: "env", ...query }).state === "granted";
  const listed = isGranted({}) ? Object.keys(Deno.env.toObject()) : [];
  return [
    ...listed.filter((name) => name.startsWith(PREFIX)),
    ...Object.keys(ADVICE_BY_OPTION_VARIABLE).filter((variable) => isGranted({ variable })),
  ];
}

/**
 * Returns the first unknown variable that is set, and misspells, shortens or extends the name of a
 * known one or of an embedded option; null if there is none. Ignoring it could leave a store
 * unprotected, or send a write to the wrong cluster.
 *
 * @param read Returns the value of a variable.
 */
export function findMistakenVariable(
  names: readonly string[],
  read: (name: string) => string | undefined,
): MistakenVariable | null {
  for (const variable of names) {
    const isExpected = !variable.startsWith(PREFIX) || INPUT_VARIABLES.includes(variable) ||
      PROGRAM_VARIABLE_PATTERN.test(variable) || KUBERNETES_VARIABLE_PATTERN.test(variable);
    const meant = isExpected ? undefined : nearestVariable(variable.toUpperCase());
    if (meant === undefined || read(variable) === undefined) continue;
    // Windows ignores the case of names.
    const isRead = INPUT_VARIABLES.includes(variable.toUpperCase()) &&
      read(meant) === read(variable);
    if (isRead) continue;
    const advice = ADVICE_BY_OPTION_VARIABLE[meant] ?? `Did you mean ${meant}?`;
    return { variable, reason: `There is no such variable: ${advice}` };
  }
  return null;
}

function nearestVariable(variable: string): string | undefined {
  const known = [...INPUT_VARIABLES, ...Object.keys(ADVICE_BY_OPTION_VARIABLE)];
  // The common prefix would make any two short names look alike.
  const withoutPrefix = (name: string) => name.slice(PREFIX.length);
  const closest = closestString(withoutPrefix(variable), known.map(withoutPrefix));
  if (closest !== undefined) return PREFIX + closest;
  return known.find((each) => each.startsWith(`${variable}_`)) ??
    known.findLast((each) => variable.startsWith(`${each}_`));
}
