// Checks that refuse a start which would expose the store. They tell the operator at once what is
// wrong. Where they cannot know, the node starts, and its `Guard` still requires tokens.

import { isIndexOfRestoredStore } from "@raftkv/core/identity";
import { authChangeIn, type AuthReader } from "@raftkv/core/kv";
import {
  type DurableState,
  isCorrupt,
  isStateLost,
  type Member,
  recoveredLastIndex,
  type StoredEntry,
} from "@raftkv/core/raft";
import { ConfigError } from "../config/config_sources.ts";
import { requiresTokensAtAddress } from "../config/open_access.ts";
import { servesWithoutToken } from "../membership/members_client.ts";
import type { ReplicatedMachine } from "./replicated_machine.ts";
import {
  type DirectoryState,
  healsWhenEmpty,
  type IdentityWithOrigin,
  type StartContext,
} from "./start_mode.ts";
import { describeSecret } from "../config/security.ts";
import type { SettingNames } from "../config/setting_names.ts";

type MachineAuth = Pick<ReplicatedMachine<unknown>, "auth">;

/**
 * Checks a node without data, before it creates its directory or is added to a cluster.
 *
 * @throws {ConfigError} if it must require tokens, and would found or join a store without them; or
 *   if it has a root token and peers, but no secret
 */
export async function checkAccessOfEmptyNode(
  start: StartContext,
  { owner, auth }: Pick<DirectoryState, "owner"> & MachineAuth,
): Promise<void> {
  if (hasListedPeers(start)) requireSharedCredentials(start);
  if (owner !== null) return;
  requireSecretForTokensAndPeers(start);
  if (auth === undefined || !dependsOnStoreForTokens(start)) return;
  const { config, config: { members, dataDirectory }, urls } = start;
  const mayJoin = urls.length > 0 || (healsWhenEmpty(config) && dataDirectory !== null);
  if (!mayJoin) throw openStoreError(start, "the new store would have no authentication");
  const request = { ...start, timeoutMs: OPEN_CLUSTER_PROBE_TIMEOUT_MS };
  const others = [...urls, ...members.map(({ url }) => url)];
  const areOpen = await Promise.all(others.map((url) => servesWithoutToken(url, request)));
  if (areOpen.includes(true)) throw openStoreError(start, "its cluster has authentication off");
}

/**
 * Checks a node before it takes part in a restore, and so moves its files aside.
 *
 * @throws {ConfigError} if it has peers, and credentials that they do not share
 */
export function checkAccessBeforeRestore(start: StartContext): void {
  if (hasListedPeers(start)) requireSharedCredentials(start);
}

/**
 * Checks a restored store that has not served yet. It is a new cluster, and so can still get a secret.
 *
 * @throws {ConfigError} if it has tokens and peers, but the node has no secret
 */
export function requireSecretForRestoredTokens(
  { credentials, config: { names } }: StartContext,
  { auth, members }: { readonly auth: AuthReader | undefined; readonly members: readonly Member[] },
): void {
  const hasTokens = auth?.isEnabled === true || credentials.hasRootToken;
  if (!hasTokens || members.length < 2 || credentials.secrets.length > 0) return;
  throw new ConfigError(
    names.sourceOf("secret-file"),
    `The restored store has tokens and peers, so ${secretAdvice(names)}`,
  );
}

function hasListedPeers({ config }: StartContext): boolean {
  return config.join.length > 0 || config.members.length > 1;
}

/**
 * Checks the snapshot, which the machine has restored, and the log after it.
 *
 * @throws {ConfigError} if the node must require tokens, and its store has authentication off; or if
 *   it has peers, and credentials that they do not share
 */
export function checkAccessOfStore(
  start: StartContext,
  { identity, recovered, startEntries, logged, auth }: MachineAuth & {
    readonly identity: IdentityWithOrigin;
    readonly recovered: DurableState;
    readonly startEntries: readonly StoredEntry[];
    readonly logged: readonly Member[] | null;
  },
): void {
  if (logged === null ? identity.origin !== "founder" : logged.length > 1) {
    requireSharedCredentials(start);
  }
  const lastIndex = recoveredLastIndex(recovered);
  // The first leader of a restored store records the members' directories.
  const isNew = isIndexOfRestoredStore(lastIndex) && recovered.snapshot?.last.index === lastIndex &&
    recovered.snapshot.configuration.members.every(({ incarnation }) => incarnation === undefined);
  if (isNew) requireSecretForRestoredTokens(start, { auth: auth?.(), members: logged ?? [] });
  if (auth === undefined || !dependsOnStoreForTokens(start)) return;
  // The entry that enabled authentication may be among those that the node has lost or not received.
  const isCatchingUp = identity.origin !== "founder" &&
    !logged?.some(({ id }) => id === identity.nodeId);
  if (isCatchingUp || isStateLost(recovered)) return;
  const changes = [];
  for (const entry of startEntries) {
    if (isCorrupt(entry)) return;
    const change = entry.kind === "command" ? authChangeIn(entry.payload) : null;
    if (change !== null) changes.push(change);
  }
  if (auth().after(changes).isEnabled) return;
  throw openStoreError(start, "its store has authentication off");
}

/**
 * Checks the member of an app that has peers. They would refuse a secret that it has drawn itself.
 * Without a root token it requires tokens, though they may admit anyone.
 */
function requireSharedCredentials({ config, credentials }: StartContext): void {
  if (config.appToken === undefined) return;
  const { names } = config;
  const advice = "Not set: Give all members of a cluster the same";
  if (config.isSecretRandom === true) {
    throw new ConfigError(names.sourceOf("secret"), `${advice} secret`);
  }
  if (credentials.hasRootToken || config.allowUnauthenticated !== undefined) return;
  throw new ConfigError(
    names.sourceOf("root-token"),
    `${advice} root token, which at once locks out all clients without tokens. Or, to let anyone ` +
      `use the store, set ${
        names.of("allow-unauthenticated")
      } to its host names, such as "localhost"`,
  );
}

/**
 * A node with data is exempt, because a running cluster cannot get a secret node by node. Its health
 * report has a critical finding instead.
 */
function requireSecretForTokensAndPeers({ config, credentials, urls }: StartContext): void {
  const hasPeers = config.members.length > 1 || urls.length > 0;
  if (!hasPeers || !credentials.hasRootToken || credentials.secrets.length > 0) return;
  throw new ConfigError(
    config.names.sourceOf(config.members.length > 1 ? "cluster" : "join"),
    `With a root token and peers, ${secretAdvice(config.names)}`,
  );
}

function secretAdvice(names: SettingNames): string {
  return `the node needs a ${describeSecret(names)}, or any local ` +
    "process could connect as a member. Give all members the same one";
}

const OPEN_CLUSTER_PROBE_TIMEOUT_MS = 1_000;

/** Whether the node must require tokens, and only its store could have one that it admits. */
function dependsOnStoreForTokens({ config, credentials }: StartContext): boolean {
  return requiresTokensAtAddress(config) && !credentials.hasRootToken &&
    config.appToken === undefined;
}

function openStoreError({ config: { host, names } }: StartContext, problem: string): ConfigError {
  return new ConfigError(
    names.sourceOf("listen"),
    `Other machines can reach ${host}, and ${problem}. Give the node a root token ` +
      `(${names.of("root-token")} or ${
        names.of("root-token-file")
      }), which at once locks out all ` +
      "clients without tokens. Or, to let anyone use the store, set " +
      `${names.of("allow-unauthenticated")} to the host names ` +
      'under which clients reach it, such as "localhost", or to "*" for all',
  );
}
