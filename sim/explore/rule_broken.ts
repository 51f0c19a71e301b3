// The error with which the search reports a violated invariant, together with the event that caused
// it.

import { InvariantViolation } from "@raftkv/core";

/** Thrown when an event of the search violates an invariant. */
export class RuleBroken extends Error {
  /** Always `"RuleBroken"`. */
  override readonly name = "RuleBroken";
  /** The event that violated the invariant, packed into a number. */
  readonly event: number;

  /** Wraps a violation that the explorer or the core itself has found at an event. */
  constructor(event: number, violation: InvariantViolation) {
    super(violation.message, { cause: violation });
    this.event = event;
  }
}

/** Runs the work of an event, and turns a violated invariant into a {@linkcode RuleBroken}. */
export function attributeViolationToEvent<T>(event: number, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof InvariantViolation) throw new RuleBroken(event, error);
    throw error;
  }
}
