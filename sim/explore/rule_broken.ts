// A rule that was broken, with the event that broke it.

import { InvariantViolation } from "@raftkv/core";

/** Thrown when an event breaks a rule. */
export class RuleBroken extends Error {
  /** The name of the class. */
  override readonly name = "RuleBroken";
  /** The event, packed. */
  readonly event: number;

  /** Wraps a violation that the explorer or the core itself has found at an event. */
  constructor(event: number, violation: InvariantViolation) {
    super(violation.message, { cause: violation });
    this.event = event;
  }
}

/** Runs the work of an event, and turns a violated invariant into a {@linkcode RuleBroken}. */
export function withEvent<T>(event: number, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof InvariantViolation) throw new RuleBroken(event, error);
    throw error;
  }
}
