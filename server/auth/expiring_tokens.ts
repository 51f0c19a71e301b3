// Finds the access tokens that are about to expire.
//
// The store does not record when a token was created, so a node measures a token's lifetime from
// when it first sees the token. After a restart the lifetime would look shorter, which would end a
// warning. Therefore a token that has more than a day left when the node starts counts as
// long-lived.

import type { AuthToken } from "@raftkv/core/kv";
import type { Guard } from "./guard.ts";

const DAY_MS = 86_400_000;
/**
 * A token counts as expiring during this last fraction of its lifetime, up to
 * `WARNING_PERIOD_MS_MAX`.
 */
const WARNING_LIFETIME_FRACTION = 0.1;
const WARNING_PERIOD_MS_MAX = 7 * DAY_MS;

/** A token that is about to expire. */
interface ExpiringToken {
  readonly name: string;
  readonly leftMs: number;
}

/** Tracks the access tokens that a node knows, in order to warn about those that expire soon. */
export class ExpiringTokens {
  readonly #guard: Guard;
  #generation: object | null = null;
  /** The tokens that have an expiry date, by hash, each with its estimated lifetime. */
  #known = new Map<string, AuthToken & { readonly lifeMs: number }>();

  /** @param guard Must already know the tokens in the recovered log. */
  constructor(guard: Guard) {
    this.#guard = guard;
    this.review();
  }

  /** Updates the tracked tokens: adds new ones, and forgets those that were removed. */
  review(): void {
    const auth = this.#guard.pendingAuth ?? this.#guard.auth;
    if (auth.generation === this.#generation) return;
    const isStart = this.#generation === null;
    const dateMs = this.#guard.dateMs();
    const tokens = auth.tokens().filter(({ expiresMs }) => expiresMs !== 0);
    this.#generation = auth.generation;
    this.#known = new Map(tokens.map((token) => {
      const known = this.#known.get(token.hash);
      const leftMs = token.expiresMs - dateMs;
      const estimateMs = isStart && leftMs > DAY_MS ? Infinity : leftMs;
      // A certificate that is given roles again keeps its hash, so compare the expiry date too.
      const lifeMs = known?.expiresMs === token.expiresMs ? known.lifeMs : estimateMs;
      return [token.hash, { ...token, lifeMs }];
    }));
  }

  /** Returns the expiring tokens, the earliest first; none while requests need no token. */
  list(): readonly ExpiringToken[] {
    if (!this.#guard.isEnforced) return [];
    this.review();
    const dateMs = this.#guard.dateMs();
    return [...this.#known.values()].flatMap(({ name, expiresMs, lifeMs }) => {
      const leftMs = expiresMs - dateMs;
      const warningMs = Math.min(lifeMs * WARNING_LIFETIME_FRACTION, WARNING_PERIOD_MS_MAX);
      return leftMs > 0 && leftMs <= warningMs ? { name, leftMs } : [];
    }).sort((a, b) => a.leftMs - b.leftMs);
  }
}
