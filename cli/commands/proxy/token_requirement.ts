// The rule of `raftkv serve` for a proxy that listens beyond loopback: callers need tokens, unless
// `--allow-unauthenticated` lets them in. Only the cluster can check a token, and it ignores tokens
// while its authentication is off. So the proxy must know that it is on.

import { type Auth, KvError } from "@raftkv/client";
import { ApiError } from "@raftkv/core/api";
import { ANY_HOST, Origins } from "@raftkv/server/listener";

/** How long the proxy goes by one answer of the cluster. */
const ANSWER_AGE_MS_MAX = 1_000;

/** The problem of a cluster without authentication, and its remedies. */
export const OPEN_CLUSTER_REASON = "Other machines can reach the proxy, and its cluster has " +
  "authentication off. Run raftkv auth enable. Or, to let anyone use the databases, set " +
  '--allow-unauthenticated to the host names under which programs reach it, such as "localhost", ' +
  'or to "*" for all';

/** Decides which requests a proxy beyond loopback may forward. */
export class TokenRequirement {
  readonly #auth: Pick<Auth, "status">;
  readonly #isExempt: (host: string | null) => boolean;
  readonly #nowMs: () => number;
  #answer: { readonly askedAtMs: number; readonly isOpen: Promise<boolean> } | null = null;

  /**
   * @param auth Asks the cluster without a token.
   * @param options `openHosts` is the value of `--allow-unauthenticated`, if that is given.
   */
  constructor(
    auth: Pick<Auth, "status">,
    { openHosts, nowMs = () => performance.now() }: {
      readonly openHosts: readonly string[] | undefined;
      readonly nowMs?: () => number;
    },
  ) {
    const names = new Origins([], openHosts);
    this.#auth = auth;
    this.#isExempt = (host) =>
      openHosts !== undefined && (openHosts.includes(ANY_HOST) || names.isOwn(host));
    this.#nowMs = nowMs;
  }

  /**
   * Returns if a request may be forwarded.
   *
   * @throws {ApiError} if it may not
   * @throws {KvError} if the cluster does not respond
   */
  async check(
    { token, host }: { readonly token: string | undefined; readonly host: string | null },
  ): Promise<void> {
    if (this.#isExempt(host)) return;
    // The cluster would give such a request the roles of the proxy's client certificate.
    if (token === undefined) {
      throw new ApiError("unauthenticated", "The request needs a bearer token.");
    }
    const nowMs = this.#nowMs();
    if (this.#answer === null || nowMs - this.#answer.askedAtMs > ANSWER_AGE_MS_MAX) {
      this.#answer = { askedAtMs: nowMs, isOpen: isClusterOpen(this.#auth) };
    }
    if (await this.#answer.isOpen) throw new ApiError("unauthenticated", `${OPEN_CLUSTER_REASON}.`);
  }
}

/**
 * Whether a cluster has authentication off.
 *
 * @throws {KvError} if it does not respond
 */
export async function isClusterOpen(
  auth: Pick<Auth, "status">,
  options: { readonly timeoutMs?: number } = {},
): Promise<boolean> {
  try {
    return !(await auth.status(options)).enabled;
  } catch (error) {
    if (error instanceof KvError && error.code === "unauthenticated") return false;
    throw error;
  }
}
