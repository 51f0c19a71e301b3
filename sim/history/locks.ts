// I29: Fencing tokens only increase. A holder's token is the revision at which it acquired the
// lock. No two holders get the same token, and no write succeeds with a smaller token than that of
// an earlier write. This protects a resource from a holder that has lost the lock without knowing
// it.
//
// `check_history.ts` runs this check on the records of `../workload/lock_user.ts`.
//
// A violation:
// 1. A takes the lock with token 5, pauses, and loses it.
// 2. B takes the lock with token 9, and writes.
// 3. A resumes, and its write with token 5 succeeds.
//
// Exceptions:
// - Two acquisitions that overlap in time may get their tokens in either order.

import type { Key } from "@raftkv/core/kv";
import { type Finding, HISTORY_RULES } from "./finding.ts";
import type { Moment } from "./operation.ts";

/** One successful acquisition of a lock. */
export interface LockHolding {
  /** The lock's key. */
  readonly lock: Key;
  /** The name of the client that acquired the lock. */
  readonly client: string;
  /** The fencing token, which is the create revision of the lock's key. */
  readonly token: number;
  /** The id of the operation that acquired the lock. */
  readonly operation: number;
  /** When the client sent the request that acquired the lock. */
  readonly invoked: Moment;
  /** When the client learned that it holds the lock. */
  readonly ended: Moment;
}

/** A write that carried a fencing token, and that the store accepted. */
export interface FencedWrite {
  /** The lock's key. */
  readonly lock: Key;
  /** The token that the write carried. */
  readonly token: number;
  /** The revision that the write created. */
  readonly revision: number;
  /** The id of the write's operation. */
  readonly operation: number;
}

/** Finds tokens that do not increase, and writes that succeeded with an outdated token. */
export function checkFencingTokens(
  holdings: readonly LockHolding[],
  writes: readonly FencedWrite[],
): Finding[] {
  const locks = new Set([...holdings, ...writes].map(({ lock }) => lock));
  return [...locks].flatMap((lock) => [
    ...checkTokensIncrease(holdings.filter((each) => each.lock === lock)),
    ...checkFencedWrites(writes.filter((each) => each.lock === lock)),
  ]);
}

function checkTokensIncrease(holdings: readonly LockHolding[]): Finding[] {
  const findings: Finding[] = [];
  const began = holdings.toSorted((a, b) => a.invoked.order - b.invoked.order);
  const ended = holdings.toSorted((a, b) => a.ended.order - b.ended.order);
  let highest: LockHolding | null = null;
  let place = 0;
  const holders = new Map<number, LockHolding>();
  for (const holding of began) {
    for (; ended[place] !== undefined; place++) {
      const before: LockHolding = ended[place]!;
      if (before.ended.order >= holding.invoked.order) break;
      if (highest === null || before.token > highest.token) highest = before;
    }
    const same = holders.get(holding.token);
    holders.set(holding.token, holding);
    const rival: LockHolding | null = same ??
      (highest !== null && highest.token >= holding.token ? highest : null);
    if (rival !== null) findings.push(tokenOrderFinding(rival, holding));
  }
  return findings;
}

function checkFencedWrites(writes: readonly FencedWrite[]): Finding[] {
  const findings: Finding[] = [];
  let highest: FencedWrite | null = null;
  for (const write of writes.toSorted((a, b) => a.revision - b.revision)) {
    if (highest !== null && write.token < highest.token) {
      findings.push({
        rule: HISTORY_RULES.fencing,
        evidence: `A write with token ${write.token} was let through at revision ` +
          `${write.revision}, after one with token ${highest.token} at ${highest.revision}`,
        operations: [highest.operation, write.operation],
      });
    }
    if (highest === null || write.token > highest.token) highest = write;
  }
  return findings;
}

function tokenOrderFinding(before: LockHolding, after: LockHolding): Finding {
  return {
    rule: HISTORY_RULES.fencing,
    evidence: `${after.client} took lock ${JSON.stringify(after.lock)} with token ` +
      `${after.token}, after ${before.client} had taken it with token ${before.token}`,
    operations: [before.operation, after.operation],
  };
}
