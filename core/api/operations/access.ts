// The operations on tokens, roles and the audit. `../operations.ts` explains the notation.

/** A right to operate the cluster. `tokens` allows creating any token, and so includes all others. */
export type Right = "members" | "snapshots" | "compaction" | "tokens" | "metrics" | "audit";

/** All rights. The log stores a right as its position here. */
export const RIGHTS: readonly Right[] = [
  "members",
  "snapshots",
  "compaction",
  "tokens",
  "metrics",
  "audit",
];

/** The operations on tokens, roles and the audit. */
export const ACCESS_OPERATIONS = {
  auth: {
    summary: "Returns whether authentication and the audit are enabled, and the token in use.",
    method: "GET",
    path: "/v1/auth",
    subject: "Access",
    permission: "token",
    query: "Timed",
    response: {
      "...": "AuthSettings",
      /** The token of the request; null if it has no valid one. */
      token: "Token | null",
    },
  },
  configureAuth: {
    summary: "Enables or disables authentication, or the audit, for the whole cluster.",
    method: "POST",
    path: "/v1/auth",
    subject: "Access",
    permission: "tokens",
    query: "Timed",
    body: { enabled: "boolean?", audit: "boolean?" },
    response: "Revision",
  },
  roles: {
    summary: "Lists the roles.",
    method: "GET",
    path: "/v1/roles",
    subject: "Access",
    permission: "tokens",
    query: "Timed",
    response: { roles: "Role[]" },
  },
  putRole: {
    summary: "Creates or replaces a role.",
    method: "PUT",
    path: "/v1/roles/{name}",
    subject: "Access",
    permission: "tokens",
    query: "Timed",
    body: { read: "string[]?", write: "string[]?", rights: "Right[]?" },
    response: "Revision",
  },
  deleteRole: {
    summary: "Deletes a role, and takes it from all tokens.",
    method: "DELETE",
    path: "/v1/roles/{name}",
    subject: "Access",
    permission: "tokens",
    query: "Timed",
    response: "Revision",
  },
  tokens: {
    summary: "Lists the tokens, without their secrets.",
    method: "GET",
    path: "/v1/tokens",
    subject: "Access",
    permission: "tokens",
    query: "Timed",
    response: { tokens: "Token[]" },
  },
  createToken: {
    summary: "Creates a token, and returns its secret this once.",
    method: "POST",
    path: "/v1/tokens",
    subject: "Access",
    permission: "tokens",
    query: "Timed",
    body: { name: "string", roles: "string[]", ttl: "integer?" },
    response: {
      "...": "Token & Revision",
      /** The secret. No other response has it. */
      token: "string",
    },
  },
  bindCertificate: {
    summary: "Creates a token without a secret, which client certificates with a common name have.",
    method: "POST",
    path: "/v1/certificates",
    subject: "Access",
    permission: "tokens",
    query: "Timed",
    body: { name: "string", roles: "string[]", ttl: "integer?", commonName: "string?" },
    response: { "...": "Token & Revision" },
  },
  revokeToken: {
    summary: "Revokes a token. Its watches end.",
    method: "DELETE",
    path: "/v1/tokens/{name}",
    subject: "Access",
    permission: "tokens",
    query: "Timed",
    response: "Revision",
  },
  auditLog: {
    summary: "Streams the audit log of this node, the oldest line first.",
    method: "GET",
    path: "/v1/audit",
    subject: "Access",
    permission: "audit",
    query: "Timed",
    media: { "application/x-ndjson": "A line for each change." },
  },
  lastChange: {
    summary: "Returns who made the last change of a key, when and from where.",
    method: "GET",
    path: "/v1/audit/key",
    subject: "Access",
    permission: "audit",
    query: { "...": "Key & Timed" },
    response: {
      /** The revision of the key's last change. */
      modRevision: "integer",
      /** The origin of that change; null if the audit was off. */
      author: "Author | null",
    },
  },
} as const;

/** The shapes of these operations. */
export const ACCESS_SHAPES = {
  Right: "'members' | 'snapshots' | 'compaction' | 'tokens' | 'metrics' | 'audit'",
  Permissions: {
    /** The prefixes of the keys that it may read; an empty one stands for all keys. */
    read: "string[]",
    /** The prefixes of the keys that it may write. */
    write: "string[]",
    /** Its rights to operate the cluster. */
    rights: "Right[]",
  },
  Role: {
    "...": "Permissions",
    /** Its name. */
    name: "string",
  },
  Token: {
    /** Its name. */
    name: "string",
    /** The names of its roles. */
    roles: "string[]",
    /** The time at which it expires (RFC 3339); null if it does not. */
    expires: "string | null",
    /** The common name of the certificates that have it; left out if it has a secret. */
    commonName: "string?",
  },
  AuthSettings: {
    /** Whether requests need a token. */
    enabled: "boolean",
    /** Whether nodes record who changes what. */
    audit: "boolean",
  },
  Author: {
    /** The leader's time (RFC 3339). */
    time: "string",
    /** The name of the token; empty without one. */
    token: "string",
    /** The IP address of the client; empty for a program that embeds the node. */
    address: "string",
    /** The id of the request; empty without one. */
    requestId: "string",
  },
} as const;
