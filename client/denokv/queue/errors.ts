// The errors with which a handler decides what follows its failed attempt.

import { brand } from "@raftkv/client/direct";
import { invalidRequestError } from "../refusal.ts";
import { DELAY_MS_MAX } from "./arguments.ts";

/** Thrown by a handler to fail its message for good, whatever attempts it has left. */
export class UnrecoverableError extends Error {
  /** The name of the class. */
  override readonly name = "UnrecoverableError";

  static {
    brand(this, "UnrecoverableError");
  }
}

/** Thrown by a handler to choose the pause before its retry, as for `Retry-After`. It uses up an attempt. */
export class RetryAfterError extends Error {
  /** The name of the class. */
  override readonly name = "RetryAfterError";
  /** The pause in milliseconds. */
  readonly delayMs: number;

  static {
    brand(this, "RetryAfterError");
  }

  /**
   * Creates the error.
   *
   * @throws {TypeError} unless the pause is from 0 ms to 30 days
   */
  constructor(delayMs: number, message = `Retry after ${delayMs} ms`, options: ErrorOptions = {}) {
    if (!(typeof delayMs === "number" && delayMs >= 0 && delayMs <= DELAY_MS_MAX)) {
      throw invalidRequestError("retryAfter", `received ${delayMs}`);
    }
    super(message, options);
    this.delayMs = delayMs;
  }
}
