// The errors of the client.

import type { FailureCode, Outcome } from "@raftkv/core/api";
import { brand } from "./brand.ts";
import { checkString } from "./option_names.ts";

/**
 * The stable name of a failure: one of the server's; `unrecognized` for a response that is not of
 * RaftKV's API, such as the error page of a proxy; or `different_clusters` if the endpoints belong
 * to different clusters.
 */
export type KvErrorCode = FailureCode | "unrecognized" | "different_clusters";

/** The fields of a {@linkcode KvError} other than its message. */
export interface KvErrorDetail {
  /** The stable name of the failure. */
  readonly code: KvErrorCode;
  /** Whether the same request, sent again later, may succeed. */
  readonly retryable: boolean;
  /**
   * Whether the failed request took effect. `not_applied`: it certainly had no effect, and will have
   * none; this is also used for reads. `unknown`: the write may have been applied, or may still be.
   */
  readonly outcome: Outcome;
}

/**
 * A request that failed, after all retries that could help.
 *
 * ```ts
 * import { connect, KvError } from "@raftkv/client";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * try {
 *   await kv.put("jobs/7/claim", "me", { ifUnchanged: null });
 * } catch (error) {
 *   if (!(error instanceof KvError) || error.code !== "precondition_failed") throw error;
 *   console.log("somebody else was first");
 * }
 * ```
 */
export class KvError extends Error implements KvErrorDetail {
  /** Always `KvError`. */
  override readonly name = "KvError";
  /** The stable name of the failure. */
  readonly code: KvErrorCode;
  /** Whether the same request, sent again later, may succeed. */
  readonly retryable: boolean;
  /** Whether the write took effect: `not_applied` if certainly not, and `unknown` if it may have. */
  readonly outcome: Outcome;

  static {
    brand(this, "KvError");
  }

  /**
   * Creates the error.
   *
   * @param message One sentence for a person.
   */
  constructor(message: string, detail: KvErrorDetail) {
    super(message);
    this.code = detail.code;
    this.retryable = detail.retryable;
    this.outcome = detail.outcome;
  }
}

/**
 * Whether a value looks like an `Error`. This avoids `instanceof`, which fails for errors of
 * another JavaScript realm, such as the runtime's own errors under Jest.
 */
export function isErrorLike(value: unknown): value is Error {
  return typeof (value as Partial<Error> | null | undefined)?.message === "string";
}

/**
 * Sets `cause` on a new error and appends the cause's message, if `cause` is an error. Returns `error`.
 */
export function appendCause<T extends Error>(error: T, cause: unknown): T {
  if (!isErrorLike(cause)) return error;
  const message = `${error.message} (${cause.message})`;
  // Runtimes print the stack, which has a copy of the message.
  const stack = error.stack?.replace(error.message, () => message);
  return Object.assign(error, { message, stack, cause });
}

/** Returns the result, or null if the request failed with this code. */
export async function nullOnErrorCode<T>(code: KvErrorCode, found: Promise<T>): Promise<T | null> {
  try {
    return await found;
  } catch (error) {
    if (error instanceof KvError && error.code === code) return null;
    throw error;
  }
}

/**
 * Validates a key before it is sent.
 *
 * @throws {TypeError} if it is no string
 * @throws {KvError} `invalid_key` if the key is empty or has an unpaired surrogate
 */
export function checkKey(key: string): void {
  if (checkString("key", key) === "") {
    throw invalidRequestError("invalid_key", "Invalid key: It is empty");
  }
  if (key.isWellFormed()) return;
  throw invalidRequestError("invalid_key", "Invalid key: It contains an unpaired surrogate");
}

/** Creates the error of a request that the client does not send. */
export function invalidRequestError(code: KvErrorCode, message: string): KvError {
  return new KvError(message, { code, retryable: false, outcome: "not_applied" });
}

/** Creates the error of a call that may succeed later. */
export function retryableError(
  code: KvErrorCode,
  message: string,
  { outcome = "not_applied" }: { readonly outcome?: Outcome } = {},
): KvError {
  return new KvError(message, { code, retryable: true, outcome });
}
