// Identifies callers, and checks their permissions by the state of this node.

import { ApiError } from "@raftkv/core/api";
import {
  authorize,
  type AuthReader,
  type AuthSource,
  type AuthToken,
  type Caller,
  certificateCredential,
  commonNameOf,
  keyAfter,
  type Permission,
  prefixEnd,
  VOUCHED,
} from "@raftkv/core/kv";
import { keyToJsonString } from "../json/kv_json.ts";
import type { Credentials } from "./credentials.ts";
import { hashToken, SECRETLESS_MEMBER_HASH, TOKEN_PREFIX } from "./tokens.ts";

/** The tokens that a node knows from its own settings. */
type BuiltInTokens = Pick<Credentials, "builtInByHash" | "hasRootToken">;

/**
 * The credential given to every token that is a short number. Such a token is probably the fencing
 * token that a program under `raftkv lock` finds in RAFTKV_TOKEN. It matches no access token, since
 * those have at least 16 characters.
 */
const MISTAKEN_FENCING_TOKEN_CREDENTIAL = hashToken("0");

/** Authenticates the callers of one node, and checks their permissions. */
export class Guard {
  readonly #source: AuthSource;
  readonly #credentials: BuiltInTokens;
  /** A cache from recently seen tokens to their hashes. */
  readonly #hashes = new Map<string, string>();
  /**
   * After a restart, the tokens and roles as they will be once the node has applied the auth
   * changes in its log; null when there are none left to apply.
   */
  pendingAuth: AuthReader | null = null;
  /**
   * Why this node requires tokens even if authentication is off in its store, as a sentence without
   * a full stop; null if the store and the root token decide.
   */
  tokenRequirement: string | null = null;
  /** Returns the current time, in milliseconds since 1970, against which token expiry is checked. */
  readonly dateMs: () => number;

  constructor(
    source: AuthSource,
    credentials: BuiltInTokens,
    { dateMs }: Pick<Guard, "dateMs">,
  ) {
    this.dateMs = dateMs;
    this.#source = source;
    this.#credentials = credentials;
  }

  /** The auth settings, roles and tokens in the node's applied state. */
  get auth(): AuthReader {
    return this.#source.auth;
  }

  /**
   * Whether the node has restarted and not yet applied the auth changes in its log. Its applied
   * state might then admit callers that it refused before the restart.
   */
  get hasPendingAuthChanges(): boolean {
    return this.pendingAuth !== null;
  }

  /** Whether the node is configured with a root token, which turns authentication on. */
  get hasRootToken(): boolean {
    return this.#credentials.hasRootToken;
  }

  /** Whether the node has a cluster secret. Without one, any process can connect as a member. */
  get hasSecret(): boolean {
    return !this.#credentials.builtInByHash.has(SECRETLESS_MEMBER_HASH);
  }

  /** Whether the caller has sent the publicly known member token of nodes that have no secret. */
  hasSecretlessMemberToken({ credential }: Caller): boolean {
    return credential === SECRETLESS_MEMBER_HASH;
  }

  /** Whether requests need a token. */
  get isEnforced(): boolean {
    return this.hasPendingAuthChanges || this.auth.isEnabled || !this.isOpen;
  }

  /** Whether callers need no token, once the node has applied the auth changes in its log. */
  get isOpen(): boolean {
    return !(this.pendingAuth ?? this.auth).isEnabled && !this.hasRootToken &&
      this.tokenRequirement === null;
  }

  /**
   * Returns the credential that identifies a request's caller: the hash of its bearer token if it
   * has one, otherwise one for the common name of its verified certificate. Empty for an anonymous
   * caller, and for one whose token is ignored.
   */
  credentialOf(token: string | undefined, commonName: string | null = null): string {
    if (token !== undefined) return this.#credentialOfToken(token);
    return commonName === null ? "" : certificateCredential(commonName) ?? "";
  }

  /**
   * Returns the hash of a token, or the empty credential if the token is ignored. A token is
   * ignored if it is too long or, while authentication is off, if it is not RaftKV's own, such as
   * one meant for a proxy.
   */
  #credentialOfToken(token: string): string {
    if (token.length > TOKEN_LENGTH_MAX) return "";
    let hash = this.#hashes.get(token);
    if (hash === undefined) {
      if (this.#hashes.size === CACHED_TOKEN_HASHES_MAX) this.#hashes.clear();
      this.#hashes.set(token, hash = hashToken(token));
    }
    if (this.#credentials.builtInByHash.has(hash)) return hash;
    if (/^\d{1,16}$/.test(token)) hash = MISTAKEN_FENCING_TOKEN_CREDENTIAL;
    return this.isEnforced || token.startsWith(TOKEN_PREFIX) || hash === SECRETLESS_MEMBER_HASH
      ? hash
      : "";
  }

  /**
   * If the caller's token is the root token or a member token, replaces its hash with the built-in
   * credential that the store understands. It is looked up on each call, since the token files may
   * change.
   */
  withBuiltInCredential(caller: Caller): Caller {
    const credential = this.#credentials.builtInByHash.get(caller.credential);
    return credential === undefined ? caller : { ...caller, credential };
  }

  /** Returns the token of a caller, if it is valid. */
  tokenOf(caller: Caller): AuthToken | undefined {
    return this.auth.token(this.withBuiltInCredential(caller).credential, this.dateMs());
  }

  /**
   * Returns the error for a caller that lacks one of the `needed` permissions; null if the caller
   * has them all, or authentication is off. While auth changes are pending after a restart, most
   * requests get `no_leader` instead, unless they have a built-in credential.
   */
  check(caller: Caller, needed: readonly Permission[]): ApiError | null {
    return this.isEnforced ? this.checkAsIfEnforced(caller, needed) : null;
  }

  /** Like `check`, but also checks the permissions while authentication is off. */
  checkAsIfEnforced(caller: Caller, needed: readonly Permission[]): ApiError | null {
    const { credential } = this.withBuiltInCredential(caller);
    if (this.pendingAuth !== null && !Object.values(VOUCHED).includes(credential)) {
      // The pending auth changes may not be committed. They are good enough for status and metrics,
      // which are needed most in an outage; other requests are refused.
      const isLooking = needed.length === 1 &&
        needed.every((each) =>
          each.kind === "token" || (each.kind === "right" && each.right === "metrics")
        );
      const source = { auth: this.pendingAuth, leaseKeys: () => [] };
      const isOpen = this.isOpen && !this.auth.isEnabled;
      const isAllowed = isLooking &&
        (isOpen || authorize(source, needed, { credential, nowMs: this.dateMs() }) === null);
      return isAllowed ? null : new ApiError("no_leader");
    }
    const lacking = authorize(this.#source, needed, { credential, nowMs: this.dateMs() });
    if (lacking === null) return null;
    if (lacking.kind !== "token") {
      return new ApiError("permission_denied", `The token ${describeMissingPermission(lacking)}.`);
    }
    const isOwnRule = this.tokenRequirement !== null && !this.auth.isEnabled && !this.hasRootToken;
    const reason = isOwnRule ? ` ${this.tokenRequirement}.` : "";
    return new ApiError("unauthenticated", unauthenticatedMessage(credential) + reason);
  }
}

function unauthenticatedMessage(credential: string): string {
  if (credential === "") return "The request needs a bearer token.";
  if (credential === MISTAKEN_FENCING_TOKEN_CREDENTIAL) {
    return "The token looks like a fencing token. Under raftkv lock and raftkv elect, the access " +
      "token is in RAFTKV_ACCESS_TOKEN.";
  }
  const commonName = commonNameOf(credential);
  return commonName === null
    ? "The token is unknown, has expired or was revoked."
    : `The request needs a bearer token, or roles for the certificate ${
      JSON.stringify(commonName)
    }.`;
}

/**
 * Describes a missing permission for an error message. It reveals no key that the request did not
 * name.
 */
function describeMissingPermission(lacking: Exclude<Permission, { kind: "token" }>): string {
  switch (lacking.kind) {
    case "right":
      return `lacks the right "${lacking.right}"`;
    case "key":
      return `may not ${lacking.mode} the key ${keyToJsonString(lacking.key)}`;
    case "lease":
      return `may not ${lacking.mode} ${lacking.lease === 0 ? "any key" : "all keys of the lease"}`;
    case "range": {
      const { mode, range: { start, end } } = lacking;
      if (start === "" && end === null) return `may not ${mode} all keys`;
      const keys = end === keyAfter(start)
        ? "the key"
        : end === prefixEnd(start)
        ? "all keys with the prefix"
        : "all keys of the range from";
      return `may not ${mode} ${keys} ${keyToJsonString(start)}`;
    }
  }
}

const CACHED_TOKEN_HASHES_MAX = 1_024;
const TOKEN_LENGTH_MAX = 255;
