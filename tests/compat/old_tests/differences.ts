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
export const DIFFERENCES: readonly Difference[] = [
  {
    kind: "detail that no program can rely on",
    reason: "The wording of the reason why a message or a command does not decode.",
    tests: {
      "0a7fc4dc:tests/core/codec/message_codec_test.ts": [
        "a position has a term if and only if it lies in the log",
        "a read index with an unknown proof is malformed",
        "an append whose entries leave a gap is malformed",
        "an append with an entry newer than its leader is malformed",
      ],
      "0a7fc4dc:tests/core/kv/codec_test.ts": [
        "a commit that names a key twice is refused",
      ],
      "7152ec6f:tests/core/codec/message_codec_test.ts": [
        "a log position with only one of index and term equal to zero is malformed",
        "a read index response with an unknown proof tag is malformed",
        "an append whose entries leave a gap is malformed",
        "an append with an entry from a later term than the leader's is malformed",
      ],
      "7152ec6f:tests/core/kv/codec_test.ts": [
        "decodeCommand rejects a transaction that writes a key twice",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "The wording of advice for an operator. It names the variable and the option of a " +
      'setting too, and no longer says that a node "is of" a cluster.',
    tests: {
      "0a7fc4dc:tests/core/findings_test.ts": [
        "a quota finding names the member that sets the quota, even if it is down",
      ],
      "0a7fc4dc:tests/server/membership/listed_cluster_test.ts": [
        "a node with data of another cluster ends also if those of its list return after it",
      ],
      "7152ec6f:tests/core/findings_test.ts": [
        "a quota finding names the member that sets the quota, even if it is down",
      ],
      "7152ec6f:tests/server/membership/listed_cluster_test.ts": [
        "a node with data of a different cluster shuts down even if the listed members start after it",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "The test reads every file of core/raft/, which now has folders.",
    tests: {
      "0a7fc4dc:tests/core/raft/node_memory_test.ts": [
        "toJSON leaves out no private field",
      ],
      "7152ec6f:tests/core/raft/node_memory_test.ts": [
        "toJSON of each Raft core class includes all of its private fields",
      ],
    },
  },
];

/** Returns the names of the tests of `COMMIT:PATH` that may differ. */
export function differencesIn(file: string): string[] {
  return DIFFERENCES.flatMap(({ tests }) => tests?.[file] ?? []);
}

/** Returns the places of the type errors that are expected of `COMMIT:PATH`. */
export function typeErrorsIn(file: string): string[] {
  return DIFFERENCES.flatMap(({ typeErrors }) => typeErrors?.[file] ?? []);
}
