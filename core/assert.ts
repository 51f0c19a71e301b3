// Invariants, which are also checked in production. A violation stops the node, since it could
// otherwise acknowledge or vote wrongly.

/** A violated invariant: an error in this code. A caller must not catch it to continue. */
export class InvariantViolation extends Error {
  /** `"InvariantViolation"`, unless a subclass overrides it. */
  override readonly name: string = "InvariantViolation";
  /** The values that violate the rule, for a bug report. */
  readonly detail: unknown;

  /**
   * Creates the error for a violated rule.
   *
   * @param rule The invariant, stated as what should hold ("the commit index never decreases").
   */
  constructor(rule: string, detail?: unknown) {
    super(detail === undefined ? rule : `${rule}: ${JSON.stringify(detail)}`);
    this.detail = detail;
  }
}

/**
 * Checks an invariant. `detail` is called only if it is violated.
 *
 * @throws {InvariantViolation} if the condition is false
 */
export function invariant(
  condition: boolean,
  rule: string,
  detail?: () => unknown,
): asserts condition {
  if (!condition) throw new InvariantViolation(rule, detail?.());
}

/** Marks the branch of a switch that the type checker has proven unreachable. */
export function unreachable(value: never): never {
  throw new InvariantViolation("a switch handles every case of its union", value);
}
