// A mutant: a bug that a similar system had, put into this one by a small change of its source,
// with the test that must find it and the rule that must break.

/** A change of one file. */
export interface Edit {
  /** The file, from the root of the repository. */
  readonly file: string;
  /** Source text, which the file has exactly once. */
  readonly anchor: string;
  /** Text in its place. */
  readonly replacement: string;
}

/** Test that finds a mutant. */
export type Killer =
  | {
    /** Simulated clusters with faults: of replicas, or of whole nodes in one of their three modes. */
    readonly harness: "sim" | "nodes" | "machine" | "liveness";
    /** The first seed; 1 if not given. A rare bug begins near a seed that finds it. */
    readonly from?: number;
    /** Most seeds that it may run. */
    readonly seeds: number;
    /** Words of a plan, as "heavy" or "healing": seeds whose plan lacks one are passed over. */
    readonly plan?: readonly string[];
    /** As `--only` of `deno task sim`. Seeds whose plan lacks one of these are passed over. */
    readonly only?: readonly string[];
    /** As `--storm-ms`. */
    readonly stormMsMax?: number;
    /** First words of the rules that may be broken. */
    readonly rules: readonly string[];
  }
  | {
    /** All that may happen to three nodes. */
    readonly harness: "explore";
    /** Initial state of the search. */
    readonly start: string;
    /** Depth of the search. */
    readonly depth: number;
    readonly rules: readonly string[];
  }
  | {
    /** One named test. */
    readonly harness: "test";
    /** Its file, in `tests/`. */
    readonly file: string;
    /** Part of its name. */
    readonly name: string;
    /** Reason why neither simulator nor explorer finds it, although they look for such bugs. */
    readonly why?: string;
  };

/** The runs in which a bug is likely to show. */
type Focus = Pick<Extract<Killer, { seeds: number }>, "only" | "plan" | "stormMsMax">;

/** A bug that every eighth run shows outlives so many about once in a million searches. */
const FOCUSED_SEEDS = 100;

/** Returns a search in runs of whole nodes, one of which must break one of these rules. */
export function nodeSeeds(rules: readonly string[], focus: Focus): Killer {
  return { harness: "nodes", seeds: FOCUSED_SEEDS, rules, ...focus };
}

/** Returns such a search in the nodes of a program's machine. */
export function machineSeeds(rules: readonly string[], focus: Focus): Killer {
  return { harness: "machine", seeds: FOCUSED_SEEDS, rules, ...focus };
}

/** Returns such a search under lasting slowness. */
export function livenessSeeds(rules: readonly string[], focus: Focus): Killer {
  return { harness: "liveness", seeds: FOCUSED_SEEDS, rules, ...focus };
}

/** Returns a test by its file in `tests/` and a part of its name. */
export function namedTest(file: string, name: string): Killer {
  return { harness: "test", file, name };
}

/** A bug to put in. */
export interface Mutant extends Edit {
  /** Its row in tools/mutants/CHECKLIST.md; unique in its family with its letter. */
  readonly row: string;
  /** Description of the bug. */
  readonly bug: string;
  /** Further changes, where one does not make the bug. */
  readonly also?: readonly Edit[];
  /** Test that must find it. */
  readonly killer: Killer;
}

/** All changes of a mutant. */
export function editsOf(mutant: Mutant): readonly Edit[] {
  return [mutant, ...mutant.also ?? []];
}

/** A known bug that cannot be put in, or that is nothing to put in. */
export interface Exempt {
  /** The row. */
  readonly row: string;
  /** Reason why there is no such mutant. */
  readonly why: string;
}
