// Each command of the client, against a cluster over real sockets.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { failure, FakeCluster } from "../../support/client/fake_cluster.ts";
import { Ports } from "../../support/harness/ports.ts";
import { run as runProgram } from "@raftkv/cli";
import { until } from "../../support/harness/until.ts";
import { FakeSurroundings, type Given, raftkv, type Ran } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";
import { IS_WINDOWS } from "../../support/windows.ts";

type Run = (args: readonly string[], given?: Given) => Promise<Ran>;

/** Runs commands whose endpoints are those of a cluster. */
async function against(work: (run: Run, cluster: FakeCluster) => Promise<void>): Promise<void> {
  const cluster = new FakeCluster();
  const stop = cluster.listen();
  const endpoints = { RAFTKV_ENDPOINTS: cluster.urls.join(",") };
  try {
    await work(
      (args, given = {}) => raftkv(args, { ...given, env: { ...endpoints, ...given.env } }),
      cluster,
    );
  } finally {
    await stop();
  }
}

const done = (stdout: string) => ({ code: 0, stdout, stderr: "" });
const told = ({ code, stdout, stderr }: Ran) => ({ code, stdout, stderr });

Deno.test("put stores a key, get prints it and del deletes it", () =>
  against(async (run, cluster) => {
    assertEquals(
      told(await run(["put", "db.host", "postgres.internal"])),
      done("stored db.host at revision 2\n"),
    );
    assertEquals(told(await run(["get", "db.host"])), done("db.host = postgres.internal\n"));
    assertEquals(told(await run(["del", "db.host"])), done("deleted db.host at revision 4\n"));
    assertEquals(cluster.store.size, 0);
  }));

Deno.test("get and del exit 4 for a missing key", () =>
  against(async (run) => {
    const missing = { code: 4, stdout: "", stderr: "error: No such key: nothing\n" };
    assertEquals(told(await run(["get", "nothing"])), missing);
    assertEquals(told(await run(["get", "nothing", "--raw"])), missing);
    assertEquals(told(await run(["del", "nothing"])), missing);
    const json = await run(["get", "nothing", "--json"]);
    assertEquals(JSON.parse(json.stderr).error.code, "key_not_found");
  }));

Deno.test("put, get and del print the server's response with --json", () =>
  against(async (run) => {
    const put = await run(["put", "a", "1", "--json"]);
    assertEquals(JSON.parse(put.stdout).version, 1);
    const get = await run(["get", "a", "--json", "--raw"]);
    assertEquals(JSON.parse(get.stdout).value, "1");
    const del = await run(["del", "a", "--json"]);
    assertEquals(JSON.parse(del.stdout).deleted, 1);
  }));

Deno.test("put stores values as text unless --value-json is given", () =>
  against(async (run, cluster) => {
    await run(["put", "a", "5"]);
    await run(["put", "b", "--value-json", '{"size": 8}']);
    await run(["put", "c", "--", "-5"]);
    await run(["put", "d", "-"], { stdin: "two\nlines\n" });
    await run(["put", "e", "-", "--value-json"], { stdin: " [true] " });
    const values = [...cluster.store.values()].map((entry) => entry.value);
    assertEquals(values, ["5", { size: 8 }, "-5", "two\nlines\n", [true]]);
    const wrong = await run(["put", "f", "--value-json", "{"]);
    assertEquals([wrong.code, cluster.store.has("f")], [2, false]);
    const binary = await run(["put", "f", "-"], { stdin: new Uint8Array([0x89, 0x50]) });
    assertEquals([binary.code, cluster.store.has("f")], [1, false]);
  }));

Deno.test("--raw writes exactly the value, and a line feed only on a terminal", () =>
  against(async (run) => {
    await run(["put", "a", "\x1b[31mx\n"]);
    assertEquals((await run(["get", "a", "--raw"])).stdout, "\x1b[31mx\n");
    assertEquals((await run(["get", "a", "--raw"], { isTerminal: true })).stdout, "\x1b[31mx\n\n");
    assertEquals((await run(["get", "a"])).stdout, 'a = "\\u001b[31mx\\n"\n');
    await run(["put", "b", "--value-json", "[1, 2]"]);
    assertEquals((await run(["get", "b", "--raw"])).stdout, "[1,2]");
  }));

Deno.test("list prints all keys, or filters them by prefix or --limit", () =>
  against(async (run, cluster) => {
    for (const key of ["a/1", "a/2", "b/1"]) await run(["put", key, key]);
    assertEquals((await run(["list"])).stdout, "a/1 = a/1\na/2 = a/2\nb/1 = b/1\n");
    assertEquals((await run(["list", "a/"])).stdout, "a/1 = a/1\na/2 = a/2\n");
    assertEquals((await run(["list", "--limit", "1"])).stdout, "a/1 = a/1\n");
    assertEquals((await run(["list", "z"])).stdout, "");
    const json = (await run(["list", "--json"])).stdout.trim().split("\n");
    assertEquals(json.map((line) => JSON.parse(line).key), ["a/1", "a/2", "b/1"]);
    assertEquals((await run(["list", "--limit", "0"])).code, 2);
    assertEquals(cluster.arrivals.at(-1)?.query.get("limit"), "500");
  }));

Deno.test("import restores the output of export", () =>
  against(async (run, cluster) => {
    await run(["put", "a", "x"]);
    await run(["put", "b", "--value-json", '{"deep": [1]}']);
    const { stdout } = await run(["export"]);
    assertEquals(stdout, '{"key":"a","value":"x"}\n{"key":"b","value":{"deep":[1]}}\n');
    cluster.store.clear();
    const imported = await run(["import", "-"], { stdin: stdout });
    assertMatch(imported.stdout, /^stored 2 pairs in \d+\.\d s, read as raftkv\n$/);
    assertEquals((await run(["export"])).stdout, stdout);
    const one = await run(["import", "-"], { stdin: '{"key":"c","value":1}' });
    assertMatch(one.stdout, /^stored 1 pair in /);
    const fromFile = await run(["import", "f", "--json"], { files: { f: stdout } });
    assertEquals(JSON.parse(fromFile.stdout).stored, 2);
  }));

Deno.test("a failed import reports the bad line and the --skip value to continue with", () =>
  against(async (run, cluster) => {
    const files = { "in.ndjson": '{"key":"a","value":1}\n\n{"key":"b"}\n{"key":"c","value":3}\n' };
    const { code, stdout, stderr } = await run(["import", "in.ndjson"], { files });
    assertEquals([code, stdout], [1, ""]);
    assertEquals(
      stderr,
      'error: Cannot read line 3: The field "value" is missing; if the names are the keys, add ' +
        "--format json; 1 key done; correct it and continue with --skip 1, or leave it out with --skip 2\n",
    );
    assertEquals([...cluster.store.keys()], ["a"]);
    const missing = await run(["import", "nowhere"]);
    assertEquals(told(missing), {
      code: 1,
      stdout: "",
      stderr: 'error: Cannot open "nowhere": There is no such file\n',
    });
  }));

Deno.test("a dry run shows what an import would store, and stores nothing", () =>
  against(async (run, cluster) => {
    const rows = Array.from({ length: 12 }, (_, row) => `k${row + 1};${"x".repeat(20 * row)}\n`);
    const files = { "all.csv": rows.join("") };
    const { code, stdout } = await run(["import", "all.csv", "--dry-run", "--show-values"], {
      files,
    });
    const lines = stdout.split("\n");
    assertEquals([code, lines[0], lines[1]], [0, "k1 = ", `k2 = ${"x".repeat(20)}`]);
    assert(lines.every((line) => line.length < 80), "each fits the terminal");
    assertEquals(lines.slice(10), ["…", "would store 12 pairs, read as csv", ""]);
    assertEquals(cluster.applied, []);
  }));

Deno.test("an import interrupted while waiting for input reports the --skip value to continue with", () =>
  against(async (_, cluster) => {
    const lines = new TransformStream<Uint8Array, Uint8Array>();
    const surroundings = new FakeSurroundings(["import", "-"], {
      env: { RAFTKV_ENDPOINTS: cluster.urls.join(",") },
      stdinStream: lines.readable,
    });
    const ended = runProgram(surroundings);
    const writer = lines.writable.getWriter();
    await writer.write(new TextEncoder().encode('{"key":"a","value":1}\n{"key":"b","va'));
    await until("the first key to be stored", () => cluster.store.has("a"));
    surroundings.stop("interrupt");
    assertEquals(await ended, 1);
    assertEquals(
      surroundings.stderr.text,
      "error: Stopped; 1 key done; continue with --skip 1\n",
    );
    await writer.closed.catch(() => {});
  }));

Deno.test("import exits 3 if the outcome of a write is unknown", () =>
  against(async (run, cluster) => {
    cluster.fault = ({ method }) => method === "PUT" ? failure("internal") : null;
    const ran = await run(["import", "-"], { stdin: '{"key":"a","value":1}\n' });
    assertEquals(ran.code, 3);
  }));

Deno.test("an import reports not_applied only if it has stored nothing", () =>
  against(async (run, cluster) => {
    const outcomeOf = async (stdin: string) =>
      JSON.parse((await run(["import", "-", "--json"], { stdin })).stderr).error.outcome;
    const [good, bad] = ['{"key":"a","value":1}\n', '{"key":"b"}\n'];
    assertEquals(await outcomeOf(bad + good), "not_applied");
    assertEquals(await outcomeOf(good + bad), "unknown");
    cluster.fault = ({ method }) => method === "PUT" ? failure("quota_exceeded") : null;
    assertEquals(await outcomeOf(good), "not_applied");
  }));

Deno.test("auth enable that fails after its change does not report not_applied", () =>
  against(async (run, cluster) => {
    const token = { name: "root", roles: ["root"], expires: null };
    const status = { enabled: false, audit: false, token, revision: 1 };
    cluster.fault = ({ path }) =>
      path.endsWith("/tokens") ? failure("permission_denied") : Response.json(status);
    const { error } = JSON.parse((await run(["auth", "enable", "--json"])).stderr);
    assertEquals([error.code, error.outcome], ["permission_denied", "unknown"]);
  }));

Deno.test("a write whose result cannot be printed does not report not_applied", () =>
  against(async (_, cluster) => {
    const surroundings = new FakeSurroundings(["put", "a", "1", "--json"], {
      env: { RAFTKV_ENDPOINTS: cluster.urls.join(",") },
    });
    surroundings.stdout.write = () => Promise.reject(new Error("No space left on device"));
    await runProgram(surroundings);
    assertEquals(JSON.parse(surroundings.stderr.text).error.outcome, "unknown");
    assertEquals([...cluster.store.keys()], ["a"]);
  }));

Deno.test("import shows a progress bar on stderr when on a terminal", () =>
  against(async (run) => {
    const files = { f: '{"key":"a","value":1}\n' };
    const { stderr } = await run(["import", "f"], { files, isTerminal: true });
    const [before, line, after] = stderr.split("\r\x1b[K");
    assertEquals([before, after], ["", ""]);
    assertMatch(line ?? "", /^\[#{24}\] 100% {2}1 key, [\d,]+\/s$/);
  }));

Deno.test("status prints a table that includes a row for an unreachable node", () =>
  against(async (run, cluster) => {
    cluster.unreachable.add("n3");
    const [url = ""] = cluster.urls;
    const { code, stdout } = await run(["status", "--node", url]);
    assertEquals(code, 0);
    const lines = stdout.split("\n");
    assertEquals(lines[0], "cluster c1, term 3, leader n1 (as n1 sees it)");
    assertMatch(
      lines[1] ?? "",
      /^NODE +URL +ROLE +TERM +LOG +COMMIT +APPLIED +REVISION$/,
    );
    assertMatch(lines[2] ?? "", /^n1 +http:\S+ +leader +3 +40 +39 +38 +0$/);
    assertMatch(lines[4] ?? "", /^n3 +http:\S+ +unreachable$/);
    assertEquals(JSON.parse((await run(["status", "--json"])).stdout).nodes.length, 3);
  }));

Deno.test("health checks each endpoint separately and exits 1 if one is unavailable", () =>
  against(async (run, cluster) => {
    assertEquals((await run(["health"])).code, 0);
    cluster.unreachable.add("n2");
    cluster.fault = ({ node }) => node.id === "n3" ? new Response("?", { status: 404 }) : null;
    const { code, stdout } = await run(["health"]);
    const lines = stdout.trim().split("\n");
    assertEquals([code, lines.length], [1, 5]);
    assertMatch(lines[3] ?? "", /^warning: n2 does not respond/);
    assertMatch(lines[0] ?? "", / {2}ok {2}n1, leader$/);
    assertMatch(lines[1] ?? "", / {2}unavailable \(No leader for 5 s\) {2}n2, follower of n1$/);
    assertMatch(lines[2] ?? "", / {2}no response: /);
  }));

Deno.test("health refuses nodes of different clusters, and names both", () =>
  against(async (run, cluster) => {
    cluster.fault = ({ node: { id: nodeId } }) => {
      const clusterId = nodeId === "n3" ? "other" : "mine";
      return Response.json({ status: "ok", nodeId, clusterId, role: "leader", leaderId: nodeId });
    };
    const { code, stderr } = await run(["health"]);
    assertEquals(code, 1);
    assertMatch(stderr, /different clusters: \S+ to mine, \S+ to other/);
  }));

Deno.test("put exits 3 and says that the write may have been applied if its outcome is unknown", () =>
  against(async (run, cluster) => {
    cluster.fault = ({ method }) => method === "PUT" ? failure("internal") : null;
    const text = await run(["put", "a", "1"]);
    assertEquals(text.code, 3);
    assert(text.stderr.endsWith("(the write may have been applied)\n"), text.stderr);
    const json = JSON.parse((await run(["put", "a", "1", "--json"])).stderr);
    assertEquals([json.error.code, json.error.outcome], ["internal", "unknown"]);
  }));

Deno.test("put exits 1 if the write was definitely rejected", () =>
  against(async (run, cluster) => {
    cluster.fault = ({ method }) => method === "PUT" ? failure("value_too_large") : null;
    assertEquals(told(await run(["put", "a", "1"])), {
      code: 1,
      stdout: "",
      stderr: "error: put a: The value is larger than 1,048,576 bytes. " +
        "(split the value across keys, or store it elsewhere)\n",
    });
  }));

Deno.test("a command gives up after --timeout if the nodes keep returning no_leader", () =>
  against(async (run, cluster) => {
    cluster.fault = () => failure("no_leader");
    const ran = await run(["get", "a", "--timeout", "50ms"]);
    assertEquals(ran.code, 1);
    assertMatch(ran.stderr, /^error: Gave up after 50 ms and /);
  }));

Deno.test("health advises to start a cluster only if none of its nodes runs", () =>
  withNode(async ({ env }) => {
    using ports = new Ports();
    const [dead, other] = ports.numbers.map((port) => `http://127.0.0.1:${port}`);
    // Windows repeats a refused attempt to connect for two seconds.
    const timeout = IS_WINDOWS ? "--timeout=5s" : "--timeout=200ms";
    const notesWith = async (endpoint: string) => {
      const ran = await raftkv(["health", timeout, `--endpoints=${dead},${endpoint}`]);
      return ran.stderr.match(/no node is running at/g)?.length ?? 0;
    };
    assertEquals([await notesWith(env.RAFTKV_ENDPOINTS!), await notesWith(other!)], [0, 1]);
  }));

Deno.test("a command suggests raftkv cluster if no node is running", async () => {
  using ports = new Ports();
  // On a busy machine, even a refusal takes a while.
  const ran = await raftkv([
    "get",
    "a",
    "--timeout",
    "5s",
    "--node",
    `127.0.0.1:${ports.numbers[0]}`,
  ]);
  assertEquals(ran.code, 1);
  // At once, and again when it gives up.
  assertMatch(
    ran.stderr,
    /^note: no node is running at \S+: .*; retrying for 5\.0 s\nerror: /,
  );
  assertMatch(ran.stderr, / \(no node is running there; start a cluster with raftkv cluster\)\n$/);
});

Deno.test("--node and --endpoints take precedence over RAFTKV_ENDPOINTS", () =>
  against(async (run, cluster) => {
    const [url = ""] = cluster.urls;
    const env = { RAFTKV_ENDPOINTS: "http://127.0.0.1:9" };
    assertEquals((await run(["status", "--endpoints", `${url},${url}`], { env })).code, 0);
    assertEquals((await run(["status", "--node", url], { env })).code, 0);
    assertEquals((await run(["status", "--node", new URL(url).host], { env })).code, 0);
    assertEquals(told(await run(["status", "--node", "ftp://localhost"], { env })), {
      code: 2,
      stdout: "",
      stderr: 'error: Cannot use endpoint "ftp://localhost": It must be a URL such as ' +
        "http://localhost:8001 (see raftkv status --help)\n",
    });
  }));

Deno.test("list exits 0 silently if stdout is closed midway", () =>
  against(async (run) => {
    await run(["put", "a", "x".repeat(100)]);
    assertEquals(told(await run(["list"], { stdoutBytesMax: 10 })), done(""));
  }));

Deno.test("output is coloured only on a terminal, and not if NO_COLOR is non-empty", () =>
  against(async (run) => {
    const coloured = await run(["status"], { isTerminal: true });
    assert(coloured.stdout.includes("\x1b["));
    const plain = await run(["status"], { isTerminal: true, env: { NO_COLOR: "1" } });
    assertEquals(plain.stdout.includes("\x1b["), false);
    const empty = await run(["status"], { isTerminal: true, env: { NO_COLOR: "" } });
    assert(empty.stdout.includes("\x1b["), "an empty NO_COLOR says nothing");
    assertEquals((await run(["status"])).stdout.includes("\x1b["), false);
  }));
