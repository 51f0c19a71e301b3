// For each command, lines to run with broken streams, and the evidence that they have done their work.

import { assertEquals } from "@std/assert";
import { existsSync } from "@std/fs/exists";
import { openKv } from "@raftkv/denokv";
import type { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { failAll } from "../../support/client/failed_messages.ts";
import { until } from "../../support/harness/until.ts";
import { inRole } from "../../server/membership/joining_nodes.ts";
import { FakeSpawner } from "../fake_process.ts";
import type { Given } from "../fake_surroundings.ts";
import type { TestNode } from "../in_process_node.ts";
import type { BrokenRun } from "./broken_streams.ts";

/** A new node with the key `a/1`, an empty directory, and room for more nodes. */
export interface Stage extends TestNode {
  readonly directory: string;
  readonly site: InProcessCluster;
}

/** A command line, and its outcome with streams that work. */
export interface Attempt {
  readonly line: string;
  readonly given?: Given;
  /** The exit code; 0 if not given. */
  readonly code?: number;
  /** Whether the change is made. A line without this function changes nothing. */
  readonly isMade?: (run: BrokenRun) => boolean | Promise<boolean>;
  /** Whether the change is worthless without its standard output. */
  readonly needsStdout?: true;
  /** Whether it runs until it is stopped, which happens once the change is made. */
  readonly isEndless?: true;
}

/** Prepares a stage for an attempt. */
export type Case = (stage: Stage) => Attempt | Promise<Attempt>;

/** Runs a line with streams that work, and returns its output. */
async function printed({ command }: Stage, line: string): Promise<string> {
  const { code, stdout, stderr } = await command(line);
  assertEquals(code, 0, `${line}: ${stderr}`);
  return stdout.trim();
}

/** Returns the case of a line that changes nothing. */
function reads(line: string, { code = 0, before = [] as readonly string[] } = {}): Case {
  return async (stage) => {
    for (const each of before) await printed(stage, each);
    return { line, code };
  };
}

/** Returns the case of a line after which another line, `shownBy`, prints something else. */
function changes(
  line: string,
  { shownBy, before = [], ...rest }: Omit<Attempt, "line"> & {
    readonly shownBy: string;
    readonly before?: readonly string[];
  },
): Case {
  return async (stage) => {
    for (const each of before) await printed(stage, each);
    const old = await printed(stage, shownBy);
    return { ...rest, line, isMade: async () => await printed(stage, shownBy) !== old };
  };
}

const KEYS = { shownBy: "list" };
const TOKENS = { shownBy: "token list" };
const SOURCE = { files: { "f.json": '{"b": 2}' } };

/** Returns the case of a program that ends with 42 while it holds a claim. */
function holds(line: string): Case {
  return () => {
    let hasRun = false;
    const runProgram = () => Promise.resolve((hasRun = true) && 42);
    // A flag after the program causes a note.
    return { line: `${line} job --ttl 60`, given: { runProgram }, code: 42, isMade: () => hasRun };
  };
}

function onLease(attempt: (id: string, stage: Stage) => Attempt | Promise<Attempt>): Case {
  return async (stage) => attempt(await printed(stage, "lease grant 600"), stage);
}

function onQueue(inner: Case): Case {
  return async (stage) => {
    await using kv = await openKv({ endpoints: [stage.env.RAFTKV_ENDPOINTS!] });
    await failAll(kv, ["message"]);
    return await inner(stage);
  };
}

function emptiesQueue(line: string): Case {
  return onQueue((stage) => ({
    line,
    isMade: async () => JSON.parse(await printed(stage, "queue list --json"))[0]?.failed !== 1,
  }));
}

/** A command that changes the list of queues, after `setUp` has. */
function steersQueue(line: string, setUp: (stage: Stage) => Promise<unknown>): Case {
  return onQueue(async (stage) => {
    await setUp(stage);
    const list = async () =>
      JSON.stringify(JSON.parse(await printed(stage, "queue list --json")), [
        "path",
        "delayed",
        "isPaused",
      ]);
    const before = await list();
    return { line, isMade: async () => await list() !== before };
  });
}

/** Returns the set-up that stores a key of the default queue, and an empty object in it. */
function queueKey(...parts: readonly string[]): (stage: Stage) => Promise<unknown> {
  const key = ["raftkv:queue", ...parts].map((part) => `'${part}'`).join("/");
  return (stage) => printed(stage, `put deno/default/${key} --value-json {}`);
}

/** Starts a node with a data directory, and returns the flag that selects it. */
async function startOnDisk({ site }: Stage): Promise<string> {
  return `--node ${(await site.startAt("first")).url}`;
}

/** Returns the case of a change to a learner that never starts, at a URL that nothing else has. */
function onLearner(lineOf: (id: string, url: string) => string): Case {
  return async (stage) => {
    const url = stage.site.url("vacant");
    const at = await startOnDisk(stage);
    const { id } = JSON.parse(await printed(stage, `member add ${url} --learner --json ${at}`));
    const other = url.replace("127.0.0.1", "localhost");
    return await changes(`${lineOf(id, other)} ${at}`, { shownBy: `member list ${at}` })(stage);
  };
}

/** Starts two nodes, of which the second has a role; returns its id, and the flag for the first. */
async function startPair(stage: Stage, role: "learner" | "voter") {
  const { site } = stage;
  const first = await site.startAt("first");
  const at = `--node ${first.url} --timeout 60s`;
  if (role === "learner") await printed(stage, `member add ${site.url("vacant")} --learner ${at}`);
  const second = await site.startAt("second", { join: first.url, listen: site.address("vacant") });
  await inRole(first, second, role);
  return { id: second.nodeId, at };
}

/** Returns the data directory of a node that has stopped. */
async function stoppedNode(stage: Stage, { isDamaged = false } = {}): Promise<string> {
  const { directory } = stage;
  const node = await stage.site.start({ data: directory });
  await printed(stage, `put a 1 --node ${node.url}`).finally(() => node.close());
  if (isDamaged) {
    const { name } = Deno.readDirSync(directory).find(({ name }) => name.startsWith("wal-"))!;
    using segment = Deno.openSync(`${directory}/${name}`, { write: true });
    segment.writeSync(new Uint8Array(16).fill(1));
  }
  return directory;
}

function checksFiles(command: string): readonly Case[] {
  return [
    async (stage) => ({ line: `${command} ${await stoppedNode(stage)}` }),
    async (stage) => ({
      line: `${command} ${await stoppedNode(stage, { isDamaged: true })}`,
      code: 5,
    }),
  ];
}

async function savedBackup(stage: Stage): Promise<string> {
  const path = `${stage.directory}/raftkv-20000101T000000Z-2-c1.backup`;
  await printed(stage, `snapshot save ${path}`);
  return path;
}

function creates(path: string, line: string): Attempt {
  return { line, isMade: () => existsSync(path) };
}

/** Returns the case of a server that responds although it could not say that it has started. */
function serves(line: string): Case {
  return ({ site }) => ({
    line: `${line} --listen ${new URL(site.url("vacant")).host}`,
    isEndless: true,
    isMade: async ({ writes }) => {
      if (writes === 0) return false;
      await (await fetch(`${site.url("vacant")}/healthz`)).body?.cancel();
      return true;
    },
  });
}

/** The cases by the path of their command. */
export const CASES: Readonly<Record<string, readonly Case[]>> = {
  "put": [changes("put b 2", KEYS), reads("put b", { code: 2 })],
  "get": [reads("get a/1"), reads("get a/1 --raw"), reads("get b", { code: 4 })],
  "del": [
    changes("del a/1", KEYS),
    changes("del --prefix a/ --yes", KEYS),
    reads("del b", { code: 4 }),
  ],
  "list": [reads("list")],
  "search": [reads("search a")],
  "count": [reads("count")],
  "du": [reads("du")],
  "increment": [changes("increment n", KEYS)],
  "txn": [changes("txn -", {
    ...KEYS,
    given: { stdin: '{"success": [{"put": {"key": "b", "value": 2}}]}' },
  })],
  "watch": [reads("watch a/ --key b", { code: 2 })],
  "lease grant": [changes("lease grant 600", { shownBy: "lease list" })],
  "lease keep-alive": [
    onLease((id) => ({
      line: `lease keep-alive ${id} --once`,
      isMade: ({ writes }) => writes > 0,
    })),
    reads("lease keep-alive 99", { code: 4 }),
  ],
  "lease revoke": [
    onLease((id, stage) => changes(`lease revoke ${id}`, { shownBy: "lease list" })(stage)),
  ],
  "lease show": [onLease((id) => ({ line: `lease show ${id}` }))],
  "lease list": [onLease(() => ({ line: "lease list" }))],
  "lock": [holds("lock nightly")],
  "elect": [holds("elect cron me"), reads("elect cron", { code: 4 })],
  "queue list": [onQueue(reads("queue list"))],
  "queue show": [onQueue(reads("queue show default"))],
  "queue retry": [emptiesQueue("queue retry default --all")],
  "queue discard": [emptiesQueue("queue discard default --all --yes")],
  "queue run": [steersQueue("queue run default --all", queueKey("delayed", "2999", "a"))],
  "queue pause": [steersQueue("queue pause default", queueKey("signal"))],
  "queue resume": [steersQueue("queue resume default", queueKey("paused"))],
  "queue retire": [
    steersQueue("queue retire default/cron:a --yes", queueKey("named", "cron:a", "schedule")),
  ],
  "history": [reads("history a/1")],
  "diff": [reads("diff 1")],
  "rollback": [changes("rollback a/ --to 1 --yes", KEYS)],
  "compact": [async (stage) => {
    await printed(stage, "put a/1 2");
    const isMade = async () => (await stage.command("get a/1 --at 2")).code !== 0;
    return { line: "compact 3", isMade };
  }],
  "import": [changes("import f.json", { ...KEYS, given: SOURCE })],
  "sync": [
    changes("sync f.json a/ --delete --yes", { ...KEYS, given: SOURCE }),
    () => ({ line: "sync f.json a/ --check", given: SOURCE, code: 1 }),
  ],
  "export": [
    reads("export"),
    ({ directory }) => creates(`${directory}/copy`, `export --deno-kv ${directory}/copy`),
  ],
  "pull": [({ directory }) => {
    let hasRun = false;
    const runProgram = () => Promise.resolve((hasRun = true) && 0);
    const isMade = () => hasRun && existsSync(`${directory}/1`);
    return { line: `pull a/ ${directory} -- reload`, given: { runProgram }, isMade };
  }],
  "run": [holds("run a/ --allow-empty --")],
  "register": [holds("register b 2 --")],
  "status": [reads("status")],
  "health": [
    reads("health"),
    ({ site }) => ({ line: `health --node ${site.url("vacant")} --timeout 50ms`, code: 1 }),
  ],
  "top": [reads("top")],
  "member list": [reads("member list")],
  "member add": [async (stage) => {
    const at = await startOnDisk(stage);
    const line = `member add ${stage.site.url("vacant")} --learner ${at}`;
    return await changes(line, { shownBy: `member list ${at}` })(stage);
  }],
  "member remove": [onLearner((id) => `member remove ${id}`)],
  "member promote": [async (stage) => {
    const { id, at } = await startPair(stage, "learner");
    const given = { isTerminal: true };
    const shownBy = `member list ${at}`;
    return await changes(`member promote ${id} --wait ${at}`, { shownBy, given })(stage);
  }],
  "member replace": [onLearner((id, url) => `member replace ${id} ${url}`)],
  "member move": [onLearner((id, url) => `member move ${id} ${url}`)],
  "move-leader": [async (stage) => {
    const { id, at } = await startPair(stage, "voter");
    return await changes(`move-leader ${id} ${at}`, { shownBy: `member list ${at}` })(stage);
  }],
  "auth enable": [({ command }) => ({
    line: "auth enable",
    needsStdout: true,
    isMade: async () => (await command("token list --json")).stdout !== "[]\n",
  })],
  "auth disable": [async (stage) => {
    const given = { env: { RAFTKV_TOKEN: await printed(stage, "auth enable") } };
    const isMade = async () => (await stage.command("list")).code === 0;
    return { line: "auth disable", given, isMade };
  }],
  "auth status": [reads("auth status")],
  "role put": [changes("role put shop --read a/", { shownBy: "role list" })],
  "role del": [
    changes("role del shop", { shownBy: "role list", before: ["role put shop --read a/"] }),
  ],
  "role list": [reads("role list")],
  "token create": [changes("token create ada --role root", { ...TOKENS, needsStdout: true })],
  "token bind": [changes("token bind ada --role root", TOKENS)],
  "token revoke": [
    changes("token revoke ada", { ...TOKENS, before: ["token create ada --role root"] }),
  ],
  "token list": [reads("token list")],
  "audit enable": [changes("audit enable", { shownBy: "auth status" })],
  "audit disable": [changes("audit disable", { shownBy: "auth status", before: ["audit enable"] })],
  "audit log": [async (stage) => {
    const at = await startOnDisk(stage);
    await printed(stage, `audit enable ${at}`);
    await until("a line in the log", async () => await printed(stage, `audit log ${at}`) !== "");
    return { line: `audit log ${at}` };
  }],
  "audit key": [reads("audit key a/1")],
  "ca": [() => ({ line: "ca", given: { env: { RAFTKV_SECRET: "s".repeat(32) } } })],
  "certs": [({ directory }) => creates(`${directory}/root.token`, `certs ${directory}`)],
  "cluster": [({ directory, site }) => {
    const spawner = new FakeSpawner();
    return {
      line: `cluster --ports ${site.port("vacant")} --data ${directory}`,
      given: { spawnNode: spawner.spawn },
      isEndless: true,
      isMade: ({ writes }) => writes > 0 && spawner.running === 1,
    };
  }],
  "serve": [serves("serve --data :memory:"), reads("serve --pause maybe", { code: 2 })],
  "proxy": [serves("proxy")],
  "snapshot save": [
    ({ directory }) => creates(`${directory}/backup`, `snapshot save ${directory}/backup`),
    () => ({
      line: "snapshot save -",
      needsStdout: true,
      isMade: ({ surroundings }) => surroundings.stdout.bytes.length > 0,
    }),
  ],
  "snapshot list": [async (stage) => {
    await savedBackup(stage);
    return { line: `snapshot list ${stage.directory}` };
  }],
  "snapshot remove": [async (stage) => {
    const path = await savedBackup(stage);
    const line = `snapshot remove ${stage.directory} --store unknown-c1 --force --yes`;
    return { line, isMade: () => !existsSync(path) };
  }],
  "snapshot inspect": [
    async (stage) => ({ line: `snapshot inspect ${await savedBackup(stage)}` }),
    () => ({ line: "snapshot inspect -", given: { stdin: "no backup" }, code: 5 }),
  ],
  "snapshot restore": [async (stage) => {
    const data = `${stage.directory}/data`;
    const flags = `--data ${data} --id n1 --cluster n1=${stage.site.url("vacant")}`;
    return creates(data, `snapshot restore ${await savedBackup(stage)} ${flags}`);
  }],
  "snapshot take": [({ kv }) => ({
    line: "snapshot take",
    isMade: async () => (await kv.status()).nodes[0]!.snapshotIndex! > 0,
  })],
  "wal dump": checksFiles("wal dump"),
  "wal verify": checksFiles("wal verify"),
  "recover": [async (stage) => {
    const data = await stoppedNode(stage);
    const line = `recover --force-new-cluster --data ${data} --advertise ${
      stage.site.url("vacant")
    } --yes`;
    return await changes(line, { shownBy: `wal verify ${data}` })(stage);
  }],
  "completion bash": [reads("completion bash")],
  "completion zsh": [reads("completion zsh")],
  "completion fish": [reads("completion fish")],
  "version": [reads("version")],
};
