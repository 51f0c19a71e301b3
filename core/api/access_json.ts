// The types of roles, tokens and the audit. They repeat the fields of the table in operations/.

import type { ResponseOf, TypeOf } from "./shape.ts";

/** The content of a role. */
export interface RoleBody extends Partial<TypeOf<"Permissions">> {
  /** The prefixes of the keys that it may read; an empty one stands for all keys. */
  readonly read?: readonly string[];
  /** The prefixes of the keys that it may write. */
  readonly write?: readonly string[];
  /** Its rights to operate the cluster. */
  readonly rights?:
    readonly ("members" | "snapshots" | "compaction" | "tokens" | "metrics" | "audit")[];
}

/** A role. */
export interface RoleJson extends TypeOf<"Role"> {
  /** The prefixes of the keys that it may read; an empty one stands for all keys. */
  readonly read: readonly string[];
  /** The prefixes of the keys that it may write. */
  readonly write: readonly string[];
  /** Its rights to operate the cluster. */
  readonly rights:
    readonly ("members" | "snapshots" | "compaction" | "tokens" | "metrics" | "audit")[];
  /** Its name. */
  readonly name: string;
}

/** A token, without its secret. */
export interface TokenJson extends TypeOf<"Token"> {
  /** Its name. */
  readonly name: string;
  /** The names of its roles. */
  readonly roles: readonly string[];
  /** The time at which it expires (RFC 3339); null if it does not. */
  readonly expires: string | null;
  /** The common name of the certificates that have it; left out if it has a secret. */
  readonly commonName?: string;
}

/** A token that was just created. */
export interface NewTokenAnswer extends Omit<ResponseOf<"createToken">, "revision"> {
  /** Its name. */
  readonly name: string;
  /** The names of its roles. */
  readonly roles: readonly string[];
  /** The time at which it expires (RFC 3339); null if it does not. */
  readonly expires: string | null;
  /** The common name of the certificates that have it; left out if it has a secret. */
  readonly commonName?: string;
  /** The secret. No other response has it. */
  readonly token: string;
}

/** The switches of a cluster. */
export interface AuthSettings extends TypeOf<"AuthSettings"> {
  /** Whether requests need a token. */
  readonly enabled: boolean;
  /** Whether nodes record who changes what. */
  readonly audit: boolean;
}

/** The response of `GET /v1/auth`. */
export interface AuthAnswer extends ResponseOf<"auth"> {
  /** Whether requests need a token. */
  readonly enabled: boolean;
  /** Whether nodes record who changes what. */
  readonly audit: boolean;
  /**
   * The token of the request; null if it has no valid one.
   * @see {@linkcode TokenJson}
   */
  readonly token: TypeOf<"Token"> | null;
}

/** The origin of a change. */
export interface AuthorJson extends TypeOf<"Author"> {
  /** The leader's time (RFC 3339). */
  readonly time: string;
  /** The name of the token; empty without one. */
  readonly token: string;
  /** The IP address of the client; empty for a program that embeds the node. */
  readonly address: string;
  /** The id of the request; empty without one. */
  readonly requestId: string;
}

/** The response of `GET /v1/audit/key`. */
export interface LastChangeAnswer extends ResponseOf<"lastChange"> {
  /** The revision of the key's last change. */
  readonly modRevision: number;
  /**
   * The origin of that change; null if the audit was off.
   * @see {@linkcode AuthorJson}
   */
  readonly author: TypeOf<"Author"> | null;
}
