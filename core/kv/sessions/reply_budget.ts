// The memory that cached replies may take.

import { LIMITS } from "../../limits.ts";
import { STATE_VERSIONS } from "../state_version.ts";

/**
 * Limits on the memory of cached replies. They are enforced while entries are applied, so they must
 * be equal on all replicas.
 */
export interface ReplyBudget {
  /** The limit for all sessions together. */
  readonly sessionsBytes: number;
  /** The limit for one session, so that it does not evict all others. */
  readonly sessionBytes: number;
  /** The limit for all idempotency keys together, with their replies. */
  readonly idempotencyBytes: number;
  /**
   * Whether a reply that does not fit is dropped, even the newest, instead of evicting other
   * sessions or idempotency keys. True from version 11 of the state on.
   */
  readonly dropsRepliesFirst: boolean;
}

/**
 * Derives the limits of cached replies from the memory quota. Together they get at most a quarter
 * of it, because users cannot delete them.
 */
export function replyBudgetOf(quotaBytes: number, version: number): ReplyBudget {
  const dropsRepliesFirst = version >= STATE_VERSIONS.safeRetries;
  const sessionsBytes = Math.min(LIMITS.sessionsBytesMax, quotaBytes / 8);
  return {
    sessionsBytes,
    sessionBytes: dropsRepliesFirst ? sessionsBytes / 2 : quotaBytes / 16,
    idempotencyBytes: Math.min(LIMITS.idempotencyBytesMax, quotaBytes / 8),
    dropsRepliesFirst,
  };
}
