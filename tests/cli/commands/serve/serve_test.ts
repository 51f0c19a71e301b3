// `raftkv serve`, with a real node in memory.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { run } from "@raftkv/cli";
import { connect } from "@raftkv/client";
import { encodeCommand } from "@raftkv/core/kv";
import type { NodeId } from "@raftkv/core/raft";
import { openStore } from "@raftkv/storage";
import { put } from "../../../core/kv/apply.ts";
import { batchOf, entriesOf } from "../../../support/storage/fixtures.ts";
import { Ports } from "../../../support/harness/ports.ts";
import { runOrThrow } from "../../../../tools/run.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { FakeSurroundings, type Given, raftkv } from "../../fake_surroundings.ts";
import { needs } from "../../../support/needs.ts";

const ALONE = ["serve", "--data", ":memory:", "--listen", "127.0.0.1:0"];

/** Waits for a line on standard output that matches. */
async function shown({ stdout }: FakeSurroundings, pattern: RegExp): Promise<string> {
  for (;;) {
    const found = pattern.exec(stdout.text);
    if (found !== null) return found[1] ?? "";
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
}

function start(args: readonly string[], given: Given = {}) {
  const surroundings = new FakeSurroundings([...ALONE, ...args], given);
  return { surroundings, code: run(surroundings) };
}

Deno.test("a single node serves requests until it is interrupted or terminated, then exits 0", async () => {
  for (const reason of ["interrupt", "terminate"] as const) {
    const { surroundings, code } = start([]);
    const url = await shown(surroundings, /started on (http:\S+) as process /);
    await using kv = connect({ endpoints: [url], discover: false });
    await kv.put("a", 1);
    assertEquals((await kv.get("a"))?.value, 1);
    surroundings.stop(reason);
    assertEquals(await code, 0);
    assertMatch(
      surroundings.stdout.text,
      /Z INFO {2}n1 n1 leads in term 1\n.* cluster version is 11\n\d{4}-\S+Z INFO {2}n1 stopped\n$/,
    );
    assertEquals(surroundings.isListening, false);
  }
});

Deno.test(
  "[system] log lines omit their timestamp only if stdout is the systemd journal",
  needs("bash"),
  async () => {
    const { surroundings, code } = start([], { keepsTime: true });
    await shown(surroundings, /^INFO {2}n1 (started on)/);
    surroundings.stop("terminate");
    await code;
    const system = new URL("../../../../cli/system.ts", import.meta.url).href;
    const program = `import { systemContext } from "${system}";
    console.log(systemContext("").stdout.keepsTime);`;
    const outcomes = ["/dev/fd/3", "/dev/null"].map(async (stream) => {
      // As systemd does: the variable names the device and inode of the stream.
      const line = `exec 3>&1; JOURNAL_STREAM=$(stat -Lc %d:%i ${stream}) exec "$0" eval "$1"`;
      return await runOrThrow("bash", ["-c", line, Deno.execPath(), program]);
    });
    assertEquals(await Promise.all(outcomes), ["true\n", "false\n"]);
  },
);

Deno.test("serve drops its run and ffi permissions, even if it was started with all permissions", async () => {
  const { surroundings, code } = start([]);
  await shown(surroundings, /started on/);
  surroundings.stop("terminate");
  await code;
  assert(surroundings.hasGivenUp);
  const system = new URL("../../../../cli/system.ts", import.meta.url).href;
  const program = `
    import { systemContext } from "${system}";
    const names = ["run", "ffi", "sys", "net", "read", "write"];
    const isGranted = (name) => Deno.permissions.querySync({ name }).state === "granted";
    for (const measuresDisk of [true, false]) {
      systemContext("").giveUpPermissions({ measuresDisk });
      console.log(names.filter(isGranted).join());
    }`;
  const stdout = await runOrThrow(Deno.execPath(), ["eval", program]);
  assertEquals(stdout, "sys,net,read,write\nnet,read,write\n");
});

Deno.test("serve --supervised ignores Ctrl-C and stops when stdin closes", async () => {
  let close = () => {};
  const { surroundings, code } = start(["--supervised", "--json"], {
    stdinStream: new ReadableStream({ start: (stream) => void (close = () => stream.close()) }),
  });
  const url = await shown(surroundings, /"event":"started","url":"([^"]+)"/);
  await using kv = connect({ endpoints: [url], discover: false, timeoutMs: 60_000 });
  await kv.leader();
  surroundings.stop("interrupt");
  await kv.put("a", 1);
  close();
  assertEquals(await code, 0);
  for (const line of surroundings.stdout.text.trim().split("\n")) {
    assert("event" in JSON.parse(line), line);
  }
});

Deno.test("serve exits 2 on an invalid setting and names the flag, variable or file that it came from", async () => {
  const { code, stderr } = await raftkv([...ALONE, "--heartbeat-ms", "soon"]);
  assertEquals(code, 2);
  assertMatch(
    stderr,
    /^error: --heartbeat-ms: Expected a whole number .*"soon" \(see raftkv serve --help\)\n$/,
  );
  const env = { RAFTKV_HEARTBEAT_MS: "soon" };
  assertMatch((await raftkv(ALONE, { env })).stderr, /^error: RAFTKV_HEARTBEAT_MS: /);
  const files = { "c.json": '{"heartbeatMs": "soon"}' };
  const file = await raftkv([...ALONE, "--config", "c.json"], { files });
  assertMatch(file.stderr, /^error: c\.json: "heartbeatMs": /);
  assertEquals((await raftkv([...ALONE, "--config", "nowhere"])).code, 2);
});

Deno.test("an endpoint URL that ends in an API path gets a clear error, but a reverse proxy's path prefix works", async () => {
  const { surroundings, code } = start([]);
  const url = await shown(surroundings, /started on (http:\S+) as process /);
  await using proxy = Deno.serve(
    { port: 0, hostname: "127.0.0.1", onListen: () => {} },
    async ({ method, url: asked, headers, body }) => {
      const { pathname, search } = new URL(asked);
      const own = `${url}${pathname.replace("/kv/", "/")}${search}`;
      return await fetch(own, { method, headers, body });
    },
  );
  const prefixed = `http://127.0.0.1:${proxy.addr.port}/kv`;
  for (const line of ["put a 1", "get a", "list"]) {
    const wrong = await raftkv([...line.split(" "), "--node", `${url}/kv`]);
    assertEquals(wrong.code, 1);
    assertMatch(wrong.stderr, /\/kv": \/kv is a path of the node, .*; give http:\/\/[\d.:]+\n$/);
    const { code, stderr } = await raftkv([...line.split(" "), "--node", prefixed]);
    assertEquals([code, stderr], [0, ""]);
  }
  assertMatch((await raftkv(["get", "b", "--node", prefixed])).stderr, /No such key: b/);
  surroundings.stop("terminate");
  await code;
});

Deno.test("serve exits 2 and advises omitting --id if it differs from the data directory's node id", async () => {
  const directory = await Deno.makeTempDir({ prefix: "raftkv_" });
  const serve = ["serve", "--data", directory, "--listen", "127.0.0.1:0", "--id"];
  const surroundings = new FakeSurroundings([...serve, "n7"]);
  const first = run(surroundings);
  await shown(surroundings, /leads in term/);
  surroundings.stop("terminate");
  assertEquals(await first, 0);
  const ran = await raftkv([...serve, "n2"]);
  await Deno.remove(directory, { recursive: true });
  assertEquals(ran.code, 2);
  assertMatch(ran.stderr, /^error: Cannot start as n2: .* belongs to n7; leave out --id /);
});

Deno.test("serve prints one error line and exits 1 if the port is in use", async () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  const args = ["serve", "--data", ":memory:", "--listen", `127.0.0.1:${port}`];
  const { code, stderr } = await raftkv(args);
  assertEquals([code, stderr.split("\n").length, stderr.includes(`${port}`)], [1, 2, true]);
  const supervised = await raftkv([...args, "--supervised", "--json"], {
    stdinStream: new ReadableStream(),
  });
  listener.close();
  assertEquals([supervised.code, supervised.stderr], [1, ""]);
  assertEquals(JSON.parse(supervised.stdout).event, "failed");
});

/** A directory with six entries in batches of two, damaged where a text stands. */
async function damagedAt(directory: string, text: string | number): Promise<void> {
  const store = await openStore(directory, { clusterId: "c1", nodeId: "n1" as NodeId });
  for (const first of [1, 3, 5]) {
    const entries = entriesOf(1, { first, last: first + 1 }).map((entry) => ({
      ...entry,
      payload: encodeCommand({ kind: "commit", operations: [put("a", `entry ${entry.index} of`)] }),
    }));
    await store.append(batchOf(entries));
  }
  await store.close();
  const [name] = [...Deno.readDirSync(directory)].map(({ name }) => name)
    .filter((name) => name.startsWith("wal-"));
  const path = `${directory}/${name}`;
  const bytes = await Deno.readFile(path);
  const at = typeof text === "number"
    ? text
    : new TextDecoder("latin1").decode(bytes).indexOf(text);
  bytes[at]! ^= 1;
  await Deno.writeFile(path, bytes);
}

Deno.test("a single node with unrecoverable log damage exits 5 or 7 and leaves the damage for inspection", async () => {
  const cases = [
    {
      at: 20,
      code: 7,
      line: /^error: Cannot open "wal-\S+".*: Checksum .* and must be replaced\n$/,
    },
    {
      at: "entry 3 of",
      code: 5,
      line: /Entry 3 of its log is damaged, and there is no other member/,
    },
  ];
  for (const { at, code, line } of cases) {
    const directory = await Deno.makeTempDir();
    await damagedAt(directory, at);
    const args = ["serve", "--data", directory, "--listen", "127.0.0.1:0"];
    const ended = await raftkv(args);
    assertEquals(ended.code, code, ended.stderr);
    assertMatch(ended.stderr, line);
    const report = await raftkv(["wal", "verify", directory]);
    assertEquals(report.code, 5, "the damage is left for a look");
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("with --stay, a node waits to be stopped after an error that a restart would not fix", async () => {
  const directory = await Deno.makeTempDir();
  await damagedAt(directory, 20);
  const damaged = ["serve", "--data", directory, "--listen", "127.0.0.1:0"];
  const cases = [
    [damaged, 7],
    [[...ALONE, "--heartbeat-ms", "soon"], 2],
    [[...ALONE, "--hartbeat-ms", "50"], 2],
    [[...ALONE, "--heartbeat-ms"], 2],
  ] as const;
  for (const [args, expected] of cases) {
    const surroundings = new FakeSurroundings([...args, "--stay"]);
    const code = run(surroundings);
    assertEquals(
      await shown(surroundings, /waits to be stopped.* \(exit code (\d)\)/),
      `${expected}`,
    );
    assertMatch(surroundings.stderr.text, /^error: .*\n$/);
    surroundings.stop("terminate");
    assertEquals([await code, surroundings.isListening], [expected, false]);
  }
  await Deno.remove(directory, { recursive: true });
});

Deno.test("with --stay, a node still exits after an error that a restart may fix, such as a port in use", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const args = ["serve", "--data", ":memory:", "--listen", `127.0.0.1:${listener.addr.port}`];
  assertEquals((await raftkv([...args, "--stay"])).code, 1);
});

Deno.test("with --pause on, serve does not touch its data directory and waits to be stopped", async () => {
  using directory = new TemporaryDirectory();
  const args = ["serve", "--data", directory.path, "--listen", "127.0.0.1:0"];
  const cases = [[[], "on"], [["--pause", "on"], "off"]] as const;
  for (const [flags, RAFTKV_PAUSE] of cases) {
    const surroundings = new FakeSurroundings([...args, ...flags], { env: { RAFTKV_PAUSE } });
    const code = run(surroundings);
    const outcome = await shown(surroundings, /(paused|started)/);
    surroundings.stop("terminate");
    assertEquals([await code, outcome, surroundings.stderr.text], [0, "paused", ""]);
    assertEquals([...Deno.readDirSync(directory.path)], []);
  }
  const wrong = await raftkv(args, { env: { RAFTKV_PAUSE: "soon" } });
  assertEquals(wrong.code, 2);
  assertMatch(wrong.stderr, /RAFTKV_PAUSE: Expected on or off: "soon"/);
});

Deno.test("a cluster member with a damaged log entry starts, and logs that it votes but cannot lead", async () => {
  const directory = await Deno.makeTempDir();
  await damagedAt(directory, "entry 3 of");
  using ports = new Ports();
  const [own, other] = ports.numbers.map((port) => `http://127.0.0.1:${port}`);
  const surroundings = new FakeSurroundings([
    ...["serve", "--id", "n1", "--data", directory, "--listen", new URL(own!).host],
    ...["--cluster", `n1=${own},n2=${other}`],
  ]);
  const code = run(surroundings);
  await shown(surroundings, /(1) damaged log entry: this node can still vote, but cannot lead/);
  surroundings.stop("terminate");
  assertEquals(await code, 0);
  await Deno.remove(directory, { recursive: true });
});

Deno.test("--config decodes a file by its byte-order mark, and reports invalid UTF-8 or JSON with the line number", async () => {
  const refusalOf = async (config: Uint8Array<ArrayBuffer>) => {
    const { code, stderr } = await raftkv(["serve", "--config", "c.json"], {
      files: { "c.json": config },
    });
    assertEquals(code, 2);
    return stderr;
  };
  const text = '\ufeff{"listen": "127.0.0.1:0",\n "zoë": 1}';
  const latin = Uint8Array.from(text, (each) => each.charCodeAt(0) & 0xff);
  const units = Uint16Array.from(text, (each) => each.charCodeAt(0));
  assertMatch(await refusalOf(new Uint8Array(units.buffer)), /Unknown setting: "zoë"/);
  assertMatch(await refusalOf(latin.slice(1)), /neither UTF-8 nor UTF-16/);
  assertMatch(await refusalOf(new TextEncoder().encode('{"id":\n 1,}')), /Line 2: Invalid JSON/);
});
