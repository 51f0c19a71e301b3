// Operations on tokens, roles and the audit.

import {
  ADD_SECRET_STEPS,
  ApiError,
  type AuthAnswer,
  type LastChangeAnswer,
  RIGHTS,
} from "@raftkv/core/api";
import {
  type AuthChange,
  type AuthToken,
  certificateCredential,
  type Permission,
  ROOT_ROLE,
} from "@raftkv/core/kv";
import * as z from "zod";
import { hashToken, newToken } from "../auth/tokens.ts";
import { authorJson, roleJson, tokenJson } from "../json/auth_json.ts";
import {
  addZodIssue,
  type CallFields,
  callOptionsOf,
  enumSchema,
  integerSchema,
  key,
  rangeBoundSchema,
  strictBooleanSchema,
  textSchema,
  timeout,
  zodErrorOption,
} from "./fields.ts";
import { messageSchema, requestSchema, storeOperation } from "./operation.ts";
import { readCall } from "./read.ts";
import type { CallContext, ProposeCall, ServiceResponse } from "../service/calls/service_call.ts";
import {
  finishTextIfOneStep,
  joinWithCommas,
  type TextBuildingSteps,
} from "../json/chunked_text.ts";

/** The permission to list and change roles and tokens. */
export const TOKENS_PERMISSION: Permission = { kind: "right", right: "tokens" };

/** The permission to read the audit. */
export const AUDIT_PERMISSION: Permission = { kind: "right", right: "audit" };

const PREFIXES_PER_ROLE_MAX = 64;
const ROLES_PER_TOKEN_MAX = 16;
const TEN_YEARS_SECONDS = 315_360_000;

const tokenOrRoleNameSchema = textSchema.transform((given, context) =>
  /^\w[\w.@-]{0,63}$/.test(given) ? given : addZodIssue(
    context,
    "must have 1 to 64 letters, digits or _ . @ -, and begin with a letter, a digit or _",
    {
      code: "invalid_argument",
    },
  )
);
const roleNameSchema = tokenOrRoleNameSchema.meta({ description: "The name of the role." });
const tokenNameSchema = tokenOrRoleNameSchema.meta({
  description: "The name of the token, which is not secret.",
});

function deduplicatingListSchema<T>(item: z.ZodType<T>, max: number) {
  const list = zodErrorOption(`must be a list of at most ${max} items`);
  return z.array(item, list).max(max, list).transform((items) => [...new Set(items)]);
}

/** Returns whether authentication and auditing are on, and describes the caller's token. */
export const auth = storeOperation("auth", {
  fields: { timeout },
  call: (request) =>
    readCall(request, { kind: "token" }, (_, context) => authStatusResponse(context)),
});

/** The WebSocket message that sets the token for the socket's further requests. */
export const setSocketTokenSchema = messageSchema("authenticate", { token: textSchema });

/** Turns authentication by tokens, or auditing, on or off. */
export const configureAuth = storeOperation("configureAuth", {
  fields: {
    timeout,
    enabled: strictBooleanSchema.optional().meta({ description: "Whether requests need a token." }),
    audit: strictBooleanSchema.optional().meta({
      description: "Whether nodes record who changes what.",
    }),
  },
  call: ({ enabled = null, audit = null, ...request }) => ({
    ...authChangeCall({ kind: "settings", enabled, audit }, request),
    confirmMs: callOptionsOf(request).timeoutMs,
    precheck: ({ service, caller }) => {
      const { guard } = service;
      if (enabled === true && guard.isOpen && !guard.hasSecret && service.members().length > 1) {
        throw new ApiError(
          "invalid_argument",
          "Authentication needs a cluster secret, or any local process could connect as a member: " +
            `${ADD_SECRET_STEPS}.`,
        );
      }
      if (enabled === true && guard.checkAsIfEnforced(caller, [TOKENS_PERMISSION]) !== null) {
        const reason =
          'To avoid a lockout, enabling authentication requires a token with the right "tokens".';
        throw new ApiError("permission_denied", reason);
      }
      if (enabled === false && guard.hasRootToken) {
        throw new ApiError(
          "invalid_argument",
          "A node with a root token always requires tokens.",
        );
      }
      if (enabled === false && guard.tokenRequirement !== null) {
        throw new ApiError("invalid_argument", `${guard.tokenRequirement}.`);
      }
      // If the request turns nothing on, a cluster that has never used tokens or auditing writes
      // nothing, and so keeps its data format.
      const isNeedless = !guard.auth.isUsed && !enabled && !audit;
      return isNeedless ? jsonResponse({ revision: service.events.revision }) : null;
    },
  }),
});

/** Lists the roles. */
export const roles = storeOperation("roles", {
  fields: { timeout },
  call: (request) =>
    readCall(
      request,
      TOKENS_PERMISSION,
      (_, { service }) => ({
        json: finishTextIfOneStep(
          listJson("roles", [ROOT_ROLE, ...service.guard.auth.roles()], roleJson),
        ),
      }),
    ),
});

/** Creates or replaces a role. */
export const putRole = storeOperation("putRole", {
  fields: {
    name: roleNameSchema,
    timeout,
    read: deduplicatingListSchema(rangeBoundSchema, PREFIXES_PER_ROLE_MAX).optional().meta({
      description: "Prefixes of the keys that it may read.",
    }),
    write: deduplicatingListSchema(rangeBoundSchema, PREFIXES_PER_ROLE_MAX).optional().meta({
      description: "Prefixes of the keys that it may write.",
    }),
    rights: deduplicatingListSchema(enumSchema(RIGHTS), PREFIXES_PER_ROLE_MAX).optional().meta({
      description: "Rights to operate the cluster.",
    }),
  },
  failures: ["auth_full"],
  call: ({ name, read = [], write = [], rights = [], ...request }) =>
    authChangeCall(
      { kind: "put_role", role: { name: requireMutableRole(name), read, write, rights } },
      request,
    ),
});

/** Deletes a role. */
export const deleteRole = storeOperation("deleteRole", {
  fields: { name: roleNameSchema, timeout },
  failures: ["role_not_found"],
  call: (request) =>
    authChangeCall({ kind: "delete_role", name: requireMutableRole(request.name) }, request),
});

/** Lists the tokens. */
export const tokens = storeOperation("tokens", {
  fields: { timeout },
  call: (request) =>
    readCall(
      request,
      TOKENS_PERMISSION,
      (_, { service }) => ({
        json: finishTextIfOneStep(listJson("tokens", service.guard.auth.tokens(), tokenJson)),
      }),
    ),
});

const NEW_TOKEN_FIELDS = {
  timeout,
  name: tokenNameSchema,
  roles: deduplicatingListSchema(tokenOrRoleNameSchema, ROLES_PER_TOKEN_MAX).meta({
    description: "The names of its roles.",
  }),
  ttl: integerSchema(1, TEN_YEARS_SECONDS, { unit: "seconds" }).optional().meta({
    description: "Seconds until it expires; by default it does not.",
  }),
};

const NEW_TOKEN_FAILURES = [
  "role_not_found",
  "token_exists",
  "auth_full",
] as const;

/** Creates a token. */
export const createToken = storeOperation("createToken", {
  fields: NEW_TOKEN_FIELDS,
  failures: NEW_TOKEN_FAILURES,
  call: (request, { service: { host } }) => {
    const secret = newToken(host);
    return createTokenCall({ ...request, hash: hashToken(secret) }, { token: secret });
  },
});

/**
 * Creates a token for the clients whose TLS certificate has a given common name. Such a token has
 * no secret.
 */
export const bindCertificate = storeOperation("bindCertificate", {
  fields: {
    ...NEW_TOKEN_FIELDS,
    commonName: textSchema.optional().meta({
      description: "The common name (CN) of the certificates; by default the name of the token.",
    }),
  },
  failures: NEW_TOKEN_FAILURES,
  call: ({ commonName, ...request }) => {
    const hash = certificateCredential(commonName ?? request.name);
    if (hash !== null) return createTokenCall({ ...request, hash });
    const reason = "The commonName must have 1 to 252 characters when it is percent-encoded.";
    throw new ApiError("invalid_argument", reason);
  },
});

/** Revokes a token. */
export const revokeToken = storeOperation("revokeToken", {
  fields: { name: tokenNameSchema, timeout },
  failures: ["token_not_found"],
  call: (request) => authChangeCall({ kind: "revoke_token", name: request.name }, request),
});

/** Streams the audit log. */
export const auditLog = requestSchema("auditLog", { fields: { timeout } });

/** Returns the revision of a key's last change, and who made it if the audit has recorded that. */
export const lastChange = storeOperation("lastChange", {
  fields: { key, timeout },
  failures: ["key_not_found"],
  call: (request) =>
    readCall(request, AUDIT_PERMISSION, (reader, { service }) => {
      const { modRevision } = reader.get(request.key) ?? {};
      if (modRevision === undefined) throw new ApiError("key_not_found");
      const author = service.guard.auth.authorOf(request.key);
      const response: LastChangeAnswer = {
        modRevision,
        author: author === undefined ? null : authorJson(author),
      };
      return jsonResponse(response);
    }),
});

function createTokenCall(
  { name, roles, hash, ttl, ...request }:
    & CallFields
    & Omit<AuthToken, "expiresMs">
    & { readonly ttl?: number | undefined },
  response: object = {},
): ProposeCall {
  const until = (expiresMs: number) => {
    const token = { name, roles, expiresMs, hash };
    return authChangeCall({ kind: "create_token", token }, request, {
      ...tokenJson(token),
      ...response,
    });
  };
  const call = until(0);
  return ttl === undefined ? call : { ...call, atDate: (dateMs) => until(dateMs + ttl * 1_000) };
}

function authChangeCall(
  change: AuthChange,
  fields: CallFields,
  response: object = {},
): ProposeCall {
  return {
    kind: "propose",
    command: { kind: "auth", change },
    ...callOptionsOf(fields),
    respond: ({ revision }) => ({ ...jsonResponse({ ...response, revision }), revision }),
  };
}

function authStatusResponse({ service: { guard }, caller }: CallContext): ServiceResponse {
  const token = guard.tokenOf(caller);
  const response: AuthAnswer = {
    enabled: !guard.isOpen,
    audit: guard.auth.isAudited,
    token: token === undefined ? null : tokenJson(token),
  };
  return jsonResponse(response);
}

function jsonResponse(response: object): ServiceResponse {
  return { json: JSON.stringify(response) };
}

function* listJson<Item>(
  name: string,
  items: readonly Item[],
  jsonOf: (item: Item) => object,
): TextBuildingSteps {
  return `{"${name}":[${yield* joinWithCommas(items, (item) => JSON.stringify(jsonOf(item)))}]}`;
}

function requireMutableRole(role: string): string {
  if (role !== ROOT_ROLE.name) return role;
  throw new ApiError("invalid_argument", 'The role "root" cannot be changed.');
}
