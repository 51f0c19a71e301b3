// The memory that cached replies may take.

import { LIMITS } from "../../limits.ts";

/** Limits on the real size of replies. They act at apply, so they are equal on all replicas. */
export interface ReplyBudget {
  /** Of all sessions. */
  readonly sessionsBytes: number;
  /** Of one session, so that it does not displace all others. */
  readonly sessionBytes: number;
  /** Of all idempotency keys. */
  readonly idempotencyBytes: number;
}

/** Returns the budget of a store. No user can delete replies, so they get a quarter of a quota at most. */
export function replyBudgetOf(quotaBytes: number): ReplyBudget {
  return {
    sessionsBytes: Math.min(LIMITS.sessionsBytesMax, quotaBytes / 8),
    sessionBytes: quotaBytes / 16,
    idempotencyBytes: Math.min(LIMITS.idempotencyBytesMax, quotaBytes / 8),
  };
}
