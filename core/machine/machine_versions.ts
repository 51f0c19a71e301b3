// The versions that a program declares for its state machine.

/**
 * The version of a custom state machine that declares no `versions`. It is also assumed for entries
 * from releases that had no such versions.
 */
export const FIRST_MACHINE_VERSION = 1;

/** The log or a snapshot has a version of the state machine that the program does not declare. */
export class MachineVersionError extends Error {
  /** Always `MachineVersionError`. */
  override readonly name = "MachineVersionError";
  /** The state machine version that the node found in its log or snapshot. */
  readonly version: number;
  /** The versions that the program declares. */
  readonly declared: readonly number[];

  /** Builds the message, which tells the operator how to fix the mismatch. */
  constructor(version: number, declared: readonly number[]) {
    const remedy = declared.every((each) => each < version)
      ? `Start a release that declares version ${version}. A cluster does not go back`
      : `Declare version ${version} too. You can drop it once the cluster has a later version, ` +
        "and every member has stopped cleanly since";
    super(
      `The data has version ${version} of the state machine, and the program declares ` +
        `only ${declared.join(", ")}: ${remedy}`,
    );
    this.version = version;
    this.declared = declared;
  }
}

/**
 * Validates the `versions` of a state machine definition, and returns a copy. The default is `[1]`.
 *
 * @throws {RangeError} unless they are consecutive positive integers in ascending order
 */
export function validateDeclaredVersions(
  { versions = [FIRST_MACHINE_VERSION] }: { readonly versions?: readonly number[] },
): readonly number[] {
  const first = Array.isArray(versions) ? versions[0] : undefined;
  const isValid = first >= FIRST_MACHINE_VERSION &&
    versions.every((version, at) => Number.isSafeInteger(version) && version === first + at);
  if (isValid) return [...versions];
  throw new RangeError(
    "Cannot use versions: Expected positive integers in order and without a gap, " +
      `such as [1, 2]: ${JSON.stringify(versions)}`,
  );
}
