// Admits callers to a node whose state machine has no roles and tokens. The node's own settings decide.

import { ApiError } from "@raftkv/core/api";
import { AuthTable } from "@raftkv/core/internal";
import { type Caller, type Permission, VOUCHED } from "@raftkv/core/kv";
import type { Credentials } from "./credentials.ts";
import { Guard } from "./guard.ts";
import { hashOf, memberTokenOf } from "./tokens.ts";

/** The credential of a node without a secret. Anybody can compute it. */
const VISITOR = hashOf(memberTokenOf());

/** Gives all rights to the root token and to the cluster's secret, whose holder could be a member. */
export class MachineGuard extends Guard {
  readonly #credentials: Credentials;

  constructor(credentials: Credentials, dateMs: () => number) {
    const auth = new AuthTable();
    auth.isEnabled = true;
    super({ auth, leaseKeys: () => [] }, {
      hasRootToken: credentials.hasRootToken,
      get vouched() {
        return vouchedBy(credentials);
      },
    }, { dateMs });
    this.#credentials = credentials;
  }

  /** Whether a caller shows only the token of nodes without a secret. */
  isVisitor({ credential }: Caller): boolean {
    return credential === VISITOR;
  }

  /** The failure of a caller that the node does not know. */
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

function vouchedBy({ vouched, secrets, hasRootToken }: Credentials): ReadonlyMap<string, string> {
  const all = new Map(vouched);
  for (const secret of secrets) all.set(hashOf(secret), VOUCHED.root);
  // Such nodes listen on loopback only, where any process may connect as a peer. They join and heal.
  if (secrets.length === 0 && !hasRootToken) all.set(VISITOR, VOUCHED.member);
  return all;
}
