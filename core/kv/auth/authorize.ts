/**
 * Decides who may do what, for every interface. The decision never looks at records, so a denial
 * cannot tell whether a key exists.
 *
 * @module
 */

import type { Right } from "../../api/auth.ts";
import type { Command } from "../commands/command.ts";
import type { Operation, TxnRequest } from "../commands/operation.ts";
import type { KeyRange } from "../mvcc/range.ts";
import { type Key, KEY_FIRST, prefixEnd } from "../records/key.ts";
import type { AuthRole } from "./auth_change.ts";
import type { AuthReader } from "./auth_table.ts";
import type { AtomicWriteRequest } from "../commands/atomic_write.ts";

/** Reading or writing. */
export type AccessMode = "read" | "write";

/**
 * One thing that a caller may lack: a valid token, a right, or access to a key, to a range, or to all
 * keys of a lease. A lease also takes some prefix in that mode.
 */
export type Permission =
  | { readonly kind: "token" }
  | { readonly kind: "right"; readonly right: Right }
  | { readonly kind: "key"; readonly mode: AccessMode; readonly key: Key }
  | { readonly kind: "range"; readonly mode: AccessMode; readonly range: KeyRange }
  | { readonly kind: "lease"; readonly mode: AccessMode; readonly lease: number };

/** The parts of the state that decisions depend on. */
export interface AuthSource {
  /** Roles and tokens. */
  readonly auth: AuthReader;
  /** Returns the keys that are attached to a lease. */
  leaseKeys(lease: number): readonly Key[];
}

/**
 * Returns the first permission that a caller lacks, or null if it has all.
 *
 * @param caller Its credential, and the wall-clock time by which tokens expire.
 */
export function authorize(
  source: AuthSource,
  needed: readonly Permission[],
  caller: { readonly credential: string; readonly nowMs: number },
): Permission | null {
  const token = source.auth.token(caller.credential, caller.nowMs);
  if (token === undefined) return { kind: "token" };
  const roles = token.roles.map((name) => source.auth.role(name)!);
  return needed.find((permission) => !isGranted(permission, roles, source)) ?? null;
}

/** Returns the permissions of a command. A transaction needs those of both branches. */
export function permissionsOf(command: Command): readonly Permission[] {
  switch (command.kind) {
    case "commit":
    case "atomic_write": {
      const needed: Permission[] = [];
      if (command.kind === "commit") addTxn(needed, command);
      else addAtomicWrite(needed, command);
      // Even an empty transaction takes a revision.
      return needed.length > 0 ? needed : [{ kind: "lease", mode: "write", lease: 0 }];
    }
    case "open_session":
      return [];
    case "compact":
    case "maintain":
    case "set_version":
    case "set_time":
    case "set_quotas":
      return [{ kind: "right", right: "compaction" }];
    case "lease_grant":
    case "lease_keep_alive":
    case "lease_revoke":
      return [{ kind: "lease", mode: "write", lease: command.lease }];
    case "auth":
      return [{ kind: "right", right: "tokens" }];
  }
}

function addAtomicWrite(needed: Permission[], { checks, mutations }: AtomicWriteRequest): void {
  for (const { key } of checks) needed.push({ kind: "key", mode: "read", key });
  for (const mutation of mutations) {
    // A role that has a key has all keys that begin with it.
    const { key } = mutation;
    needed.push({ kind: "key", mode: "write", key });
    if ("operand" in mutation) needed.push({ kind: "key", mode: "read", key });
  }
}

function addTxn(
  needed: Permission[],
  { compares = [], operations, otherwise = [] }: TxnRequest,
): void {
  for (const range of compares) needed.push({ kind: "range", mode: "read", range });
  for (const operation of operations) addOperation(needed, operation);
  for (const operation of otherwise) addOperation(needed, operation);
}

function addOperation(needed: Permission[], operation: Operation): void {
  if (operation.kind === "commit") return addTxn(needed, operation);
  for (const mode of modesOf(operation)) {
    needed.push(
      "key" in operation
        ? { kind: "key", mode, key: operation.key }
        : { kind: "range", mode, range: operation },
    );
  }
  const lease = operation.kind === "put" ? operation.lease : undefined;
  // A lease may have thousands of keys to look at.
  if (lease === undefined || needed.some((each) => each.kind === "lease" && each.lease === lease)) {
    return;
  }
  needed.push({ kind: "lease", mode: "write", lease });
}

function modesOf(operation: Exclude<Operation, { kind: "commit" }>): readonly AccessMode[] {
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

function isGranted(
  permission: Permission,
  roles: readonly AuthRole[],
  source: AuthSource,
): boolean {
  if (permission.kind === "token") return true;
  if (permission.kind === "right") {
    return roles.some(({ rights }) => rights.includes(permission.right));
  }
  const { mode } = permission;
  const prefixes = roles.length === 1 ? roles[0]![mode] : roles.flatMap((role) => role[mode]);
  if (prefixes.includes(KEY_FIRST)) return true;
  switch (permission.kind) {
    case "key":
      return prefixOf(permission.key, prefixes) !== undefined;
    case "range":
      return covers(prefixes, permission.range);
    case "lease":
      return prefixes.length > 0 &&
        source.leaseKeys(permission.lease).every((key) => prefixOf(key, prefixes) !== undefined);
  }
}

/** Whether the start of a range, and every possible key in it, has one of the prefixes. */
function covers(prefixes: readonly Key[], { start, end }: KeyRange): boolean {
  for (let from = start;;) {
    const prefix = prefixOf(from, prefixes);
    if (prefix === undefined) return false;
    const next = prefixEnd(prefix);
    if (next === null || (end !== null && next >= end)) return true;
    from = next;
  }
}

function prefixOf(key: Key, prefixes: readonly Key[]): Key | undefined {
  return prefixes.find((prefix) => key.startsWith(prefix));
}
