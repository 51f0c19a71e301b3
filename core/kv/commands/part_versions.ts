// The first version of the state that supports each part of a command: each kind of operation,
// comparison, mutation and access change. An older release skips the whole command if it does not
// know one part. A new kind of part does not compile without a line here.

import type { AuthChange } from "../auth/auth_change.ts";
import { commonNameOf } from "../auth/certificate.ts";
import type { EtcdCompare, EtcdOperation, EtcdTxn } from "../etcd/txn.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import type { AtomicWriteRequest, KeyMutation } from "./atomic_write.ts";
import type { CompareTarget, Operation, TxnRequest } from "./operation.ts";

type FirstVersionByKind<Kind extends string> = Readonly<Record<Kind, number>>;

const { first, extended, etcd } = STATE_VERSIONS;

const OPERATION_VERSIONS: FirstVersionByKind<Operation["kind"]> = {
  put: first,
  delete: first,
  delete_range: first,
  get: first,
  range: first,
  increment: first,
  commit: first,
};

const COMPARE_TARGET_VERSIONS: FirstVersionByKind<CompareTarget> = {
  value: first,
  version: first,
  create: first,
  mod: first,
  lease: first,
  count: first,
};

const MUTATION_VERSIONS: FirstVersionByKind<KeyMutation["kind"]> = {
  set: extended,
  set_versionstamped: extended,
  delete: extended,
  delete_prefix: extended,
  sum: extended,
  min: extended,
  max: extended,
};

const AUTH_CHANGE_VERSIONS: FirstVersionByKind<AuthChange["kind"]> = {
  settings: extended,
  put_role: extended,
  delete_role: extended,
  create_token: extended,
  revoke_token: extended,
};

const ETCD_OPERATION_VERSIONS: FirstVersionByKind<EtcdOperation["kind"]> = {
  put: etcd,
  delete_range: etcd,
  range: etcd,
  commit: etcd,
};

const ETCD_COMPARE_TARGET_VERSIONS: FirstVersionByKind<EtcdCompare["target"]> = {
  value: etcd,
  version: etcd,
  create: etcd,
  mod: etcd,
  lease: etcd,
};

/**
 * For each kind of operation, comparison, mutation and access change, the first version of the
 * state that supports it.
 */
export const FIRST_VERSIONS_OF_COMMAND_PARTS: Readonly<Record<string, FirstVersionByKind<string>>> =
  {
    operation: OPERATION_VERSIONS,
    compare: COMPARE_TARGET_VERSIONS,
    mutation: MUTATION_VERSIONS,
    auth: AUTH_CHANGE_VERSIONS,
    etcdOperation: ETCD_OPERATION_VERSIONS,
    etcdCompare: ETCD_COMPARE_TARGET_VERSIONS,
  };

/**
 * Returns the first version of the state that supports all comparisons and operations of a
 * transaction.
 */
export function versionRequiredByTxn(
  { compares = [], operations, otherwise = [] }: TxnRequest,
): number {
  return Math.max(
    highestVersionOf(compares, ({ target }) => COMPARE_TARGET_VERSIONS[target]),
    highestVersionOf(operations, versionRequiredByOperation),
    highestVersionOf(otherwise, versionRequiredByOperation),
  );
}

function versionRequiredByOperation(operation: Operation): number {
  const version = OPERATION_VERSIONS[operation.kind];
  return operation.kind === "commit" ? Math.max(version, versionRequiredByTxn(operation)) : version;
}

/**
 * Returns the first version of the state that supports all comparisons and operations of an etcd
 * transaction.
 */
export function versionRequiredByEtcdTxn({ compares, operations, otherwise }: EtcdTxn): number {
  return Math.max(
    highestVersionOf(compares, ({ target }) => ETCD_COMPARE_TARGET_VERSIONS[target]),
    highestVersionOf(operations, versionRequiredByEtcdOperation),
    highestVersionOf(otherwise, versionRequiredByEtcdOperation),
  );
}

function versionRequiredByEtcdOperation(operation: EtcdOperation): number {
  const version = ETCD_OPERATION_VERSIONS[operation.kind];
  return operation.kind === "commit"
    ? Math.max(version, versionRequiredByEtcdTxn(operation))
    : version;
}

/** Returns the first version of the state that supports all mutations of a Deno KV atomic write. */
export function versionRequiredByAtomicWrite({ mutations }: AtomicWriteRequest): number {
  return highestVersionOf(mutations, ({ kind }) => MUTATION_VERSIONS[kind]);
}

/**
 * Returns the first version of the state that supports this change of access settings, roles or
 * tokens.
 */
export function versionRequiredByAuthChange(change: AuthChange): number {
  // An older node would store a token that is bound to a client certificate, but would never
  // authenticate anyone with it.
  const isBinding = change.kind === "create_token" && commonNameOf(change.token.hash) !== null;
  return isBinding ? etcd : AUTH_CHANGE_VERSIONS[change.kind];
}

function highestVersionOf<Part>(parts: readonly Part[], versionOf: (part: Part) => number): number {
  let version = first;
  for (const part of parts) version = Math.max(version, versionOf(part));
  return version;
}
