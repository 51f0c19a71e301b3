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
import { keyJson } from "../json/kv_json.ts";
import type { Credentials } from "./credentials.ts";
import { hashOf, TOKEN_PREFIX } from "./tokens.ts";

/** The tokens that a node knows from its own settings. */
export type GuardCredentials = Pick<Credentials, "vouched" | "hasRootToken">;

/**
 * The credential of every short number, which a program under `raftkv lock` finds in RAFTKV_TOKEN. It
 * matches no access token, since those have at least 16 characters.
 */
const FENCING_TOKEN = hashOf("0");

/** The checks of one node. */
export class Guard {
  readonly #source: AuthSource;
  readonly #credentials: GuardCredentials;
  /** The hashes of recent tokens. */
  readonly #hashes = new Map<string, string>();
  /** The tokens and roles after the changes that a restarted node has in its log; null once they are applied. */
  pendingAuth: AuthReader | null = null;
  /** Returns the date by which tokens expire. */
  readonly dateMs: () => number;

  constructor(
    source: AuthSource,
    credentials: GuardCredentials,
    { dateMs }: Pick<Guard, "dateMs">,
  ) {
    this.dateMs = dateMs;
    this.#source = source;
    this.#credentials = credentials;
  }

  /** The settings, roles and tokens. */
  get auth(): AuthReader {
    return this.#source.auth;
  }

  /** Whether the node's state would admit callers that the node has refused before its restart. */
  get isBehind(): boolean {
    return this.pendingAuth !== null;
  }

  /** Whether the node's own settings require tokens. */
  get hasRootToken(): boolean {
    return this.#credentials.hasRootToken;
  }

  /** Whether requests need a token. */
  get isEnforced(): boolean {
    return this.auth.isEnabled || this.hasRootToken || this.isBehind;
  }

  /** Returns the credential of a request: that of its token, else that of its verified certificate. */
  credentialOf(token: string | undefined, commonName: string | null = null): string {
    if (token !== undefined) return this.#credentialOfToken(token);
    return commonName === null ? "" : certificateCredential(commonName) ?? "";
  }

  /** An open cluster ignores tokens of others, such as a proxy's. */
  #credentialOfToken(token: string): string {
    if (token.length > TOKEN_LENGTH_MAX) return "";
    let hash = this.#hashes.get(token);
    if (hash === undefined) {
      if (this.#hashes.size === HASHES_MAX) this.#hashes.clear();
      hash = /^\d{1,15}$/.test(token) ? FENCING_TOKEN : hashOf(token);
      this.#hashes.set(token, hash);
    }
    return this.#credentials.vouched.has(hash) || this.isEnforced || token.startsWith(TOKEN_PREFIX)
      ? hash
      : "";
  }

  /** Returns a caller as the store knows it. The node's files are asked each time, since they change. */
  vouchFor(caller: Caller): Caller {
    const credential = this.#credentials.vouched.get(caller.credential);
    return credential === undefined ? caller : { ...caller, credential };
  }

  /** Returns the token of a caller, if it is valid. */
  tokenOf(caller: Caller): AuthToken | undefined {
    return this.auth.token(this.vouchFor(caller).credential, this.dateMs());
  }

  /** Returns the failure of a caller that lacks a permission, if requests need a token. */
  check(caller: Caller, needed: readonly Permission[]): ApiError | null {
    return this.isEnforced ? this.checkAsIfEnforced(caller, needed) : null;
  }

  /** Returns the failure that a caller would get if requests needed a token. */
  checkAsIfEnforced(caller: Caller, needed: readonly Permission[]): ApiError | null {
    const { credential } = this.vouchFor(caller);
    if (this.pendingAuth !== null && !Object.values(VOUCHED).includes(credential)) {
      // The log may not be committed. That will do for status and metrics, which an outage needs most.
      const isLooking = needed.length === 1 &&
        needed.every((each) =>
          each.kind === "token" || (each.kind === "right" && each.right === "metrics")
        );
      const source = { auth: this.pendingAuth, leaseKeys: () => [] };
      const isOpen = !this.pendingAuth.isEnabled && !this.auth.isEnabled && !this.hasRootToken;
      const isAllowed = isLooking &&
        (isOpen || authorize(source, needed, { credential, nowMs: this.dateMs() }) === null);
      return isAllowed ? null : new ApiError("no_leader");
    }
    const lacking = authorize(this.#source, needed, { credential, nowMs: this.dateMs() });
    if (lacking === null) return null;
    if (lacking.kind !== "token") {
      return new ApiError("permission_denied", `The token ${describe(lacking)}.`);
    }
    return new ApiError("unauthenticated", whyUnknown(credential));
  }
}

function whyUnknown(credential: string): string {
  if (credential === "") return "The request needs a bearer token.";
  if (credential === FENCING_TOKEN) {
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

/** Names only what the request has named. */
function describe(lacking: Exclude<Permission, { kind: "token" }>): string {
  switch (lacking.kind) {
    case "right":
      return `lacks the right "${lacking.right}"`;
    case "key":
      return `may not ${lacking.mode} the key ${keyJson(lacking.key)}`;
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
      return `may not ${mode} ${keys} ${keyJson(start)}`;
    }
  }
}

const HASHES_MAX = 1_024;
const TOKEN_LENGTH_MAX = 255;
