// Finds the tokens that are near the end of their life.
//
// The store keeps no date of creation, so a node counts a life from when it first sees the token. A
// restart would thus end a warning. So a token with over a day left at the start counts as long-lived.

import type { AuthToken } from "@raftkv/core/kv";
import type { Guard } from "./guard.ts";

const DAY_MS = 86_400_000;
/** The last part of a life, in which a token counts as expiring. */
const WARNING_PART = 0.1;
const WARNING_MS_MAX = 7 * DAY_MS;

/** A token that is about to expire. */
export interface ExpiringToken {
  readonly name: string;
  readonly leftMs: number;
}

/** Follows the tokens of one node. */
export class ExpiringTokens {
  readonly #guard: Guard;
  #generation: object | null = null;
  /** The tokens that expire, by hash. */
  #known = new Map<string, AuthToken & { readonly lifeMs: number }>();

  /** @param guard It must know the tokens in the recovered log already. */
  constructor(guard: Guard) {
    this.#guard = guard;
    this.review();
  }

  /** Notes the new tokens, and forgets those that are gone. */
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
      // A certificate that is bound again has the same hash.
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
      const warningMs = Math.min(lifeMs * WARNING_PART, WARNING_MS_MAX);
      return leftMs > 0 && leftMs <= warningMs ? { name, leftMs } : [];
    }).sort((a, b) => a.leftMs - b.leftMs);
  }
}
