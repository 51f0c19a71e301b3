// The methods of the client about tokens, roles and the audit.

import {
  asyncMethods,
  type AuthAnswer,
  type AuthSettings,
  type LastChangeAnswer,
  type NewTokenAnswer,
  refuseSurplus,
  type RoleBody,
  type RoleJson,
  type TokenJson,
} from "@raftkv/core/api";
import { type Call, callOf } from "./wire/operation.ts";
import type { Requester } from "./request/requester.ts";
import { REQUEST_OPTIONS, type RequestOptions } from "./request_options.ts";
import { checkOptionNames, type OptionNames } from "./option_names.ts";

/** The roles and lifetime of a new access token, for {@linkcode Auth.createToken}. */
export interface TokenOptions extends RequestOptions {
  /** The names of the token's roles. The role `root` may do everything. */
  readonly roles: readonly string[];
  /** Whole seconds until the token expires. It never expires if not given. */
  readonly ttl?: number | undefined;
}

const TOKEN_OPTIONS: OptionNames<TokenOptions> = { roles: true, ttl: true, ...REQUEST_OPTIONS };

/** The options of a token that is bound to client certificates instead of a secret. */
export interface CertificateOptions extends TokenOptions {
  /** The common name (CN) that a client certificate must have; the name of the token if not given. */
  readonly commonName?: string | undefined;
}

const CERTIFICATE_OPTIONS: OptionNames<CertificateOptions> = {
  roles: true,
  ttl: true,
  commonName: true,
  ...REQUEST_OPTIONS,
};

/**
 * Manages access tokens, roles and auditing. The client retries a change only if the last attempt
 * was refused or never sent.
 */
export interface Auth {
  /**
   * Returns whether authentication and auditing are on, and the client's own token.
   *
   * @example
   * ```ts
   * declare const kv: { auth: Auth };
   * const { enabled, token } = await kv.auth.status();
   * ```
   */
  status(options?: RequestOptions): Promise<AuthAnswer>;

  /**
   * Turns authentication or auditing on or off.
   *
   * @example
   * ```ts
   * declare const kv: { auth: Auth };
   * await kv.auth.configure({ audit: true });
   * ```
   */
  configure(settings: Partial<AuthSettings>, options?: RequestOptions): Promise<void>;

  /**
   * Lists the roles.
   *
   * @example
   * ```ts
   * declare const kv: { auth: Auth };
   * for (const { name, read, write } of await kv.auth.roles()) console.log(name, read, write);
   * ```
   */
  roles(options?: RequestOptions): Promise<readonly RoleJson[]>;

  /**
   * Creates or replaces a role.
   *
   * @example
   * ```ts
   * declare const kv: { auth: Auth };
   * await kv.auth.putRole("app", { read: ["db/"], write: ["session/"] });
   * ```
   */
  putRole(name: string, role: RoleBody, options?: RequestOptions): Promise<void>;

  /**
   * Deletes a role, and removes it from all tokens that have it.
   *
   * @example
   * ```ts
   * declare const kv: { auth: Auth };
   * await kv.auth.deleteRole("app");
   * ```
   */
  deleteRole(name: string, options?: RequestOptions): Promise<void>;

  /**
   * Lists the tokens, without their secrets.
   *
   * @example
   * ```ts
   * declare const kv: { auth: Auth };
   * for (const { name, expires } of await kv.auth.tokens()) console.log(name, expires);
   * ```
   */
  tokens(options?: RequestOptions): Promise<readonly TokenJson[]>;

  /**
   * Creates a token. Its secret is returned only here, and cannot be read again later.
   *
   * @example
   * ```ts
   * declare const kv: { auth: Auth };
   * const { token } = await kv.auth.createToken("deploy", { roles: ["app"], ttl: 3_600 });
   * ```
   */
  createToken(name: string, options: TokenOptions): Promise<NewTokenAnswer>;

  /**
   * Creates a token without a secret. A client is authenticated as this token if it sends no bearer
   * token, and presents a certificate with this common name that the node's CA has signed.
   *
   * @example
   * ```ts
   * declare const kv: { auth: Auth };
   * await kv.auth.bindCertificate("shop", { roles: ["app"], commonName: "shop.example.com" });
   * ```
   */
  bindCertificate(name: string, options: CertificateOptions): Promise<TokenJson>;

  /**
   * Revokes a token.
   *
   * @example
   * ```ts
   * declare const kv: { auth: Auth };
   * await kv.auth.revokeToken("ci");
   * ```
   */
  revokeToken(name: string, options?: RequestOptions): Promise<void>;

  /**
   * Returns who made the last change of a key; rejects with `key_not_found` if there is no such key.
   *
   * @example
   * ```ts
   * declare const kv: { auth: Auth };
   * const { author } = await kv.auth.lastChange("db/host");
   * ```
   */
  lastChange(key: string, options?: RequestOptions): Promise<LastChangeAnswer>;
}

/** Implements {@linkcode Auth} by sending its requests through `requester`. */
export function createAuthMethods(requester: Requester): Auth {
  const change = async (call: Call<unknown>, options: RequestOptions = {}) => {
    checkOptionNames(options, REQUEST_OPTIONS);
    await requester.admin(call, options);
  };
  const read = async <T>(call: Call<T>, options: RequestOptions = {}) => {
    checkOptionNames(options, REQUEST_OPTIONS);
    return await requester.read(call, options);
  };
  return refuseSurplus<Auth>({
    status: (options) => read(callOf("auth", {}), options),
    configure: (settings, options) => change(callOf("configureAuth", settings), options),
    roles: async (options) => (await read(callOf("roles", {}), options)).roles,
    putRole: (name, role, options) => change(callOf("putRole", { ...role, name }), options),
    deleteRole: (name, options) => change(callOf("deleteRole", { name }), options),
    tokens: async (options) => (await read(callOf("tokens", {}), options)).tokens,
    createToken: async (name, options) => {
      checkOptionNames(options, TOKEN_OPTIONS);
      const { roles, ttl } = options;
      return await requester.admin(callOf("createToken", { name, roles, ttl }), options);
    },
    bindCertificate: async (name, options) => {
      checkOptionNames(options, CERTIFICATE_OPTIONS);
      const { roles, ttl, commonName } = options;
      const call = callOf("bindCertificate", { name, roles, ttl, commonName });
      return await requester.admin(call, options);
    },
    revokeToken: (name, options) => change(callOf("revokeToken", { name }), options),
    lastChange: (key, options) => read(callOf("lastChange", { key }), options),
  }, {
    ...asyncMethods(1, "status", "roles", "tokens"),
    ...asyncMethods(2, "configure", "deleteRole", "lastChange"),
    ...asyncMethods(2, "createToken", "bindCertificate", "revokeToken"),
    ...asyncMethods(3, "putRole"),
  });
}
