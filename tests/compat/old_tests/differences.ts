// The tests of earlier releases that today's code need not pass. Any other failure of an old test is a
// user who breaks: mend the code. An entry that names no test or type error fails the run.

/** Lists by file, which is named as Git names it: `COMMIT:PATH`. */
type ByFile = Readonly<Record<string, readonly string[]>>;

/** A change of behaviour, and the tests that notice it. */
export interface Difference {
  /** The only two grounds. */
  readonly kind: "corrected wrong result" | "detail that no program can rely on";
  readonly reason: string;
  /** The names of tests, which are skipped. */
  readonly tests?: ByFile;
  /** The places of type errors that are expected: `LINE:COLUMN`. */
  readonly typeErrors?: ByFile;
}

/** All differences that are allowed. */
export const DIFFERENCES: readonly Difference[] = [];

/** Returns the names of the tests of `COMMIT:PATH` that may differ. */
export function differencesIn(file: string): string[] {
  return DIFFERENCES.flatMap(({ tests }) => tests?.[file] ?? []);
}

/** Returns the places of the type errors that are expected of `COMMIT:PATH`. */
export function typeErrorsIn(file: string): string[] {
  return DIFFERENCES.flatMap(({ typeErrors }) => typeErrors?.[file] ?? []);
}
