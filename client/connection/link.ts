// A link is a connection on which a request starts at once, and which keeps the order of its writes:
// an open WebSocket (subchannel.ts), or the way to the program's own node (direct.ts).

import { TimeLimitExceededError } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import {
  ABORT_REASONS,
  type Attempt,
  type AttemptResult,
  noResponseResult,
  silenceFailure,
} from "./attempt.ts";

/** A connection that carries requests as messages. */
export interface Link {
  /** The node at the other end. */
  readonly from: ResponseSource;
  /** The time of the node's last message; infinite if the link cannot lose one. */
  readonly heardMs: number;
  /** Whether the link works, and has received a message after a time. */
  isHeardSince(timeMs: number): boolean;
  /** Sends a request, and later calls its `end`. Returns false if it needs HTTP. */
  start(request: LinkRequest): boolean;
  /** Ignores the response to a request. `isUnanswered` casts doubt on the link. */
  forget(request: LinkRequest, options: { readonly isUnanswered: boolean }): void;
}

/** What a link needs to know of an attempt. */
type LinkAttempt = Pick<
  Attempt,
  "operation" | "idempotencyKey" | "request" | "remainingMs" | "mayPing"
>;

/** An attempt on a link. It can begin without a retry loop, which may take it over later. */
export class LinkRequest {
  readonly link: Link;
  readonly attempt: LinkAttempt;
  readonly sentMs: number;
  /** The link's name for the request. */
  id = 0;
  /** Undefined until the request has ended; null if it has had no effect, and needs HTTP. */
  result: AttemptResult | null | undefined;
  /** Whether a better link has replaced this one, so that the request may be repeated at once. */
  isStranded = false;
  /** Called when `result` or `isStranded` changes. */
  onChange: (() => void) | undefined;

  constructor(link: Link, attempt: LinkAttempt, sentMs: number) {
    this.link = link;
    this.attempt = attempt;
    this.sentMs = sentMs;
  }

  end(result: AttemptResult | null): void {
    this.result = result;
    this.onChange?.();
  }

  strand(): void {
    this.isStranded = true;
    this.onChange?.();
  }

  /** Waits for the result on behalf of a retry loop, until that aborts the attempt. */
  async resultFor(
    { signal, onSocket, onStranded }: Attempt,
    timers: Timers,
  ): Promise<AttemptResult | null> {
    const isHeard = () => this.link.isHeardSince(this.sentMs);
    onSocket?.(isHeard);
    if (this.result === undefined && !signal.aborted) {
      await new Promise<void>((resolve) => {
        this.onChange = () => this.result === undefined ? onStranded?.() : resolve();
        signal.addEventListener("abort", () => resolve(), { once: true });
      });
    }
    if (this.result !== undefined) return this.result;
    const hasFailed = signal.reason === ABORT_REASONS.overtaken ||
      signal.reason instanceof TimeLimitExceededError;
    this.link.forget(this, { isUnanswered: hasFailed && !isHeard() });
    return noResponseResult(silenceFailure(timers.nowMs() - this.sentMs));
  }
}
