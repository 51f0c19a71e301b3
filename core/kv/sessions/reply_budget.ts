// The memory that cached replies may take.

import { LIMITS } from "../../limits.ts";

/**
 * Limits on the memory of cached replies. They are enforced while entries are applied, so they must
 * be equal on all replicas.
 */
export interface ReplyBudget {
  /** The limit for all sessions together. */
  readonly sessionsBytes: number;
  /**
   * The limit for one session, so that it does not evict all others. From a quota of 1 GiB on, it is
   * no lower than `sessionsBytes`, and does not prevent that.
   */
  readonly sessionBytes: number;
  /** The limit for all idempotency keys together, with their replies. */
  readonly idempotencyBytes: number;
}

/**
 * Derives the limits of cached replies from the memory quota. Together they get at most a quarter
 * of it, because users cannot delete them.
 */
export function replyBudgetOf(quotaBytes: number): ReplyBudget {
  return {
    sessionsBytes: Math.min(LIMITS.sessionsBytesMax, quotaBytes / 8),
    sessionBytes: quotaBytes / 16,
    idempotencyBytes: Math.min(LIMITS.idempotencyBytesMax, quotaBytes / 8),
  };
}
