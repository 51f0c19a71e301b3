// Public types for roles, access tokens and auditing. They repeat the fields of the table in
// operations/, for the reason that json.ts gives.

import type { ResponseOf, TypeOf } from "./shape.ts";

/** Body of `PUT /v1/roles/{name}`: the permissions of a role. An omitted list counts as empty. */
export interface RoleBody extends Partial<TypeOf<"Permissions">> {
  /** The prefixes of the keys that may be read; an empty string stands for all keys. */
  readonly read?: readonly string[];
  /** The prefixes of the keys that may be written; an empty string stands for all keys. */
  readonly write?: readonly string[];
  /** The administrative rights that are granted, such as `members` to change the membership. */
  readonly rights?:
    readonly ("members" | "snapshots" | "compaction" | "tokens" | "metrics" | "audit")[];
}

/** A role: a named set of permissions that access tokens can be given. */
export interface RoleJson extends TypeOf<"Role"> {
  /** The prefixes of the keys that may be read; an empty string stands for all keys. */
  readonly read: readonly string[];
  /** The prefixes of the keys that may be written; an empty string stands for all keys. */
  readonly write: readonly string[];
  /** The administrative rights that are granted, such as `members` to change the membership. */
  readonly rights:
    readonly ("members" | "snapshots" | "compaction" | "tokens" | "metrics" | "audit")[];
  /** The name of the role. */
  readonly name: string;
}

/** An access token as the API lists it, without its secret. */
export interface TokenJson extends TypeOf<"Token"> {
  /** The name of the access token, which is not secret. */
  readonly name: string;
  /** The names of the roles that the token has. */
  readonly roles: readonly string[];
  /** When the token expires (RFC 3339); null if it never does. */
  readonly expires: string | null;
  /** Client certificates with this common name act as the token; absent if it has a secret. */
  readonly commonName?: string;
}

/** A newly created access token, including the secret that is returned only this once. */
export interface NewTokenAnswer extends Omit<ResponseOf<"createToken">, "revision"> {
  /** The name of the access token, which is not secret. */
  readonly name: string;
  /** The names of the roles that the token has. */
  readonly roles: readonly string[];
  /** When the token expires (RFC 3339); null if it never does. */
  readonly expires: string | null;
  /** Client certificates with this common name act as the token; absent if it has a secret. */
  readonly commonName?: string;
  /** The secret that clients send as their bearer token. No later response contains it. */
  readonly token: string;
}

/** The cluster-wide settings that turn authentication and auditing on or off. */
export interface AuthSettings extends TypeOf<"AuthSettings"> {
  /** Whether authentication is on, so that requests need an access token. */
  readonly enabled: boolean;
  /** Whether auditing is on, so that nodes record who makes each change. */
  readonly audit: boolean;
}

/** Response to `GET /v1/auth`: the cluster's auth settings, and the caller's own token. */
export interface AuthAnswer extends ResponseOf<"auth"> {
  /** Whether authentication is on, so that requests need an access token. */
  readonly enabled: boolean;
  /** Whether auditing is on, so that nodes record who makes each change. */
  readonly audit: boolean;
  /**
   * The access token that the request was sent with; null if it had no valid token.
   * @see {@linkcode TokenJson}
   */
  readonly token: TypeOf<"Token"> | null;
}

/** Who changed a key, when and from where, as recorded while auditing is on. */
export interface AuthorJson extends TypeOf<"Author"> {
  /** When the change was made (RFC 3339), by the leader's clock unless a quorum disagrees. */
  readonly time: string;
  /** The name of the access token that made the change; empty if the request had none. */
  readonly token: string;
  /** The IP address of the client; empty for a program that embeds the node. */
  readonly address: string;
  /** The id of the request that made the change; empty if the request had none. */
  readonly requestId: string;
}

/** Response to `GET /v1/audit/key`: who last changed a key. */
export interface LastChangeAnswer extends ResponseOf<"lastChange"> {
  /** The revision at which the key was last written. */
  readonly modRevision: number;
  /**
   * Who made that write, when and from where; null unless auditing has been on ever since.
   * @see {@linkcode AuthorJson}
   */
  readonly author: TypeOf<"Author"> | null;
}
