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
      "12989dbe:tests/client/dying_cluster_test.ts": [
        "a program in Deno outlives its cluster, and ends when its client is closed",
        "a program in Node outlives its cluster, and ends when its client is closed",
      ],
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
      "12989dbe:tests/server/membership/lost_volumes_test.ts": [
        "neither a node without the secret nor a removed member stops a store",
      ],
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
    kind: "corrected wrong result",
    reason: "A custom fetch may send a write twice. The client reported not_applied for a write " +
      "that was stored, and could apply one twice after its session had expired.",
    tests: {
      "12989dbe:tests/client/endpoints_test.ts": [
        "a node of another cluster that comes late, in place of one that died, gets nothing",
        "a cluster that was restored under the same addresses is used again",
      ],
      "12989dbe:tests/client/failover_test.ts": [
        "a session that expired before the first attempt is replaced",
        "the deadline holds, whatever the nodes do, and says what may have happened",
        "no leader until the deadline is certain; a lost leadership is not",
      ],
      "12989dbe:tests/client/kv_client_test.ts": [
        "an answer of another shape is refused, with the write's outcome unknown",
      ],
    },
  },
  {
    kind: "corrected wrong result",
    reason: "The client reported different_clusters once more after the endpoints agreed.",
    tests: {
      "12989dbe:tests/client/endpoints_test.ts": [
        "endpoints of two clusters are refused before anything is written",
      ],
    },
  },
  {
    kind: "corrected wrong result",
    reason: "withLock reported success for work that close() had cut short.",
    tests: {
      "12989dbe:tests/client/intent_test.ts": [
        "close leaves a lock to expire while its callback runs",
      ],
    },
  },
  {
    kind: "corrected wrong result",
    reason: "raftkv health printed ok for a store that refuses writes. The exit code is the same.",
    tests: {
      "12989dbe:tests/cli/health_test.ts": ["health warns for as long as the memory quota is full"],
    },
  },
  {
    kind: "corrected wrong result",
    reason: "Empty nodes founded a second store beside a listed member with the data of " +
      "another cluster, and that member had to end.",
    tests: {
      "12989dbe:tests/core/replica/second_store_guard_test.ts": [
        "an empty node gets no message until all members have answered or failed to",
      ],
      "12989dbe:tests/server/membership/listed_cluster_test.ts": [
        "a node with data of another cluster than its list says which, and keeps the data",
        "a node with data of another cluster ends also if those of its list start after it",
      ],
    },
  },
  {
    kind: "corrected wrong result",
    reason: "The leader refused for good the index of the membership that a node had from a " +
      "snapshot. It appends the configuration again, so that all nodes name the same index.",
    tests: {
      "12989dbe:tests/core/raft/membership_change_test.ts": [
        "there is one change at a time, and only of the configuration that the caller names",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason:
      "Whether a request fails when it meets a change of leader or a broken link. A node or " +
      "the client holds it back or sends it again where that is safe, and it takes effect once.",
    tests: {
      "12989dbe:tests/client/failover_test.ts": [
        "an administrative request keeps waiting for a leader that was replaced",
      ],
      "12989dbe:tests/core/raft/scenarios_test.ts": [
        "the scenario answer_lost.txt plays as written",
        "the scenario change_in_a_minority.txt plays as written",
        "the scenario read_across_leader_change.txt plays as written",
        "the scenario requests_end.txt plays as written",
        "the scenario single_server_bug.txt plays as written",
        "the scenario snapshot_and_configuration.txt plays as written",
      ],
      "12989dbe:tests/core/replica/admin_requests_test.ts": [
        "the outcome of an administrative request is unknown if the connection to the leader closes",
        "a change whose entry was replaced by another leader's is lost",
      ],
      "12989dbe:tests/core/replica/copies_test.ts": [
        "a copy does not wait for an entry of an earlier term",
      ],
      "12989dbe:tests/core/replica/proposals_test.ts": [
        "a command whose entry was overwritten is lost, for certain",
        "a command whose index the same leader uses again in a later term is unknown",
        "a broken link leaves what was forwarded unknown, and a late answer is ignored",
        "what a silent former leader got is unknown after five heartbeats, if there is a new leader",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "The words of a message for people.",
    tests: {
      "12989dbe:tests/cli/commands_test.ts": [
        "a terminal sees the import's progress on standard error",
      ],
      "12989dbe:tests/core/kv/codec_test.ts": ["a commit that names a key twice is refused"],
      "12989dbe:tests/server/embed/raftkv_test.ts": [
        "options that make no sense are refused by their names",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason:
      "The dialogue with a person: on a terminal, an import asks before it drops the history.",
    tests: {
      "12989dbe:tests/cli/import_etcd_test.ts": [
        "an import copies keys, leases and the order of locks, above the source's revision",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "The size of the client's code, which grows with its features.",
    tests: {
      "12989dbe:tests/client/package_test.ts": ["the client is under 90 KB when minified"],
      "13c6f511:tests/client/package_test.ts": ["the client is under 97 KB when minified"],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason:
      "That a table of all peer messages is complete: a new version of the protocol adds some.",
    typeErrors: {
      "12989dbe:tests/core/codec/random_message.ts": ["192:14"],
      "13c6f511:tests/core/codec/message_bytes_test.ts": ["15:7"],
      "13c6f511:tests/core/codec/random_message.ts": ["188:14"],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "The run that a seed gives, which is the same only for the same code. These tests " +
      "need a coincidence of their seeds.",
    tests: {
      "12989dbe:tests/sim/disk_in_proportion_test.ts": [
        "on a disk with room for four times what is stored and some log, writes go on within seconds, without an operator",
      ],
      "12989dbe:tests/sim/repair_test.ts": [
        "a node whose log begins behind the leader's newest snapshot has another one, though nothing is written",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason:
      "The faults that the simulator draws. Volumes are lost in the simulator of whole nodes.",
    tests: {
      "12989dbe:tests/sim/lost_volumes_test.ts": [
        "minorities and majorities that lose their volumes end, and so does a second store",
        "a minority heals as often as it loses its volumes, and a majority waits",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "That a response has no further fields. These tests match the text of its JSON.",
    tests: {
      "12989dbe:tests/process/members_test.ts": [
        "the documented lines change the members and the leader",
      ],
      "12989dbe:tests/process/newcomer_test.ts": [
        "every line for curl works, whichever node it asks",
      ],
    },
  },
  {
    kind: "detail that no program can rely on",
    reason: "That a method is not implemented: etcdctl snapshot save succeeds.",
    tests: {
      "12989dbe:tests/server/etcd/programs/etcdctl_test.ts": [
        "etcdctl signs in with a token, and learns what to use instead",
      ],
    },
  },
  {
    kind: "corrected wrong result",
    reason: "A watch of a negative revision was accepted. A node refuses it, as etcd does from " +
      "3.5.24 on, and reports a version of etcd that has this correction.",
    tests: {
      "12989dbe:tests/server/etcd/differential/cases_test.ts": [
        "limits and streams over gRPC are those of etcd",
        "limits and streams over the gateway are those of etcd",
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
