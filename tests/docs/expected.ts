// Expectations for the blocks: their output and the keys they write, which of them run forever, and
// which run elsewhere. A program that is not listed here prints nothing. Every block ends with
// success.

/** Expectations for a program. */
export interface ExpectedProgram {
  /** The document that contains it, or its file in `examples/`. */
  readonly document: string;
  /** Text that occurs in no other block of the document. A file needs none. */
  readonly has?: string;
  /** Its whole output, until it is ended if it runs forever; nothing by default. */
  readonly prints?: RegExp;
  /** A key that it writes, or the prefix of one. */
  readonly leaves?: string;
  /** Whether it runs forever: it is ended once it meets the other expectations. */
  readonly isEndless?: true;
}

/** Programs with visible effects. */
export const PROGRAMS: readonly ExpectedProgram[] = [
  { document: "README.md", has: "lock.token", prints: /^postgres\.internal\n\d+\n20\n$/ },
  { document: "docs/index.md", has: 'kv.get("db.host")', prints: /^postgres\.internal\n$/ },
  {
    document: "docs/guides/client.md",
    has: "authors/ada",
    prints: /^\{ name: ["']Ada["'] \}\nnull\n$/,
  },
  { document: "docs/guides/embedding.md", has: 'kv.get("name")', prints: /^RaftKV\n$/ },
  { document: "docs/guides/embedding.md", has: "store.node.url", prints: /^Ada\n$/ },
  { document: "docs/guides/client.md", has: "kv.update(", leaves: "pool" },
  { document: "docs/guides/client.md", has: "kv.mirror(", prints: /^10\n$/ },
  {
    document: "docs/guides/client.md",
    has: "kv.watch(",
    prints: /^reset config\/version\n$/,
    isEndless: true,
  },
  {
    document: "docs/guides/configuration-from-git.md",
    has: "kv.mirror(",
    prints: /^\{ ["']banner\.txt["']: ["']Welcome["'] \}\n$/,
    isEndless: true,
  },
  { document: "docs/guides/client.md", has: "tenants.put(", leaves: "tenants/acme" },
  {
    document: "docs/guides/client.md",
    has: "another client was faster",
    leaves: "config/db",
  },
  {
    document: "docs/guides/coordination.md",
    has: "lock.token",
    prints: /^Sending with token \d+\n$/,
  },
  { document: "docs/guides/coordination.md", has: "lock.held()", leaves: "invoices/last" },
  {
    document: "docs/guides/coordination.md",
    has: "kv.elect(",
    leaves: "scheduler/last-tick",
    isEndless: true,
  },
  {
    document: "docs/guides/coordination.md",
    has: "kv.register(",
    leaves: "services/api/",
    isEndless: true,
  },
  {
    document: "docs/guides/coordination.md",
    has: "kv.mirror<",
    prints: /^http:\/\/10\.0\.0\.7:8080\n$/,
  },
  {
    document: "examples/http_mirror.py",
    prints: /^\{'config\/version': 4\}\n$/,
    isEndless: true,
  },
  {
    document: "examples/http_client.py",
    prints: /^postgres\.internal\n\d+\n$/,
    leaves: "db.host",
  },
  {
    document: "examples/http_client.go",
    prints: /^postgres\.internal <nil>\n$/,
    leaves: "db.host",
  },
  { document: "docs/guides/deno-kv.md", has: "kv.count(", prints: /^1\n$/ },
  { document: "docs/guides/queues.md", has: "listenQueue(", prints: /^Welcome, bob\n$/ },
  { document: "docs/guides/deno-kv.md", has: "kv.watchPrefix<", prints: /^tea 12\n$/ },
  { document: "docs/guides/queues.md", has: "cancelMessage(", prints: /^0\n$/ },
  { document: "docs/guides/queues.md", has: "notify()", prints: /^true false\n$/ },
  {
    document: "docs/guides/queues.md",
    has: "kv.cron(",
    prints: /^The report for \S+[02468]\.000Z, attempt 1\n$/,
  },
  {
    document: "docs/guides/embedding.md",
    has: "app.route(",
    prints: /^Dashboard: /,
    isEndless: true,
  },
  { document: "docs/guides/state-machines.md", has: "openMachine(bank", prints: /^70\n130\n$/ },
  { document: "docs/guides/state-machines.md", has: "openMachine(account", prints: /^89 2\n$/ },
  { document: "client/README.md", has: "connect(", prints: /^postgres\.internal\n$/ },
  { document: "client/denokv/README.md", has: "openKv(", prints: /^Alice\n$/ },
  { document: "sim/README.md", has: "new Cluster(", prints: /^true\n$/ },
  { document: "server/embed/README.md", has: "kv.put(", prints: /^RaftKV\n$/ },
  { document: "tools/release/README.md", has: "kv.put(", prints: /^RaftKV\n$/ },
  { document: "mod.ts", has: "kv.put(", prints: /^RaftKV\n$/ },
  {
    document: "mod.ts",
    has: "lock.token",
    prints: /^no earlier holder has as great a token as \d+\n$/,
  },
  {
    document: "server/mod.ts",
    has: "startNode",
    prints: /^http:\/\/127\.0\.0\.1:\d+\n$/,
  },
  { document: "docs/guides/sharing-a-cluster.md", has: "kv.namespace(", leaves: "billing/report" },
  { document: "client/mod.ts", has: "kv.get(", leaves: "db.host" },
  { document: "client/watch/mirror.ts", has: "kv.mirror(", prints: /^20\n$/ },
  { document: "client/wire/raw_json.ts", has: "account.raw", leaves: "copy" },
  { document: "client/txn/txn.ts", has: "claimed.succeeded", leaves: "jobs/7/owner" },
  { document: "server/embed/mod.ts", has: "kv.put(", prints: /^RaftKV\n$/ },
  { document: "server/embed/member/mod.ts", has: "startMember(", prints: /^RaftKV$/m },
];

/** Expectations for commands. */
export interface ExpectedCommand {
  /** The beginning of the commands. */
  readonly begins: string;
  /** Output after which they are ended, if they run forever. */
  readonly endlessUntil?: RegExp;
  /** The file that runs them instead or covers their subject, and a text in it that proves it. */
  readonly elsewhere?: { readonly file: string; readonly says: string };
}

/** Commands that run forever, or cannot run beside the others. */
export const COMMANDS: readonly ExpectedCommand[] = [
  { begins: "curl -N 'http", endlessUntil: /^event: bookmark\nid: \d+\n/ },
  {
    begins: "deno eval '",
    endlessUntil: /^\{"type":"hello",.*\n\{"id":1,"result":\{"key":"name",/,
  },
  // It listens on fixed ports.
  {
    begins: "deno task cluster",
    elsewhere: {
      file: "tests/process/cluster_task.ts",
      says: "task(args, { isGroupLeader: true })",
    },
  },
  // It writes to /etc, and needs a running nginx.
  {
    begins: "raftkv pull shop/ /etc/shop --watch",
    elsewhere: { file: "tests/process/any_program_test.ts", says: `"--watch", "--", ...reload` },
  },
  // It runs this test.
  {
    begins: "deno task test",
    elsewhere: { file: ".ci/run", says: `"\${gate[@]}" test ok` },
  },
  // The test machines have no Docker: the tests named here do the same steps.
  {
    begins: "docker ",
    elsewhere: { file: "tests/deploy/scenario.ts", says: "A scenario for `compose.yaml`" },
  },
  // It starts a cluster on fixed ports.
  {
    begins: "deno run --no-config --no-prompt --allow-net",
    elsewhere: {
      file: "tests/tools/packages/cli_test.ts",
      says: "describeMissingRuntime(complaint",
    },
  },
];
