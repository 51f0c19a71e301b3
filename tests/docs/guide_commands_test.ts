// The commands of the guides that need more than three open nodes: other programs, TLS or tokens.
// They stand in sentences, or in blocks marked `sh ignore`, which documents_test.ts does not run.

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { openKv } from "@raftkv/denokv";
import { defineStateMachine, RaftKV } from "@raftkv/raftkv";
import { read, readBlocks } from "../support/harness/checkout.ts";
import { blocksOf } from "../support/harness/code_blocks.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { until } from "../support/harness/until.ts";
import { readTree } from "../../tools/tidy/tree.ts";
import { ETCD, ETCDCTL, Servers } from "../support/etcd/servers.ts";
import { needs } from "../support/needs.ts";
import type { Places } from "./prepare.ts";
import { DocumentsStage } from "./stage.ts";

/** A block of commands. */
interface Commands {
  readonly document: string;
  /** Text that occurs in no other block of the document. */
  readonly has: string;
}

const ETCD_GUIDE = "docs/guides/etcd.md";
const IMPORT_GUIDE = "docs/guides/import-export.md";

/** The blocks that this file runs. */
const HERE = {
  etcdctl: { document: ETCD_GUIDE, has: "put db/host pg" },
  etcdUser: { document: ETCD_GUIDE, has: "token create shop-1" },
  kubernetes: { document: ETCD_GUIDE, has: "token bind kubernetes" },
  runningEtcd: { document: IMPORT_GUIDE, has: "--etcd-cacert" },
  etcdFile: { document: IMPORT_GUIDE, has: "jq -c" },
  redis: { document: IMPORT_GUIDE, has: "redis-cli --csv EVAL" },
  denoKvServer: { document: IMPORT_GUIDE, has: "localhost:4512" },
  machine: { document: "docs/guides/state-machines.md", has: "raftkv status" },
} satisfies Record<string, Commands>;

const MOVED_PROGRAM = {
  file: "tests/docs/deployment_test.ts",
  says: "Move a program and its data",
};
const PRELOAD = { file: "tests/docs/outside_steps.ts", says: " --preload " };

/** The blocks that another file runs, each with a text in that file that proves it. */
const ELSEWHERE: readonly (Commands & { readonly by: { file: string; says: string } })[] = [
  {
    document: "docs/guides/client.md",
    has: "app.token",
    by: { file: "tests/examples/long_lived.ts", says: 'has: "app.token"' },
  },
  ...["// member.ts", "--allow-net"].map((has) => ({
    document: "docs/guides/embedding.md",
    has,
    by: { file: "tests/docs/member_steps.ts", says: has },
  })),
  ...[
    ["three_copies.ts", "replicated_app_test.ts"],
    ["FIRST_SECRET", "guestbook_hosts.ts"],
    ["HOST=10.0.0.1", "replicated_app_test.ts"],
    ["HOST=10.0.0.2", "guestbook_hosts.ts"],
  ].map(([has = "", file]) => ({
    document: "docs/guides/embedding.md",
    has,
    by: { file: `tests/examples/${file}`, says: has },
  })),
  ...["// seed.ts", "// shared_store.ts", "// reloaded_store.ts"].map((has) => ({
    document: "docs/guides/embedding.md",
    has,
    by: { file: "tests/server/embed/second_opener_test.ts", says: has.slice("// ".length) },
  })),
  ...["connect(", "kv.mirror(", "createStorage(", "isAllowed("].map((has) => ({
    document: "docs/guides/web-frameworks.md",
    has,
    by: { file: "tests/docs/web_guide_test.ts", says: "web-frameworks.md" },
  })),
  { document: "docs/guides/deno-kv.md", has: " --preload ", by: PRELOAD },
  {
    document: "docs/guides/deno-kv.md",
    has: "kvdex(",
    by: { file: "tests/docs/kvdex_test.ts", says: "kvdex(" },
  },
  { document: "docs/guides/deno-kv.md", has: "cat > app.ts", by: MOVED_PROGRAM },
  { document: "docs/guides/deno-kv.md", has: "raftkv import", by: MOVED_PROGRAM },
  { document: "docs/guides/deno-kv.md", has: "raftkv proxy", by: MOVED_PROGRAM },
  {
    document: "docs/guides/embedding.md",
    has: "deno run --allow-read",
    by: { file: "tests/server/embed/permissions_test.ts", says: "deno run --allow-read" },
  },
  {
    document: "docs/guides/coordination.md",
    has: "long_step &",
    by: { file: "tests/process/lock_steps_test.ts", says: "guides/coordination.md" },
  },
];

/** A line that starts a program, or sets a variable for one. */
const COMMAND = /^(?:[A-Z_]+=|(?:raftkv|deno|npm|npx|node|curl|etcdctl|redis-cli|consul|jq) )/m;

Deno.test("every command block in the README and guides that the docs runner skips is run by some other test", () => {
  const known = [...Object.values(HERE), ...ELSEWHERE];
  const neverRun = blocksOf(readTree(new URL("../../", import.meta.url)))
    .filter(({ document }) => /^(?:README|docs\/(?:index|dashboard|guides\/))/.test(document))
    .filter(({ isIgnored, language, text }) =>
      isIgnored || (language === "text" && COMMAND.test(text))
    )
    .filter(({ document, text }) =>
      !known.some((each) => each.document === document && text.includes(each.has))
    );
  assertEquals(neverRun.map(({ place }) => place), []);
  for (const commands of known) textOf(commands);
  for (const { by } of ELSEWHERE) assertStringIncludes(read(by.file), by.says);
});

Deno.test(
  "[system] the guides' commands that involve other programs (etcdctl, Redis, Consul, Deno KV) run successfully",
  needs("bash"),
  async (t) => {
    await using stage = await DocumentsStage.open();
    const etcd = needs(ETCD, ETCDCTL);
    await t.step({
      ...etcd.step("etcdctl writes, signs in, and uses a certificate"),
      fn: () => useEtcdctl(stage),
    });
    await t.step({
      ...etcd.step("a running etcd is imported"),
      fn: () => importRunningEtcd(stage),
    });
    await t.step({
      ...needs(ETCD, ETCDCTL, "jq").step("a file exported with etcdctl is imported"),
      fn: () => importEtcdFile(stage),
    });
    await t.step({
      ...needs("redis-server", "redis-cli").step("Redis is imported"),
      fn: () => importRedis(stage),
    });
    await t.step({ ...needs("consul").step("Consul is imported"), fn: () => importConsul(stage) });
    await t.step({
      ...needs("iconv").step("a non-UTF-8 file is imported through iconv"),
      fn: () => importEncoded(stage),
    });
    await t.step(
      "Deno's local kv.sqlite3 file is located with deno info and imported",
      () => importOriginStorage(stage),
    );
    await t.step("the playground is written to a folder", () => writePlayground(stage));
    await t.step(
      "data is imported from and exported to a remote Deno KV server",
      () => moveDenoKv(stage),
    );
    await t.step("raftkv status works against a custom state machine", () => askMachine(stage));
  },
);

function textOf({ document, has }: Commands): string {
  const [text, ...others] = readBlocks(document).filter((each) => each.includes(has));
  assert(text !== undefined && others.length === 0, `${document} needs one block with: ${has}`);
  return text;
}

/** Returns the only command in a sentence or table of a document that has this text. */
function inlineOf({ document, has }: Commands): string {
  const prose = read(document).replaceAll(/```[^`]*```/g, "");
  const quoted = new Set(prose.split("`").filter((_, at) => at % 2 === 1));
  const [text, ...others] = [...quoted].filter((each) => `${each}\n`.includes(has));
  assert(text !== undefined && others.length === 0, `${document} needs one command with: ${has}`);
  return text;
}

/** Returns the text of a block, with the addresses and files of a test in place of the reader's. */
function placed(commands: Commands, places: Places): string {
  return Object.entries(places).reduce((text, [from, to]) => {
    assertStringIncludes(text, from);
    return text.replaceAll(from, to);
  }, textOf(commands));
}

/** Runs lines that must all succeed, and returns their output. */
async function run(stage: DocumentsStage, ...lines: readonly string[]): Promise<string> {
  const etcdctl = `etcdctl() { ${ETCDCTL} --dial-timeout=60s --command-timeout=60s "$@"; }`;
  const script = ["set -e", etcdctl, ...lines].join("\n");
  const { code, stdout, stderr } = await stage.command(script);
  assertEquals(code, 0, `${script}\n${stdout}${stderr}`);
  return stdout;
}

async function useEtcdctl(stage: DocumentsStage): Promise<void> {
  assertEquals(await run(stage, textOf(HERE.etcdctl)), "OK\n");

  await using site = new InProcessCluster();
  const { url } = await site.start({ ...site.closed, ...site.tls });
  const operator =
    `export RAFTKV_ENDPOINTS=${url} RAFTKV_CACERT=pki/ca.crt RAFTKV_TOKEN=${site.root}`;
  await run(
    stage,
    `ln -s "${site.files.path}" pki`,
    "ln -s pki own",
    operator,
    "raftkv put shop/open yes",
  );
  const asUser = placed(HERE.etcdUser, { "https://10.0.0.1:8001": url });
  assertStringIncludes(await run(stage, operator, asUser), "shop/open\nyes\n");

  await run(stage, operator, textOf(HERE.kubernetes));
  const certificate = "--cacert pki/ca.crt --cert own/kubernetes.crt --key own/kubernetes.key";
  assertEquals(
    await run(stage, `etcdctl --endpoints ${url} ${certificate} put /registry/a b`),
    "OK\n",
  );
}

async function importRunningEtcd(stage: DocumentsStage): Promise<void> {
  await using open = await Servers.start({ isEtcd: true, size: 1 });
  await using closed = await Servers.start({ isEtcd: true, size: 1, hasTls: true });
  const [openUrl = "", closedUrl = ""] = [...open.urls, ...closed.urls];
  const etcdctl =
    `etcdctl --endpoints ${closedUrl} --cacert ca.crt --cert client.crt --key client.key`;
  const output = await run(
    stage,
    `cd "${closed.path("")}"`,
    `etcdctl --endpoints ${openUrl} put from/open yes`,
    `${etcdctl} put from/closed yes`,
    `${etcdctl} user add root:PASSWORD`,
    `${etcdctl} auth enable`,
    placed(HERE.runningEtcd, {
      "http://10.0.0.9:2379": openUrl,
      "https://10.0.0.9:2379": closedUrl,
    }),
  );
  assertStringIncludes(output, "would store 1 key");
  assertEquals(await stage.kv.get("from/open"), null);
  assertEquals((await stage.kv.get("from/closed"))?.value, "yes");
}

async function importEtcdFile(stage: DocumentsStage): Promise<void> {
  await using etcd = await Servers.start({ isEtcd: true, size: 1 });
  const reader = `export ETCDCTL_ENDPOINTS=${etcd.urls[0]}`;
  await run(stage, reader, "etcdctl put from/file yes", textOf(HERE.etcdFile));
  assertEquals((await stage.kv.get("from/file"))?.value, "yes");

  const plainText = inlineOf({ document: IMPORT_GUIDE, has: `"" --prefix\n` });
  await run(
    stage,
    reader,
    "etcdctl put from/text yes",
    `${plainText} | raftkv import - --format etcd-simple`,
  );
  assertEquals((await stage.kv.get("from/text"))?.value, "yes");
}

async function importRedis(stage: DocumentsStage): Promise<void> {
  const args = ["--port", "0", "--unixsocket", "redis.sock", "--save", ""];
  await using redis = new Program("redis-server", args, { cwd: stage.directory });
  await until("Redis to listen", () => /ready to accept connections/i.test(redis.stdout));
  await run(
    stage,
    'redis-cli() { command redis-cli -s redis.sock "$@"; }',
    "redis-cli set from/redis yes",
    "redis-cli set from/expiring yes EX 600",
    textOf(HERE.redis),
    "mv redis.csv exported.csv",
    "redis-cli hset config from/hash yes",
    `${inlineOf({ document: IMPORT_GUIDE, has: "HGETALL" })} > hash.csv`,
  );
  // The stage would replace a file named redis.csv by its sample.
  await run(stage, "raftkv import exported.csv --format redis");
  assertEquals((await stage.kv.get("from/redis"))?.value, "yes");
  assertEquals(await stage.kv.get("from/expiring"), null);
  await run(stage, "raftkv import hash.csv --format redis");
  assertEquals((await stage.kv.get("from/hash"))?.value, "yes");
}

async function importConsul(stage: DocumentsStage): Promise<void> {
  using ports = new Ports();
  const [http, server, serfLan] = ports.numbers;
  const settings = {
    "bind_addr": "127.0.0.1",
    "disable_update_check": true,
    "ports": {
      "http": http,
      "server": server,
      "serf_lan": serfLan,
      "serf_wan": -1,
      "dns": -1,
      "grpc": -1,
    },
  };
  const file = `${stage.directory}/agent.json`;
  await Deno.writeTextFile(file, JSON.stringify(settings));
  await using consul = new Program("consul", ["agent", "-dev", "-config-file", file]);
  await until("Consul to lead", () => consul.hasEnded || /Synced node info/.test(consul.stdout));
  assert(!consul.hasEnded, consul.stderr);
  await run(
    stage,
    `export CONSUL_HTTP_ADDR=127.0.0.1:${http}`,
    "consul kv put from/consul yes",
    `${inlineOf({ document: IMPORT_GUIDE, has: "consul kv" })} | raftkv import -`,
  );
  assertEquals((await stage.kv.get("from/consul"))?.value, "yes");
}

async function importEncoded(stage: DocumentsStage): Promise<void> {
  const convert = inlineOf({ document: IMPORT_GUIDE, has: "iconv " });
  await run(stage, `printf 'key,value\\nfrom/encoded,caf\\351\\n' | ${convert} | raftkv import -`);
  assertEquals((await stage.kv.get("from/encoded"))?.value, "café");
}

async function importOriginStorage(stage: DocumentsStage): Promise<void> {
  await Deno.writeTextFile(
    `${stage.directory}/local.js`,
    'using kv = await Deno.openKv(); await kv.set(["local"], "yes");',
  );
  const deno = `DENO_DIR="$PWD/deno_dir" "${Deno.execPath()}"`;
  const info = inlineOf({ document: IMPORT_GUIDE, has: "deno info" }).replace("deno", deno);
  await run(
    stage,
    `${deno} run --unstable-kv local.js`,
    `storage=$(${info} | sed -n 's/^Origin storage: //p')`,
    'raftkv import "$storage"/*/kv.sqlite3',
  );
  await using cluster = await openKv({ endpoints: stage.env.RAFTKV_ENDPOINTS.split(",") });
  assertEquals((await cluster.get(["local"])).value, "yes");
}

async function writePlayground(stage: DocumentsStage): Promise<void> {
  const folder = `${stage.directory}/playground`;
  const command = inlineOf({ document: "docs/dashboard.md", has: "--out FOLDER" });
  await run(stage, command.replace("FOLDER", `"${folder}"`));
  assertStringIncludes(await Deno.readTextFile(`${folder}/index.html`), "<script");
}

/** A node of another store takes the place of Deno's server, whose protocol it speaks. */
async function moveDenoKv(stage: DocumentsStage): Promise<void> {
  await using site = new InProcessCluster();
  const { url } = await site.start(site.closed);
  await using server = await openKv({ endpoints: [url], token: site.root });
  await using cluster = await openKv({ endpoints: stage.env.RAFTKV_ENDPOINTS.split(",") });
  await server.set(["imported"], "yes");
  await cluster.set(["exported"], "yes");
  await run(
    stage,
    `TOKEN=${site.root}`,
    placed(HERE.denoKvServer, { "http://localhost:4512": url }),
  );
  assertEquals((await cluster.get(["imported"])).value, "yes");
  assertEquals((await server.get(["exported"])).value, "yes");
}

async function askMachine(stage: DocumentsStage): Promise<void> {
  const machine = defineStateMachine({
    initial: () => 0,
    apply: (state) => ({ state, result: null }),
    query: (state) => state,
  });
  const [rootToken, secret] = [crypto.randomUUID(), crypto.randomUUID()];
  await using group = await RaftKV.openMachine(machine, {
    directory: ":memory:",
    listen: "127.0.0.1:0",
    rootToken,
    secret,
    tlsMode: "required",
  });
  await group.propose(null);
  const status = placed(HERE.machine, { "https://10.0.0.1:8001": group.node.url });
  const ca = `RAFTKV_SECRET=${secret} raftkv ca > ca.crt`;
  assertMatch(await run(stage, `ROOT_TOKEN=${rootToken}`, ca, status), /n1 .* leader/);
}
