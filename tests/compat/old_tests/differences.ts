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
    reason:
      "A heartbeat repeated a commit index that an append had carried. Today's copy lacks it.",
    tests: {
      "7b6b5809:tests/core/raft/scenarios_test.ts": [
        "the scenario entry_before_term.txt plays as written",
      ],
    },
  },
  {
    kind: "corrected wrong result",
    reason:
      "A leader on quick disks kept its term through a stall of 5 to 20 s, which ended leases. " +
      "Today's copies expect it to step down sooner, or elect it on slow disks.",
    tests: {
      "7b6b5809:tests/core/raft/slow_disk_test.ts": [
        "a leader gives way after an election timeout only to a whole quorum that is faster",
        "equally slow disks depose no leader, nor does that of an only voter",
        "followers are not faster because they began a batch earlier",
        "a leader whose disk holds up all commits takes no commands, and ends its term later",
        "a stall of half a minute ends the term, however slow the disk was before",
        "a leader with a slow disk takes commands while its followers commit them",
        "a transfer allows for the syncs of its target",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "The size of the client's code, which grows with its features.",
    tests: {
      "7b6b5809:tests/client/package_test.ts": ["the client is under 133 KB when minified"],
      "92b887b7:tests/client/package/package_test.ts": ["the client is under 152 KB when minified"],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason:
      "Followers waited for a leader that had stepped down. In today's copies, one is asked to " +
      "take over, and another grants that leader a pre-vote.",
    tests: {
      "7b6b5809:tests/core/raft/scenarios_test.ts": [
        "the scenario leader_disk_hangs.txt plays as written",
        "the scenario single_server_bug.txt plays as written",
      ],
      "92b887b7:tests/core/raft/scenarios_test.ts": [
        "the scenario leader_disk_hangs.txt plays as written",
        "the scenario single_server_bug.txt plays as written",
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
