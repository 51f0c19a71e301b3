/**
 * The methods of the client about tokens, roles and the audit.
 *
 * @module
 */

import type {
  AuthAnswer,
  AuthSettings,
  LastChangeAnswer,
  NewTokenAnswer,
  RoleBody,
  RoleJson,
  TokenJson,
} from "@raftkv/core/api";
import { type Call, callOf } from "./http/operation.ts";
import type { Requester } from "./http/requester.ts";
import type { RequestOptions } from "./request_options.ts";

/** Options of {@linkcode Auth.createToken}. */
export interface TokenOptions extends RequestOptions {
  /** The names of its roles; `root` may do everything. */
  readonly roles: readonly string[];
  /** Whole seconds until it expires; it does not if not given. */
  readonly ttl?: number | undefined;
}

/** Tokens, roles and the audit. The client retries a change only while it certainly had no effect. */
export interface Auth {
  /** Returns the switches of the cluster, and the client's own token. */
  status(options?: RequestOptions): Promise<AuthAnswer>;
  /** Turns the need for tokens, or the audit, on or off. */
  configure(settings: Partial<AuthSettings>, options?: RequestOptions): Promise<void>;
  /** Lists the roles. */
  roles(options?: RequestOptions): Promise<readonly RoleJson[]>;
  /** Creates or replaces a role. */
  putRole(name: string, role: RoleBody, options?: RequestOptions): Promise<void>;
  /** Deletes a role, and takes it from all tokens. */
  deleteRole(name: string, options?: RequestOptions): Promise<void>;
  /** Lists the tokens, without their secrets. */
  tokens(options?: RequestOptions): Promise<readonly TokenJson[]>;
  /** Creates a token. Only this result has its secret. */
  createToken(name: string, options: TokenOptions): Promise<NewTokenAnswer>;
  /** Revokes a token. */
  revokeToken(name: string, options?: RequestOptions): Promise<void>;
  /** Returns who made the last change of a key; rejects with `key_not_found` if there is no such key. */
  lastChange(key: string, options?: RequestOptions): Promise<LastChangeAnswer>;
}

/** Creates these methods. */
export function authCalls(requester: Requester): Auth {
  const change = async (call: Call<unknown>, options: RequestOptions = {}) => {
    await requester.admin(call, options);
  };
  return {
    status: (options = {}) => requester.read(callOf("auth", {}), options),
    configure: (settings, options) => change(callOf("configureAuth", settings), options),
    roles: async (options = {}) => (await requester.read(callOf("roles", {}), options)).roles,
    putRole: (name, role, options) => change(callOf("putRole", { ...role, name }), options),
    deleteRole: (name, options) => change(callOf("deleteRole", { name }), options),
    tokens: async (options = {}) => (await requester.read(callOf("tokens", {}), options)).tokens,
    createToken: (name, { roles, ttl, ...options }) =>
      requester.admin(callOf("createToken", { name, roles, ttl }), options),
    revokeToken: (name, options) => change(callOf("revokeToken", { name }), options),
    lastChange: (key, options = {}) => requester.read(callOf("lastChange", { key }), options),
  };
}
