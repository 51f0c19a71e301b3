// The loss of a lock, a leadership or a message of a queue.

import { brand } from "../brand.ts";
import { appendCause, KvError } from "../kv_error.ts";

const EXPLANATION_BY_LOSS_KIND: Readonly<Record<ClaimLostError["kind"], string>> = {
  deleted: "Its key was deleted",
  overwritten: "Its key was overwritten",
  lease_ended: "Its lease has expired or was revoked",
  unreachable: "The store did not confirm it in time",
  paused: "This process was paused for longer than its lease",
};

/**
 * The error for a lock, a leadership or a claimed queue message that its holder has lost. Its `code` is
 * `lease_not_found`. Its `outcome` is `unknown`, because the holder's work may have taken effect.
 *
 * ```ts
 * import { ClaimLostError, connect } from "@raftkv/client";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * try {
 *   await kv.withLock("nightly", ({ signal }) => kv.put("report", "done", { signal }));
 * } catch (error) {
 *   if (!(error instanceof ClaimLostError)) throw error;
 *   console.log(`Another process may have run meanwhile: ${error.kind}`);
 * }
 * ```
 */
export class ClaimLostError extends KvError {
  /**
   * The cause of the loss.
   *
   * - `deleted`: a client deleted its key, or a restored store does not have the key.
   * - `overwritten`: a client replaced its key.
   * - `lease_ended`: its lease has expired, or a client revoked the lease.
   * - `unreachable`: the store did not confirm it in time, so another client may have it.
   * - `paused`: this process did not run in time to renew it, so another client may have it.
   */
  readonly kind: "deleted" | "overwritten" | "lease_ended" | "unreachable" | "paused";

  static {
    brand(this, "ClaimLostError");
  }

  /**
   * Creates the error.
   *
   * @param what The name of what was held, such as `lock nightly`.
   * @param cause The failure that has led to the loss, which the message then names.
   */
  constructor(what: string, kind: ClaimLostError["kind"], cause?: unknown) {
    super(`Lost the ${what}: ${EXPLANATION_BY_LOSS_KIND[kind]}`, {
      code: "lease_not_found",
      retryable: false,
      outcome: "unknown",
    });
    this.kind = kind;
    appendCause(this, cause);
  }
}
