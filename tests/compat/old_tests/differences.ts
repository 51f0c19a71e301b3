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
    reason: "The number of classes in the source of core/raft. Today's copy counts one more.",
    tests: {
      "13c6f511:tests/core/raft/node_memory_test.ts": ["toJSON leaves out no private field"],
      "afd0609d:tests/core/raft/node_memory_test.ts": ["toJSON leaves out no private field"],
    },
  },
  {
    kind: "corrected wrong result",
    reason: "A leader stepped down after a sync of a second, although no follower had stored its " +
      "entry either. In today's copies the followers acknowledge it.",
    tests: {
      "13c6f511:tests/core/raft/leader_test.ts": [
        "a leader whose disk hangs steps down within an election timeout (E19, I41)",
      ],
      "13c6f511:tests/core/raft/scenarios_test.ts": [
        "the scenario leader_disk_hangs.txt plays as written",
      ],
      "afd0609d:tests/core/raft/leader_test.ts": [
        "a leader whose disk hangs steps down within an election timeout (E19, I41)",
      ],
      "afd0609d:tests/core/raft/scenarios_test.ts": [
        "the scenario leader_disk_hangs.txt plays as written",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "That two new stores send the same headers. A later one has the store's random id, " +
      "which today's copy leaves out.",
    tests: {
      "13c6f511:tests/server/listener/http2_test.ts": [
        "a node answers over HTTP/2 as over HTTP/1.1",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "That a busy machine refuses a connection within 50 ms. Today's copy waits longer.",
    tests: {
      "13c6f511:tests/cli/commands_test.ts": [
        "if no node is running, a command says how to start some",
      ],
      "afd0609d:tests/cli/commands_test.ts": [
        "if no node is running, a command says how to start some",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "That Deno loads the source within half a second, after which it clears an ignored " +
      "SIGHUP. Today's copy also replaces the input, as nohup does on a terminal.",
    tests: {
      "13c6f511:tests/process/hangup_test.ts": ["a node started by nohup outlives its terminal"],
      "afd0609d:tests/process/hangup_test.ts": ["a node started by nohup outlives its terminal"],
    },
  },
  {
    kind: "corrected wrong result",
    reason: "After a wrong line, an import advised only the --skip that meets that line again. " +
      "Today's copy differs in the end of that message.",
    tests: {
      "13c6f511:tests/cli/commands_test.ts": [
        "an import that fails says where it stopped and how to continue",
      ],
      "afd0609d:tests/cli/commands_test.ts": [
        "an import that fails says where it stopped and how to continue",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "That a node serves no metric beyond those of the old manual. Today's copy has the " +
      "other steps, and tests/compat/metrics_test.ts checks that none of the old metrics is gone.",
    tests: {
      "13c6f511:tests/server/monitor/cluster_test.ts": [
        "a cluster shows its state in metrics, probes and logs",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "That a new node has all its files once it has answered a write. After a slow sync " +
      "it renames one later, at 13c6f511 too, and the test cannot delete the directory. " +
      "Today's copies add only a wait for that file.",
    tests: {
      "13c6f511:tests/server/node/deleted_directory_test.ts": [
        "a node ends, and takes no more writes, if its data directory is taken away",
        "a snapshot that fails for the missing directory ends the node for that cause",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason:
      "That close() ends within one turn of the event loop. The program handles its rejections " +
      "only afterwards, and fails at 13c6f511 too if the nodes die after it has joined a lock's queue.",
    tests: {
      "13c6f511:tests/client/dying_cluster_test.ts": [
        "a program in Deno outlives its cluster, and ends when its client is closed",
        "a program in Node outlives its cluster, and ends when its client is closed",
      ],
    },
  },
  {
    kind: "corrected wrong result",
    reason: "A member with data exited because the member list of another store lacked it.",
    tests: {
      "13c6f511:tests/server/membership/lost_volumes_test.ts": [
        "neither a node without the secret nor a removed member stops a store",
      ],
    },
  },
  {
    kind: "corrected wrong result",
    reason: "A watch got progress responses that etcd does not send. These tests wait for one " +
      "before they restart the nodes. Today's copies lack only that wait.",
    tests: {
      "13c6f511:tests/server/etcd/programs/quiet_waiters_test.ts": [
        "quiet waiters go on after a compaction and restarts",
      ],
      "13c6f511:tests/server/etcd/programs/traefik_test.ts": [
        "Traefik follows its keys through a compaction and restarts",
      ],
      "13c6f511:tests/server/etcd/programs/vault_test.ts": [
        "Vault's standby takes over after a compaction and restarts",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason:
      "That a node has no further setting, and its first message on a socket no further field.",
    tests: {
      "13c6f511:tests/server/config/config_test.ts": [
        "a node that is told nothing is a store of one, for this machine alone",
        "flags go before the environment, the environment before the file, for each setting",
      ],
      "13c6f511:tests/server/websocket/websocket_document_test.ts": [
        "what the document says the node answers is what it answers",
      ],
    },
  },
  {
    kind: "corrected wrong result",
    reason: "An event stream named no charset, so some clients read it as Latin-1.",
    tests: {
      "13c6f511:tests/server/http/watch_test.ts": [
        "as server-sent events, each message carries the id from which a browser goes on",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason:
      "The number of requests for the status, each of which advances a fake. A command that " +
      "waits asks for the members, to go on if its node stops.",
    tests: {
      "13c6f511:tests/cli/member_test.ts": [
        "--wait shows how far a newcomer has come, and ends when it votes",
      ],
      "afd0609d:tests/cli/member_test.ts": [
        "--wait shows how far a newcomer has come, and ends when it votes",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "The size of the client's code, which grows with its features.",
    tests: {
      "13c6f511:tests/client/package_test.ts": ["the client is under 97 KB when minified"],
      "afd0609d:tests/client/package_test.ts": ["the client is under 103 KB when minified"],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason:
      "That a table of all peer messages is complete: a new version of the protocol adds some.",
    typeErrors: {
      "13c6f511:tests/core/codec/message_bytes_test.ts": ["15:7"],
      "13c6f511:tests/core/codec/random_message.ts": ["188:14"],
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
