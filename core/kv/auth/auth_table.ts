// The roles and tokens of a store, and the authors of its keys.

import { RIGHTS } from "../../api/operations/access.ts";
import type { RefusalReason } from "../commands/result.ts";
import { type Key, KEY_FIRST } from "../records/key.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";
import { type Author, AuthorTable } from "./author_table.ts";
import type { AuthChange, AuthRole, AuthToken } from "./auth_change.ts";
import { VOUCHED } from "./caller.ts";

export type { Author };

/** Read access to settings, roles and tokens. */
export interface AuthReader {
  /**
   * Whether settings, roles or tokens were ever changed. If so, every member has confirmed that its
   * release can read them.
   */
  readonly isUsed: boolean;
  /** Whether requests need a token. */
  readonly isEnabled: boolean;
  /** Whether the authors of changes are recorded. */
  readonly isAudited: boolean;
  /**
   * An empty object that is replaced whenever a change is applied, so that a cache can detect
   * changes by its identity.
   */
  readonly generation: object;
  /** Returns a role, or undefined. */
  role(name: string): AuthRole | undefined;
  /** Returns all roles except the built-in ones, ordered by name. */
  roles(): readonly AuthRole[];
  /** Returns the token of a credential, unless it has expired by this wall-clock time. */
  token(credential: string, nowMs: number): AuthToken | undefined;
  /** Returns all stored tokens, ordered by name. */
  tokens(): readonly AuthToken[];
  /** Returns who last changed a key, and when, if the audit has recorded that. */
  authorOf(key: Key): Author | undefined;
  /**
   * Returns the settings, roles and tokens as they would be after `changes`, without modifying
   * them.
   */
  after(changes: readonly AuthChange[]): AuthReader;
}

/** The role that may do everything. It cannot be changed. */
export const ROOT_ROLE: AuthRole = {
  name: "root",
  read: [KEY_FIRST],
  write: [KEY_FIRST],
  rights: RIGHTS,
};

const MEMBER_ROLE: AuthRole = { name: VOUCHED.member, read: [], write: [], rights: ["members"] };
const BUILT_IN_ROLES = new Map([ROOT_ROLE, MEMBER_ROLE].map((role) => [role.name, role]));

const BUILT_IN_TOKENS = new Map<string, AuthToken>([
  { name: VOUCHED.root, roles: [ROOT_ROLE.name] },
  { name: VOUCHED.member, roles: [MEMBER_ROLE.name] },
  { name: VOUCHED.visitor, roles: [] },
].map((token) => [token.name, { ...token, hash: token.name, expiresMs: 0 }]));

const ROLES_MAX = 1_000;
const TOKENS_MAX = 10_000;

/** The replicated access state: settings, roles, tokens, and the audit's author of each key. */
export class AuthTable implements AuthReader {
  isUsed = false;
  isEnabled = false;
  isAudited = false;
  generation: object = {};
  /** The authors of the present keys that were written since the audit began. */
  authors: AuthorTable = new AuthorTable();
  readonly #roles = new MemoryCountingMap<AuthRole>((
    { name, read, write },
  ) => [name, ...read, ...write]);
  /** The tokens, keyed by their hash. */
  readonly #tokens = new MemoryCountingMap<AuthToken>((
    { name, hash, roles },
  ) => [name, hash, ...roles]);
  /** The hashes of the tokens, by name. */
  readonly #hashes = new Map<string, string>();

  /** The memory of roles, tokens and authors. */
  get memoryBytes(): number {
    return this.#roles.memoryBytes + this.#tokens.memoryBytes + this.authors.memoryBytes;
  }

  role(name: string): AuthRole | undefined {
    return BUILT_IN_ROLES.get(name) ?? this.#roles.get(name);
  }

  roles(): readonly AuthRole[] {
    return [...this.#roles.values()].sort(byName);
  }

  token(credential: string, nowMs: number): AuthToken | undefined {
    const token = this.#tokens.get(credential) ?? BUILT_IN_TOKENS.get(credential);
    return token === undefined || hasExpired(token, nowMs) ? undefined : token;
  }

  tokens(): readonly AuthToken[] {
    return [...this.#tokens.values()].sort(byName);
  }

  authorOf(key: Key): Author | undefined {
    return this.authors.get(key);
  }

  after(changes: readonly AuthChange[]): AuthReader {
    const table = new AuthTable();
    for (const change of [...this.capture(), ...changes]) table.apply(change);
    return table;
  }

  /** Applies a change and returns null, or returns the reason for refusing it and changes nothing. */
  apply(change: AuthChange): RefusalReason | null {
    const refusal = this.#change(change);
    if (refusal !== null) return refusal;
    this.isUsed = true;
    this.generation = {};
    return null;
  }

  /** Deletes the tokens that have expired by this wall-clock time. */
  dropExpired(nowMs: number): void {
    for (const token of this.#tokens.values()) {
      if (hasExpired(token, nowMs)) this.#revoke(token.name);
    }
  }

  /**
   * Returns a list of changes that rebuilds this table from an empty one, apart from the authors of
   * keys.
   */
  capture(): readonly AuthChange[] {
    if (!this.isUsed) return [];
    return [
      { kind: "settings", enabled: this.isEnabled, audit: this.isAudited },
      ...this.roles().map((role) => ({ kind: "put_role", role } as const)),
      ...this.tokens().map((token) => ({ kind: "create_token", token } as const)),
    ];
  }

  #change(change: AuthChange): RefusalReason | null {
    switch (change.kind) {
      case "settings":
        this.isEnabled = change.enabled ?? this.isEnabled;
        this.isAudited = change.audit ?? this.isAudited;
        // Without the audit, later writes would leave the recorded authors stale, so they are
        // cleared.
        if (!this.isAudited) this.authors = new AuthorTable();
        return null;
      case "put_role":
        if (this.#roles.size >= ROLES_MAX && !this.#roles.has(change.role.name)) return "auth_full";
        this.#roles.set(change.role.name, change.role);
        return null;
      case "delete_role":
        return this.#deleteRole(change.name);
      case "create_token":
        return this.#create(change.token);
      case "revoke_token":
        return this.#revoke(change.name);
    }
  }

  #deleteRole(name: string): RefusalReason | null {
    if (!this.#roles.delete(name)) return "role_not_found";
    // A later role of the same name must not give these tokens anything.
    for (const [hash, token] of this.#tokens) {
      if (!token.roles.includes(name)) continue;
      this.#tokens.set(hash, { ...token, roles: token.roles.filter((role) => role !== name) });
    }
    return null;
  }

  #create(token: AuthToken): RefusalReason | null {
    if (token.roles.some((name) => this.role(name) === undefined)) return "role_not_found";
    if (this.#hashes.has(token.name) || this.#tokens.has(token.hash)) return "token_exists";
    if (this.#tokens.size >= TOKENS_MAX) return "auth_full";
    this.#tokens.set(token.hash, token);
    this.#hashes.set(token.name, token.hash);
    return null;
  }

  #revoke(name: string): RefusalReason | null {
    const hash = this.#hashes.get(name);
    if (hash === undefined) return "token_not_found";
    this.#hashes.delete(name);
    this.#tokens.delete(hash);
    return null;
  }
}

/** A map of roles or tokens that keeps a running total of their memory. */
class MemoryCountingMap<Item> extends Map<string, Item> {
  memoryBytes = 0;
  readonly #stringsOf: (item: Item) => readonly string[];

  constructor(stringsOf: (item: Item) => readonly string[]) {
    super();
    this.#stringsOf = stringsOf;
  }

  override set(key: string, item: Item): this {
    this.memoryBytes += this.#sizeBytesOf(item) - this.#sizeBytesOf(this.get(key));
    return super.set(key, item);
  }

  override delete(key: string): boolean {
    this.memoryBytes -= this.#sizeBytesOf(this.get(key));
    return super.delete(key);
  }

  #sizeBytesOf(item: Item | undefined): number {
    if (item === undefined) return 0;
    const { authItem, string } = HEAP_OVERHEAD_BYTES_BY_ITEM;
    return authItem + this.#stringsOf(item).reduce((sum, { length }) => sum + string + length, 0);
  }
}

function hasExpired({ expiresMs }: AuthToken, nowMs: number): boolean {
  return expiresMs !== 0 && expiresMs <= nowMs;
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1;
}
