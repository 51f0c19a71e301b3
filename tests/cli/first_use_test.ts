// What people type before they have read the manual.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { run } from "@raftkv/cli";
import { mentionsConnectionRefused } from "../../cli/failures.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { Ports } from "../support/harness/ports.ts";
import { until } from "../support/harness/until.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { FakeSurroundings, raftkv } from "./fake_surroundings.ts";
import { withNode } from "./in_process_node.ts";

Deno.test("duration flags accept units, and default to seconds", () =>
  withNode(async ({ command }) => {
    for (
      const line of [
        "put a 1 --ttl 10s --timeout 5",
        "get a --timeout 90d",
        "snapshot take --timeout 90d",
        "lock l --ttl 1m --wait 90d -- x",
        "token create t --role root --ttl 1.5h",
      ]
    ) {
      const { code, stderr } = await command(line, { runProgram: () => Promise.resolve(0) });
      assert(code === 0, `${line}: ${stderr}`);
    }
    assertEquals(JSON.parse((await command("lease grant 1.1h --json")).stdout).ttl, 3_960);
    assertMatch((await command("put a 1 --ttl 1500ms")).stderr, /whole seconds/);
  }));

Deno.test("a negative number is parsed as a value, not as a flag", () =>
  withNode(async ({ command }) => {
    assertMatch((await command("increment n --by -3 --min -5")).stdout, /-3/);
    await command("put a -5");
    assertEquals((await command("get a --raw")).stdout.trim(), "-5");
  }));

Deno.test("list truncates long values only on a terminal", () =>
  withNode(async ({ command, kv }) => {
    await kv.put("a", "x".repeat(1_000));
    assertMatch((await command("list", { isTerminal: true })).stdout, /^a = x{74}…\n$/);
    assertMatch((await command("list")).stdout, /x{1000}/);
    assertMatch((await command("list --json", { isTerminal: true })).stdout, /x{1000}/);
  }));

Deno.test("a subcommand name from another tool, such as member ls, gets a did-you-mean suggestion", async () => {
  const meant = {
    "member ls": "list",
    "role remove r": "del",
    "token rm t": "revoke",
    "lease create 5": "grant",
  };
  for (const [line, word] of Object.entries(meant)) {
    assertMatch((await raftkv(line.split(" "))).stderr, new RegExp(`did you mean ${word}`));
  }
});

Deno.test("snapshot restore accepts --token as an alias of --cluster-name", () =>
  withNode(async ({ command }) => {
    using files = new TemporaryDirectory();
    assertEquals((await command(`snapshot save ${files.path}/b --timeout 2m`)).stderr, "");
    const ids = await Promise.all(
      ["--cluster-name a", "--token a", "--cluster-name b"].map(async (flag, index) => {
        const member = `--data ${files.path}/${index} --id n1 --cluster n1=http://127.0.0.1:1`;
        const { stdout } = await command(
          `snapshot restore ${files.path}/b ${member} ${flag} --json`,
        );
        return JSON.parse(stdout).clusterId;
      }),
    );
    assertEquals(ids.map((id) => id === ids[0]), [true, true, false]);
  }));

Deno.test("an unknown TLS certificate issuer fails without retries, unless another endpoint works", () =>
  withNode(async ({ command, env }) => {
    await using site = new InProcessCluster();
    const { url } = await site.start(site.tls);
    for (
      const line of [
        "get a",
        "put a 1",
        "list",
        "status",
        "watch",
        `snapshot save ${site.path("b")}`,
      ]
    ) {
      const { code, stderr } = await command(`${line} --node ${url}`);
      assertMatch(`${code} ${stderr}`, /^1 error: (?!Gave up).*UnknownIssuer.*--cacert/);
    }
    assertEquals((await command(`put a 1 --endpoints ${url},${env.RAFTKV_ENDPOINTS}`)).code, 0);
  }));

Deno.test("serve leaves no data directory behind if its port is in use", async () => {
  using files = new TemporaryDirectory();
  using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { stderr } = await raftkv([
    "serve",
    "--listen",
    `127.0.0.1:${taken.addr.port}`,
    "--data",
    `${files.path}/n1`,
  ]);
  assertMatch(stderr, /The port is taken/);
  assertEquals([...Deno.readDirSync(files.path)], []);
});

Deno.test("cluster rejects a different set of nodes for an existing directory, and wal rejects a cluster's directory", async () => {
  await using site = new InProcessCluster();
  const data = site.path("cluster");
  const node = await site.start({ data: `${data}/n1` });
  await site.connect(node).put("a", 1);
  await node.close();
  const more = await raftkv(["cluster", "--nodes", "3", "--data", data]);
  assertMatch(`${more.code} ${more.stderr}`, /^2 .*Cannot start n2, n3: .* a cluster of n1;/);
  for (const verb of ["verify", "dump"]) {
    const { code, stderr } = await raftkv(["wal", verb, data]);
    assertMatch(`${code} ${stderr}`, /^2 .*no node's data.*: n1/);
  }
  await Deno.rename(`${data}/n1`, `${data}/n2`);
  assertMatch(
    (await raftkv(["cluster", "--nodes", "1", "--data", data])).stderr,
    /not starting n2/,
  );
});

Deno.test("del accepts several keys or prefixes, but rejects an empty prefix", () =>
  withNode(async ({ command, kv }) => {
    for (const key of ["a", "ab", "b", "c/1", "c/2"]) await kv.put(key, 1);
    assertMatch((await command("del a b a none")).stdout, /^deleted 2 keys/);
    assertMatch((await command("del --prefix c/ c/1")).stdout, /^deleted 2 keys/);
    assertEquals((await command("del c/ --prefix")).code, 4);
    assertEquals((await command("del --prefix ")).code, 2);
    assertEquals((await command("list")).stdout, "ab = 1\n");
  }));

Deno.test("member add accepts an address without a URL scheme", async () => {
  using ports = new Ports();
  await using site = new InProcessCluster();
  const { host } = new URL((await site.start()).url);
  const { stdout, stderr } = await raftkv([
    "member",
    "add",
    `127.0.0.1:${ports.numbers[0]}`,
    "--node",
    host,
  ]);
  assertMatch(stdout + stderr, /^added \S+ at http:/);
});

Deno.test("Ctrl-C during snapshot save reports the bytes received and leaves no file", async () => {
  using files = new TemporaryDirectory();
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () =>
      new Response(new ReadableStream(), {
        headers: { "content-type": "application/octet-stream" },
      }),
  );
  const world = new FakeSurroundings([
    "snapshot",
    "save",
    `${files.path}/b`,
    "--node",
    `127.0.0.1:${server.addr.port}`,
  ]);
  const ended = run(world);
  await until("the backup to begin", () => world.isListening || null);
  world.stop("interrupt");
  assertMatch(`${await ended} ${world.stderr.text}`, /^1 error: Stopped after 0 bytes/);
  assertEquals([...Deno.readDirSync(files.path)], []);
});

Deno.test("mentionsConnectionRefused recognizes a localized Windows connection-refused message by its error number", () => {
  assertEquals(["verweigert (os error 10061)", "(os error 10060)"].map(mentionsConnectionRefused), [
    true,
    false,
  ]);
});
