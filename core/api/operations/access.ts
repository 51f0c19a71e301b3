// The operations on tokens, roles and auditing. `../operations.ts` explains the notation.

/**
 * An administrative permission that a role can grant. `tokens` allows creating any token, so in
 * effect it includes all other rights.
 */
export type Right = "members" | "snapshots" | "compaction" | "tokens" | "metrics" | "audit";

/** All rights. Do not reorder them: the Raft log stores each right as its index in this list. */
export const RIGHTS: readonly Right[] = [
  "members",
  "snapshots",
  "compaction",
  "tokens",
  "metrics",
  "audit",
];

/** The operations on access tokens, roles and auditing. */
export const ACCESS_OPERATIONS = {
  auth: {
    method: "GET",
    path: "/v1/auth",
    query: "Timed",
    response: {
      "...": "AuthSettings",
      /** The access token that the request was sent with; null if it had no valid token. */
      token: "Token | null",
    },
  },
  configureAuth: {
    method: "POST",
    path: "/v1/auth",
    query: "Timed",
    body: { enabled: "boolean?", audit: "boolean?" },
    response: "Revision",
  },
  roles: {
    method: "GET",
    path: "/v1/roles",
    query: "Timed",
    response: {
      /** All roles, including the built-in role `root`. */
      roles: "Role[]",
    },
  },
  putRole: {
    method: "PUT",
    path: "/v1/roles/{name}",
    query: "Timed",
    body: { read: "string[]?", write: "string[]?", rights: "Right[]?" },
    response: "Revision",
  },
  deleteRole: {
    method: "DELETE",
    path: "/v1/roles/{name}",
    query: "Timed",
    response: "Revision",
  },
  tokens: {
    method: "GET",
    path: "/v1/tokens",
    query: "Timed",
    response: {
      /** The access tokens that the cluster stores, without their secrets. */
      tokens: "Token[]",
    },
  },
  createToken: {
    method: "POST",
    path: "/v1/tokens",
    query: "Timed",
    body: { name: "string", roles: "string[]", ttl: "integer?" },
    response: {
      "...": "Token & Revision",
      /** The secret that clients send as their bearer token. No later response contains it. */
      token: "string",
    },
  },
  bindCertificate: {
    method: "POST",
    path: "/v1/certificates",
    query: "Timed",
    body: { name: "string", roles: "string[]", ttl: "integer?", commonName: "string?" },
    response: { "...": "Token & Revision" },
  },
  revokeToken: {
    method: "DELETE",
    path: "/v1/tokens/{name}",
    query: "Timed",
    response: "Revision",
  },
  auditLog: {
    method: "GET",
    path: "/v1/audit",
    query: "Timed",
    media: { "application/x-ndjson": "A line for each change." },
  },
  lastChange: {
    method: "GET",
    path: "/v1/audit/key",
    query: { "...": "Key & Timed" },
    response: {
      /** The revision at which the key was last written. */
      modRevision: "integer",
      /** Who made that write, when and from where; null unless auditing has been on ever since. */
      author: "Author | null",
    },
  },
} as const;

/** The named JSON shapes that the operations on tokens, roles and auditing use. */
export const ACCESS_SHAPES = {
  Right: "'members' | 'snapshots' | 'compaction' | 'tokens' | 'metrics' | 'audit'",
  Permissions: {
    /** The prefixes of the keys that may be read; an empty string stands for all keys. */
    read: "string[]",
    /** The prefixes of the keys that may be written; an empty string stands for all keys. */
    write: "string[]",
    /** The administrative rights that are granted, such as `members` to change the membership. */
    rights: "Right[]",
  },
  Role: {
    "...": "Permissions",
    /** The name of the role. */
    name: "string",
  },
  Token: {
    /** The name of the access token, which is not secret. */
    name: "string",
    /** The names of the roles that the token has. */
    roles: "string[]",
    /** When the token expires (RFC 3339); null if it never does. */
    expires: "string | null",
    /** Client certificates with this common name act as the token; absent if it has a secret. */
    commonName: "string?",
  },
  AuthSettings: {
    /** Whether authentication is on, so that requests need an access token. */
    enabled: "boolean",
    /** Whether auditing is on, so that nodes record who makes each change. */
    audit: "boolean",
  },
  Author: {
    /** When the change was made (RFC 3339), by the leader's clock unless a quorum disagrees. */
    time: "string",
    /** The name of the access token that made the change; empty if the request had none. */
    token: "string",
    /** The IP address of the client; empty for a program that embeds the node. */
    address: "string",
    /** The id of the request that made the change; empty if the request had none. */
    requestId: "string",
  },
} as const;
