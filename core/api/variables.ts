/**
 * The `RAFTKV_*` variables, and the check for mistaken ones that the command line, a member and the
 * preload of Deno KV share.
 *
 * @module
 */

import { closestString } from "../closest_string.ts";
import { variableOf } from "./setting_names.ts";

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

/** The variables without which a client uses the local cluster, or the default database. */
const DESTINATION_VARIABLES = ["endpoints", "database"].map(variableOf);

/**
 * The credentials without which a node would start all the same, and admit anyone. It fails by
 * itself if it lacks another one.
 */
const PROTECTING_NAMES = ["secret", "secret-file", "root-token", "root-token-file"];

/** The variables in which `raftkv run` leaves a placeholder, so that a node can tell that it lacks them. */
export const PLACEHOLDER_VARIABLES: readonly string[] = PROTECTING_NAMES.map(variableOf);

/** The beginning of such a placeholder. */
export const WITHHELD = "withheld by raftkv run";

/** Whether a value is the placeholder of a credential that `raftkv run` has withheld. */
export function isWithheld(value: unknown): boolean {
  return typeof value === "string" && value.startsWith(WITHHELD);
}

/** The variables that hold a credential of a node or a command, or name its file. */
export const CREDENTIAL_VARIABLES: readonly string[] = [
  ...PROTECTING_NAMES,
  "tls-key",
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

/** A variable that would not have the effect that its user expects. */
interface MistakenVariable {
  /** Its name. */
  readonly variable: string;
  /** The problem and its remedy, to follow the name in a message. */
  readonly reason: string;
}

/** The parts of `Deno` that list the variables. */
interface Runtime {
  readonly env: { toObject(): object };
  readonly permissions: {
    querySync(query: { name: "env"; variable?: string }): { readonly state: string };
  };
}

/**
 * Returns the names that {@linkcode findMistakenVariable} should check in this process; not all of
 * them are set. Without the permission to list all variables, these are the few that are known to
 * need a check, if Deno may read them. It never asks for a permission.
 */
export function variableNamesToCheck({ env, permissions }: Runtime): readonly string[] {
  const isGranted = (query: { readonly variable?: string }) =>
    permissions.querySync({ name: "env", ...query }).state === "granted";
  const listed = isGranted({}) ? Object.keys(env.toObject()) : [];
  return [
    ...listed.filter((name) => name.startsWith(PREFIX)),
    ...[...DESTINATION_VARIABLES, ...Object.keys(ADVICE_BY_OPTION_VARIABLE)]
      .filter((variable) => isGranted({ variable })),
  ];
}

/**
 * Returns the first variable that is set by mistake; null if there is none. Either it chooses a
 * cluster or database and is empty, or it misspells, shortens or extends the name of a known one or
 * of an embedded option. Ignoring it could leave a store unprotected, or send a write to the wrong one.
 *
 * @param read Returns the value of a variable.
 */
export function findMistakenVariable(
  names: readonly string[],
  read: (name: string) => string | undefined,
): MistakenVariable | null {
  for (const variable of names) {
    if (DESTINATION_VARIABLES.includes(variable) && /^[\s,]*$/.test(read(variable) ?? "unset")) {
      return { variable, reason: "It is empty: Give it a value, or unset it" };
    }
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
