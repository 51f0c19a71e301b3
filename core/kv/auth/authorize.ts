// Decides who may do what, for every interface. The decision never looks at records, so a denial
// cannot tell whether a key exists.
//
// A write is authorized twice. The receiving node checks it, so that unauthorized clients cannot
// fill the log. The store checks it again when it applies the entry, so that a write cannot slip
// past the revocation of its token. A node may be behind, so it refuses a token only after a
// linearizable read. Roles and tokens are a table of the state instead of keys, so that no range,
// watch or export reaches them.

import type { Right } from "../../api/operations/access.ts";
import type { Operation, TxnRequest } from "../commands/operation.ts";
import type { EtcdOperation, EtcdTxn } from "../etcd/txn.ts";
import type { KeyRange } from "../mvcc/range.ts";
import type { Key } from "../records/key.ts";
import type { AuthToken } from "./auth_change.ts";
import type { AuthReader } from "./auth_table.ts";
import { GrantedKeys } from "./granted_keys.ts";
import type { AtomicWriteRequest } from "../commands/atomic_write.ts";

/** Whether a permission is for reading or for writing. */
export type AccessMode = "read" | "write";

/**
 * One thing that a request requires of its caller: a valid token, an administrative right, or
 * access to a key, to a range, or to all keys of a lease. For a lease, the caller must also have at
 * least one prefix in that mode, even if the lease has no keys.
 */
export type Permission =
  | { readonly kind: "token" }
  | { readonly kind: "right"; readonly right: Right }
  | { readonly kind: "key"; readonly mode: AccessMode; readonly key: Key }
  | { readonly kind: "range"; readonly mode: AccessMode; readonly range: KeyRange }
  | { readonly kind: "lease"; readonly mode: AccessMode; readonly lease: number };

/** The parts of the state that authorization reads. */
export interface AuthSource {
  /** Roles and tokens. */
  readonly auth: AuthReader;
  /** Returns the keys that are attached to a lease. */
  leaseKeys(lease: number): readonly Key[];
  /**
   * Returns the first key of a lease at or after `from`. If this method is absent, `leaseKeys` is
   * searched instead.
   */
  leaseKeyFrom?(lease: number, from: Key): Key | undefined;
}

/**
 * Returns the first permission that a caller lacks, or null if it has all.
 *
 * @param caller The caller's credential, and the wall-clock time against which a token's expiry is
 *   checked.
 */
export function authorize(
  source: AuthSource,
  needed: readonly Permission[],
  caller: { readonly credential: string; readonly nowMs: number },
): Permission | null {
  const token = source.auth.token(caller.credential, caller.nowMs);
  if (token === undefined) return { kind: "token" };
  const grants = grantsOf(source.auth, token);
  return needed.find((permission) => !isGranted(permission, grants, source)) ?? null;
}

/** Returns the permissions that a transaction needs: those of its comparisons and of both branches. */
export function txnPermissionsOf(txn: TxnRequest | EtcdTxn): readonly Permission[] {
  const needed: Permission[] = [];
  addTxnPermissions(needed, txn);
  return defaultToSomeWriteAccess(needed);
}

/** Returns the permissions that an atomic write of Deno KV needs. */
export function atomicWritePermissionsOf(write: AtomicWriteRequest): readonly Permission[] {
  const needed: Permission[] = [];
  addAtomicWritePermissions(needed, write);
  return defaultToSomeWriteAccess(needed);
}

/**
 * Returns `needed`, or if that is empty, a permission that a caller has if it may write under at
 * least one prefix. Even an empty transaction can advance the revision.
 */
function defaultToSomeWriteAccess(needed: readonly Permission[]): readonly Permission[] {
  return needed.length > 0 ? needed : [{ kind: "lease", mode: "write", lease: 0 }];
}

function addAtomicWritePermissions(
  needed: Permission[],
  { checks, mutations }: AtomicWriteRequest,
): void {
  for (const { key } of checks) needed.push({ kind: "key", mode: "read", key });
  for (const mutation of mutations) {
    // This also covers `delete_prefix`: roles grant prefixes, so access to a key includes all keys
    // that begin with it.
    const { key } = mutation;
    needed.push({ kind: "key", mode: "write", key });
    if ("operand" in mutation) needed.push({ kind: "key", mode: "read", key });
  }
}

function addTxnPermissions(
  needed: Permission[],
  { compares = [], operations, otherwise = [] }: TxnRequest | EtcdTxn,
): void {
  for (const range of compares) needed.push({ kind: "range", mode: "read", range });
  for (const operation of operations) addOperationPermissions(needed, operation);
  for (const operation of otherwise) addOperationPermissions(needed, operation);
}

function addOperationPermissions(needed: Permission[], operation: Operation | EtcdOperation): void {
  if (operation.kind === "commit") return addTxnPermissions(needed, operation);
  for (const mode of requiredAccessModes(operation)) {
    needed.push(
      "key" in operation
        ? { kind: "key", mode, key: operation.key }
        : { kind: "range", mode, range: operation },
    );
  }
  const lease = operation.kind === "put" ? operation.lease ?? 0 : 0;
  // Each lease is listed only once, since checking it is costly: its keys may lie in hundreds of
  // ranges.
  if (lease === 0 || needed.some((each) => each.kind === "lease" && each.lease === lease)) {
    return;
  }
  needed.push({ kind: "lease", mode: "write", lease });
}

function requiredAccessModes(
  operation: Exclude<Operation | EtcdOperation, { kind: "commit" }>,
): readonly AccessMode[] {
  switch (operation.kind) {
    case "get":
    case "range":
      return ["read"];
    case "increment":
      return ["write", "read"];
    case "put":
    case "delete":
    case "delete_range":
      return operation.prevKv === true ? ["write", "read"] : ["write"];
  }
}

function isGranted(permission: Permission, grants: Grants, source: AuthSource): boolean {
  if (permission.kind === "token") return true;
  if (permission.kind === "right") return grants.rights.has(permission.right);
  const keys = grants[permission.mode];
  switch (permission.kind) {
    case "key":
      return keys.has(permission.key);
    case "range":
      return keys.covers(permission.range);
    case "lease":
      return !keys.isEmpty &&
        keys.hasAll((from) =>
          source.leaseKeyFrom === undefined
            ? source.leaseKeys(permission.lease).toSorted().find((key) => key >= from)
            : source.leaseKeyFrom(permission.lease, from)
        );
  }
}

/** Everything that a token's roles allow together: the keys to read and to write, and the rights. */
interface Grants extends Readonly<Record<AccessMode, GrantedKeys>> {
  readonly rights: ReadonlySet<Right>;
}

function grantsOf(auth: AuthReader, token: AuthToken): Grants {
  let recent = grantsCache.get(auth.generation);
  const known = recent?.get(token);
  if (known !== undefined) return known;
  if (recent === undefined || recent.size === GRANTS_CACHE_TOKENS_MAX) {
    grantsCache.set(auth.generation, recent = new Map());
  }
  const roles = token.roles.map((name) => auth.role(name)!);
  const grants = {
    read: new GrantedKeys(roles.flatMap(({ read }) => read)),
    write: new GrantedKeys(roles.flatMap(({ write }) => write)),
    rights: new Set(roles.flatMap(({ rights }) => rights)),
  };
  recent.set(token, grants);
  return grants;
}

/**
 * Caches the grants of recently used tokens, until roles or tokens change
 * (`AuthReader.generation`). It affects only speed, never a decision.
 */
const grantsCache = new WeakMap<object, Map<AuthToken, Grants>>();
const GRANTS_CACHE_TOKENS_MAX = 256;
