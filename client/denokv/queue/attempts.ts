// Decides what happens to a message after an attempt. As in Deno KV, a handler that throws and a
// listener that dies both use up one retry of the message's backoff schedule. But any job of a process
// may have killed it, so a death uses up the last attempt only of a message that ran alone.
//
// An attempt begins when the message is claimed. So a listener that dies right after that uses up
// an attempt, although no handler ran. Closing the database uses up none, unless an outage keeps
// the listener from telling the store.

import type { Message } from "./layout.ts";

/**
 * How an attempt has ended.
 *
 * - `excused`: it did not succeed while the consumer was closed or cut off from the store. The message
 *   may not be the cause, so it uses up no attempt. `from` is the key at which it waited.
 * - `lost`: its claim has expired. `isShared` says whether that had other unfinished messages.
 */
export type AttemptResult =
  | { readonly kind: "handled" }
  | { readonly kind: "excused"; readonly from?: string }
  | { readonly kind: "lost"; readonly isShared: boolean; readonly random: number }
  | {
    readonly kind: "failed";
    readonly error: string;
    readonly isFinal: boolean;
    readonly retryAfterMs: number | undefined;
  };

/** An attempt that counts, with what its message does not say. */
interface CountedAttempt {
  readonly result: Exclude<AttemptResult, { kind: "excused" }>;
  /** The error to store, if it has not succeeded. */
  readonly error: string;
  /** The time in the key of a message with an id. No other message repeats. */
  readonly dueMs: number | undefined;
  readonly dateMs: number;
}

/** The state of a message after an attempt. Without either field, it is done. */
interface Sequel {
  /** The message that waits again, for a retry or a repetition. */
  readonly next?: { readonly message: Message; readonly delayMs: number };
  /** The message with its error, if its last attempt has failed. */
  readonly failed?: Message;
}

const BACKOFF_SCHEDULE_DEFAULT = [100, 1_000, 5_000, 30_000, 60_000];
const SPREAD_MS_MAX = 3_600_000;

/**
 * Whether a message must run alone in its process: it has only one attempt left, and listeners have
 * died with it twice. Once would be too costly, as when a busy process is killed from outside.
 */
export function mustRunAlone(message: Message): boolean {
  return (message.losses ?? 0) >= 2 && backoffMsOf(message) === undefined;
}

/** Returns what follows an attempt. */
export function sequelOf(message: Message, attempt: CountedAttempt): Sequel {
  const { result, error, dateMs } = attempt;
  const { attempts: _attempts, losses: _losses, lastError: _error, dueMs: firstDueMs, ...fresh } =
    message;
  const { repeatMs = 0 } = attempt.dueMs === undefined ? {} : message;
  const dueMs = firstDueMs ?? attempt.dueMs!;
  const repetition = (message: Message, leastDelayMs = 0) => {
    if (repeatMs === 0) return {};
    const intervals = Math.max(1, Math.ceil((dateMs + leastDelayMs - dueMs) / repeatMs));
    return { next: { message, delayMs: dueMs + intervals * repeatMs - dateMs } };
  };
  if (result.kind === "handled") return repetition(fresh);
  const { delayMs, ...counts } = retryOf(message, result);
  if (delayMs !== undefined) {
    const retried = { ...fresh, ...counts, lastError: error, ...repeatMs > 0 && { dueMs } };
    return { next: { message: retried, delayMs } };
  }
  const retryAfterMs = result.kind === "failed" ? result.retryAfterMs : 0;
  return {
    failed: { ...fresh, ...counts, error },
    ...repetition({ ...fresh, lastError: error }, retryAfterMs),
  };
}

/** Returns the new counts of a message, and the pause before its retry if there is one. */
function retryOf(
  message: Message,
  result: Extract<AttemptResult, { kind: "failed" | "lost" }>,
): Pick<Message, "attempts" | "losses"> & { readonly delayMs: number | undefined } {
  const { attempts = 0, losses = 0 } = message;
  const backoffMs = backoffMsOf(message);
  if (result.kind === "failed") {
    const { isFinal, retryAfterMs = backoffMs } = result;
    const delayMs = isFinal || backoffMs === undefined ? undefined : retryAfterMs;
    return { attempts: attempts + 1, ...losses > 0 && { losses }, delayMs };
  }
  if (mustRunAlone(message)) {
    return { attempts: attempts + 1, losses: losses + 1, delayMs: undefined };
  }
  // Growing random delays separate a message from the one that has killed its process. They are longer
  // without retries, so that few messages are lost a second time and must run alone.
  const growth = backoffMs === undefined ? losses + 2 : result.isShared ? losses : 0;
  const limitMs = Math.min(SPREAD_MS_MAX, message.repeatMs || Infinity);
  const spreadMs = result.random * Math.min(1_000 * (4 ** growth - 1), limitMs);
  return {
    attempts: backoffMs === undefined ? attempts : attempts + 1,
    losses: losses + 1,
    delayMs: (backoffMs ?? 0) + spreadMs,
  };
}

/** Returns the pause after the current attempt of a message; undefined if no retry is left. */
function backoffMsOf(message: Message): number | undefined {
  const { attempts = 0, backoffSchedule = BACKOFF_SCHEDULE_DEFAULT } = message;
  return backoffSchedule[attempts];
}
