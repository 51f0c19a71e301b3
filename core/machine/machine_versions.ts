// The versions that a program declares for its state machine.

/** The version of a machine that declares none, and of the entries of releases without versions. */
export const FIRST_MACHINE_VERSION = 1;

/** The log or a snapshot has a version of the state machine that the program does not declare. */
export class MachineVersionError extends Error {
  /** Always `MachineVersionError`. */
  override readonly name = "MachineVersionError";
  /** The version that the node has met. */
  readonly version: number;
  /** The versions that the program declares. */
  readonly declared: readonly number[];

  /** Builds the message, with the remedy. */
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
 * Returns a copy of the versions of a definition.
 *
 * @throws {RangeError} unless they are positive integers that follow each other
 */
export function declaredVersionsOf(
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
