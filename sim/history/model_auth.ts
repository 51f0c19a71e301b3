// Access control in the model store (`model_store.ts`), the simple second implementation that the
// real store is compared with. `ModelAuth` keeps the settings, roles and tokens. `Grants` decides
// whether a token's roles permit a command.

import {
  type AuthChange,
  type AuthRole,
  type AuthToken,
  type Command,
  type EtcdOperation,
  type EtcdTxn,
  type Key,
  type KeyRange,
  type LeaderCommand,
  type Operation,
  prefixEnd,
  type RefusalReason,
  ROOT_ROLE,
  VOUCHED,
} from "@raftkv/core/kv";
import { isWithin } from "./kv_operation.ts";

const ROOT_TOKEN: AuthToken = {
  name: VOUCHED.root,
  hash: VOUCHED.root,
  roles: [ROOT_ROLE.name],
  expiresMs: 0,
};

/** Returns the keys that are attached to a lease. */
type LeaseKeysLookup = (lease: number) => readonly Key[];

/** The access settings, roles and tokens of the model store. */
export class ModelAuth {
  /** Whether commands need a token. */
  isEnabled = false;
  /** Whether the audit is on, so that the store records the author of each change. */
  isAudited = false;
  /** The roles, without the built-in root role. */
  roles: readonly AuthRole[] = [];
  /** The tokens. An expired token stays in this list until the next call of `apply`. */
  tokens: readonly AuthToken[] = [];

  /** Returns the token of a credential, or undefined if there is none that is valid at `dateMs`. */
  tokenOf(credential: string, dateMs: number): AuthToken | undefined {
    return [ROOT_TOKEN, ...this.#validAt(dateMs)].find(({ hash }) => hash === credential);
  }

  /** Returns the combined permissions of a token's roles. */
  grantsOf({ roles: names }: AuthToken, keysOf: LeaseKeysLookup): Grants {
    return new Grants(
      [ROOT_ROLE, ...this.roles].filter(({ name }) => names.includes(name)),
      keysOf,
    );
  }

  /** Deletes the expired tokens. Then applies a change, or returns the reason for refusing it. */
  apply(change: AuthChange, dateMs: number): RefusalReason | null {
    this.tokens = this.#validAt(dateMs);
    const { roles, tokens } = this;
    switch (change.kind) {
      case "settings":
        if (change.enabled !== null) this.isEnabled = change.enabled;
        if (change.audit !== null) this.isAudited = change.audit;
        return null;
      case "put_role":
        this.roles = [...roles.filter(({ name }) => name !== change.role.name), change.role];
        return null;
      case "delete_role":
        this.roles = roles.filter(({ name }) => name !== change.name);
        if (this.roles.length === roles.length) return "role_not_found";
        this.tokens = tokens.map((token) => {
          return { ...token, roles: token.roles.filter((name) => name !== change.name) };
        });
        return null;
      case "create_token": {
        const { token } = change;
        const known = [ROOT_ROLE, ...roles].map(({ name }) => name);
        if (!token.roles.every((name) => known.includes(name))) return "role_not_found";
        const isTaken = tokens.some(({ name, hash }) => name === token.name || hash === token.hash);
        if (isTaken) return "token_exists";
        this.tokens = [...tokens, token];
        return null;
      }
      case "revoke_token":
        this.tokens = tokens.filter(({ name }) => name !== change.name);
        return this.tokens.length === tokens.length ? "token_not_found" : null;
    }
  }

  #validAt(dateMs: number): AuthToken[] {
    return this.tokens.filter(({ expiresMs }) => expiresMs === 0 || dateMs < expiresMs);
  }
}

/** The combined permissions of some roles: prefixes to read, prefixes to write, and rights. */
class Grants {
  readonly #read: readonly Key[];
  readonly #write: readonly Key[];
  readonly #rights: AuthRole["rights"];
  readonly #keysOf: LeaseKeysLookup;
  readonly #leases = new Map<number, boolean>();

  /**
   * Combines the roles. Use an instance for one command only, because it caches whether the roles
   * may use each lease.
   */
  constructor(roles: readonly AuthRole[], keysOf: LeaseKeysLookup) {
    this.#read = roles.flatMap(({ read }) => read);
    this.#write = roles.flatMap(({ write }) => write);
    this.#rights = roles.flatMap(({ rights }) => rights);
    this.#keysOf = keysOf;
  }

  /** Whether the roles permit a command. Both branches of a transaction must be permitted. */
  allow(command: Exclude<Command, LeaderCommand>): boolean {
    switch (command.kind) {
      case "open_session":
        return true;
      case "auth":
        return this.#rights.includes("tokens");
      case "raise_revision":
        return this.#rights.includes("compaction") && this.#write.includes("" as Key);
      case "compact":
      case "etcd_compact":
        return this.#rights.includes("compaction");
      case "lease_grant":
      case "etcd_lease_grant":
      case "lease_keep_alive":
      case "lease_revoke":
        return this.#allowLease(command.lease);
      case "commit":
        return this.#allowOperation(command);
      case "etcd_txn":
        // A transaction that names no key requires permission to write at least one prefix.
        return this.#allowOperation({ ...command, kind: "commit" }) &&
          (namesAtLeastOneKey(command) || this.#write.length > 0);
      case "atomic_write": {
        const { checks, mutations } = command;
        const read = [...checks, ...mutations.filter((mutation) => "operand" in mutation)];
        return read.every((each) => isCoveredByPrefixes(this.#read, each)) &&
          mutations.every((each) => isCoveredByPrefixes(this.#write, each));
      }
    }
  }

  #allowOperation(operation: Operation | EtcdOperation): boolean {
    if (operation.kind === "commit") {
      const { compares = [], operations, otherwise = [] } = operation;
      return compares.every((compare) => isCoveredByPrefixes(this.#read, compare)) &&
        [...operations, ...otherwise].every((each) => this.#allowOperation(each));
    }
    const mayRead = isCoveredByPrefixes(this.#read, operation);
    if (operation.kind === "get" || operation.kind === "range") return mayRead;
    const reveals = operation.kind === "increment" || operation.prevKv === true;
    const lease = operation.kind === "put" ? operation.lease ?? 0 : 0;
    return isCoveredByPrefixes(this.#write, operation) && (mayRead || !reveals) &&
      (lease === 0 || this.#allowLease(lease));
  }

  /**
   * Whether the roles may write at least one prefix, and every key that is attached to the lease.
   */
  #allowLease(lease: number): boolean {
    const isAllowed = this.#leases.get(lease) ??
      (this.#write.length > 0 &&
        this.#keysOf(lease).every((key) => isCoveredByPrefixes(this.#write, { key })));
    this.#leases.set(lease, isAllowed);
    return isAllowed;
  }
}

function namesAtLeastOneKey({ compares, operations, otherwise }: EtcdTxn): boolean {
  return compares.length > 0 ||
    [...operations, ...otherwise].some((each) =>
      each.kind !== "commit" || namesAtLeastOneKey(each)
    );
}

/** Whether the key, or every possible key in the range, begins with one of the prefixes. */
function isCoveredByPrefixes(
  prefixes: readonly Key[],
  target: { readonly key: Key } | KeyRange,
): boolean {
  if ("key" in target) return prefixes.some((prefix) => target.key.startsWith(prefix));
  // An uncovered part of the range can begin only at the start of the range or where a prefix ends,
  // so it is enough to test those keys.
  const ends = prefixes.map(prefixEnd).filter((end) => end !== null);
  return [target.start, ...ends.filter((end) => isWithin(target, end))]
    .every((key) => isCoveredByPrefixes(prefixes, { key }));
}
