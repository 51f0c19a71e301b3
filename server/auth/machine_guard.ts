// Authenticates callers on a node with a custom state machine. Such a machine has no roles and
// tokens, so the node's own settings decide.

import { ApiError } from "@raftkv/core/api";
import { AuthTable, type Caller, type Permission, VOUCHED } from "@raftkv/core/kv";
import type { Credentials } from "./credentials.ts";
import { Guard } from "./guard.ts";
import { hashToken, SECRETLESS_MEMBER_HASH } from "./tokens.ts";

/**
 * The guard of a node with a custom state machine. It gives all rights to the root token, and to
 * the cluster's secret, since whoever has the secret could act as a member anyway.
 */
export class CustomMachineNodeGuard extends Guard {
  readonly #credentials: Credentials;

  constructor(credentials: Credentials, dateMs: () => number) {
    const auth = new AuthTable();
    auth.isEnabled = true;
    super({ auth, leaseKeys: () => [] }, {
      hasRootToken: credentials.hasRootToken,
      get builtInByHash() {
        return builtInCredentialsWithSecrets(credentials);
      },
    }, { dateMs });
    this.#credentials = credentials;
  }

  /** Without a secret and a root token, the node accepts a token that anybody can compute. */
  override get isOpen(): boolean {
    return !this.hasSecret && !this.hasRootToken;
  }

  /** The `unauthenticated` error for a caller that has neither the root token nor the secret. */
  get refusal(): ApiError {
    const { hasRootToken, secrets } = this.#credentials;
    return new ApiError(
      "unauthenticated",
      hasRootToken || secrets.length > 0
        ? "The request needs the node's root token or the cluster's secret as its bearer token."
        : "The route is off, because the node has neither a root token nor a secret.",
    );
  }

  override checkAsIfEnforced(caller: Caller, needed: readonly Permission[]): ApiError | null {
    const failure = super.checkAsIfEnforced(caller, needed);
    return failure?.code === "unauthenticated" ? this.refusal : failure;
  }
}

function builtInCredentialsWithSecrets(
  { builtInByHash, secrets, hasRootToken }: Credentials,
): ReadonlyMap<string, string> {
  const all = new Map(builtInByHash);
  for (const secret of secrets) all.set(hashToken(secret), VOUCHED.root);
  // Nodes without a secret listen only on loopback, where any process may connect as a peer anyway.
  // They need the rights of a member in order to join and heal.
  if (secrets.length === 0 && !hasRootToken) all.set(SECRETLESS_MEMBER_HASH, VOUCHED.member);
  return all;
}
