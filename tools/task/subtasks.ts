// The subtasks of the tasks that take a name, as in `deno task build bundle`.

/** A summary, and the arguments of `deno`, separated by spaces. */
export type Subtask = readonly [summary: string, command: string];

/** The subtasks by task and name. */
export const SUBTASKS = {
  check: {
    types: ["Check the types of all files", "check -q ."],
    core: ["Check the types of core/ without Deno's", "check -q core"],
    editor: [
      "Check the types of web/editor/, which has its own packages",
      "check -q --config=web/editor/deno.json web/editor/editor.ts",
    ],
    snippets: ["Check the types of code in documents", "run -A tools/check_packages.ts examples"],
    lint: ["Apply Deno's lint rules and our own", "run -A tools/lint/main.ts"],
    format: ["Check the formatting", "fmt --check"],
    tidy: [
      "Find long files, dead files, import cycles and dead links",
      "run -R tools/tidy/main.ts",
    ],
    jsdoc: ["Find exports without a comment or a type", "run -A tools/check_packages.ts doc"],
    packages: ["Publish all packages as a dry run", "run -A tools/check_packages.ts publish"],
  },
  build: {
    bundle: [
      "Write dist/raftkv.js, the command line in one file",
      "run -A tools/bundle/main.ts",
    ],
    binary: ["Write dist/raftkv, the command line as a binary", "run -A tools/compile/main.ts"],
    archives: ["Write an archive of the binary for each system", "run -A tools/archives.ts"],
    npm: ["Write the npm packages into dist/npm", "run -A tools/npm/main.ts"],
    pages: ["Build the dashboard and the playground that nodes serve", "run -A tools/page/main.ts"],
    "real-std": [
      "Replace the stand-ins for @std by JSR's packages, in deno.json and deno.lock",
      "run -A tools/real_std.ts",
    ],
    reference: [
      "Generate docs/reference.md and the field descriptions of /openapi.json",
      "run -A tools/reference.ts",
    ],
  },
  stress: {
    endurance: ["Use every interface at once under faults", "run -A tests/endurance/stress.ts"],
    leaks: [
      "Count resources while faults last: --repetitions 300 --only down,frozen",
      "test -P --env-file=tests/system.env tests/leaks/stress.ts --",
    ],
    kill: ["Kill nodes while clients write", "run -A tests/process/stress_kill.ts"],
    locks: ["Kill lock holders, leaders and clusters", "run -A tests/process/stress_locks.ts"],
    kubernetes: [
      "Kill nodes while Kubernetes updates 10,000 objects",
      "run -A tests/server/etcd/programs/stress_kubernetes.ts",
    ],
    disk: [
      "Kill the store and cut the power of a real disk: --kills 500 --cuts 100",
      "test -P --env-file=tests/system.env tests/storage/real_disk_test.ts --",
    ],
    "crash-states": [
      "Recover every disk that a crash may leave: --states 1000000 --seed 7",
      "test -P --env-file=tests/system.env tests/storage/crash_states_test.ts --",
    ],
    explore: [
      "Try every order of a few events at three nodes",
      "run --v8-flags=--max-old-space-size=12000 tools/explore.ts",
    ],
    mutants: [
      "Insert known bugs, and check that the tests find them",
      "run -A tools/mutants/main.ts",
    ],
    smoke: ["Run the README's lines against a built program: COMMAND", "run -A tools/smoke.ts"],
    windows: [
      "Follow the README with Deno for Windows, under Wine: --wine FOLDER --no-tests",
      "test -P tests/windows/stress.ts --",
    ],
    "before-release": [
      "Run what is too long for the gate: more kills, seeds and installs",
      "test -P --env-file=tests/system.env tests/before_release",
    ],
  },
  bench: {
    compare: ["Compare RaftKV with etcd (the default)", "run -A bench/compare.ts"],
    check: ["Tell in five minutes whether a change is slower", "run -A bench/compare.ts --check"],
    etcd: [
      "Compare RaftKV with etcd under the same loads of gRPC",
      "run -A bench/compare.ts --setup etcd",
    ],
    clients: ["Compare the client with npm's etcd3, in Deno and Node", "run -A bench/clients.ts"],
    denokv: ["Compare embedded nodes and openKv with Deno's own KV", "run -A bench/denokv.ts"],
    "busy-apps": [
      "Compare a member on the thread of a busy app with one in a Worker",
      "run -A bench/busy_apps.ts",
    ],
    member: ["Measure the CPU time of an app's calls to its member", "run -A bench/member.ts"],
    growth: ["Check that bulk commands take linear time", "run -A bench/growth.ts"],
    queues: ["Measure a fast queue beside a backlog of slow jobs", "run -A bench/queues.ts"],
    fleet: [
      "Count lost leases of many clients under restarts and overload, beside etcd",
      "run -A bench/fleet.ts",
    ],
    bursts: ["Check bursts of puts, and floods without a token", "run -A bench/bursts.ts"],
    profile: ["Show where a leader under load spends its time", "run -A bench/profile.ts"],
    isolation: ["Measure waits beside expensive requests", "run -A bench/isolation_bench.ts"],
    memory: ["Measure the resident memory of three nodes", "run -A bench/memory.ts"],
    backups: ["Measure the cost of a bucket, and restores from it", "run -A bench/backups.ts"],
    large: ["Compare stores of a million keys", "run -A bench/compare.ts --setup large"],
  },
  record: {
    files: ["Record a release's files: COMMIT ARCHIVE", "run -A tests/compat/write_golden.ts"],
    machine: [
      "Record a release's files of a custom state machine: COMMIT ARCHIVE",
      "run -A tests/compat/write_golden_machine.ts",
    ],
    backups: [
      "Record a release's backup targets, a restore and its derived CA: COMMIT ARCHIVE",
      "run -A tests/compat/write_golden_backups.ts",
    ],
    responses: ["Record the last release's responses", "run -A tests/compat/write_answers.ts"],
  },
} as const satisfies Record<string, Record<string, Subtask>>;

/** The subtasks that a task runs if it is given no name. Other tasks list theirs. */
export const DEFAULTS: Readonly<Record<string, readonly string[]>> = {
  check: Object.keys(SUBTASKS.check),
  bench: ["compare"],
};
