// A single member of `startMember`: its store, its end and its thread.

import { assert, assertEquals, assertMatch, assertRejects, assertStrictEquals } from "@std/assert";
import {
  ConfigError,
  DirectoryInUseError,
  type EmbeddedNodeEvent,
  PortTakenError,
  startMember,
} from "@raftkv/embed/member";
import { run, runOrThrow } from "../../../../tools/run.ts";
import { CHECKOUT } from "../../../support/harness/checkout.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { heavy } from "../../../support/heavy.ts";
import { Members } from "./members.ts";

Deno.test("a member serves Kv and Deno KV, and keeps both after a restart", heavy, async () => {
  await using members = new Members();
  const first = await members.start(0);
  assertEquals([first.nodeId, first.url, await first.isReady()], ["n1", members.urlOf(0), true]);
  await first.kv.put("name", "kept");
  await (await first.openKv("shop")).set(["since"], new Date(7));
  await first.close();

  const second = await members.start(0);
  assertEquals((await second.kv.get("name"))?.value, "kept");
  assertEquals((await (await second.openKv("shop")).get(["since"])).value, new Date(7));
  assertEquals((await (await second.openKv()).get(["since"])).value, null);
});

Deno.test("closing a member releases the app's locks, and closes its clients", heavy, async () => {
  await using members = new Members();
  const member = await members.start(0);
  const database = await member.openKv();
  await member.kv.lock("report", { ttl: 600 });
  await Promise.all([member.close(), member.close(), member.finished]);
  assertEquals(await member.isReady(), false);
  await assertRejects(() => member.kv.get("a"), DOMException, "closed");
  await assertRejects(() => database.get(["a"]), Error, "closed");
  await assertRejects(() => member.openKv(), TypeError, "The member has ended");
  assertEquals(await (await members.start(0)).kv.count({ prefix: "raftkv/locks/" }), 0);
});

Deno.test(
  "onEvent of a member receives its events from start to stop, with level and sentence",
  heavy,
  async () => {
    await using members = new Members();
    const events: EmbeddedNodeEvent[] = [];
    await (await members.start(0, { onEvent: (event) => events.push(event) })).close();
    assertEquals<unknown>(events[0], {
      kind: "started",
      nodeId: "n1",
      url: members.urlOf(0),
      recovered: 0,
      level: "info",
      message: `started on ${members.urlOf(0)} as process ${Deno.pid}, with 0 log entries`,
    });
    assertEquals(events.at(-1), { kind: "stopped", level: "info", message: "stopped" });
  },
);

Deno.test(
  "the app reaches its member, whatever that advertises",
  heavy,
  async () => {
    await using members = new Members();
    // Nothing listens at the advertised URL, as with a published port that its container cannot reach.
    const member = await members.start(0, { listen: "127.0.0.1:0", advertise: members.urlOf(1) });
    assertEquals(member.url, members.urlOf(1));
    assertEquals((await member.kv.put("a", 1)).version, 1);
  },
);

Deno.test(
  "a second member on a directory or port gets the error of RaftKV.open",
  heavy,
  async () => {
    await using members = new Members();
    await members.start(0);
    const directory = members.directoryOf(0);
    const listen = `127.0.0.1:${members.ports[0]}`;
    await assertRejects(
      () => members.start(1, { directory }),
      DirectoryInUseError,
      "Let one owner",
    );
    await assertRejects(() => members.start(1, { listen }), PortTakenError);
    await assertRejects(() => members.start(1, { listen: "here" }), ConfigError);
    assert(await (await members.start(1)).isReady());
  },
);

Deno.test("startMember rejects options that cannot reach the member's thread", async () => {
  const refusals = [
    [undefined, "Expected options"],
    [{ env: true }, "Expected `env` to be `Deno.env`"],
    [{ env: { RAFTKV_DATA: "data" } }, "Expected `env` to be `Deno.env`"],
    [{ onEvent: true }, "Expected `onEvent` to be a function"],
    [{ secret: () => "secret" }, "Cannot pass the option `secret`"],
  ] as const;
  for (const [options, message] of refusals) {
    await assertRejects(() => startMember(options as never), TypeError, message);
  }
});

/** Runs a program in an empty folder. It must end by itself. */
async function runProgram(text: string, flags: readonly string[] = ["-A"], env = {}) {
  using directory = new TemporaryDirectory();
  const file = directory.write(
    "app.js",
    `import { startMember } from "@raftkv/embed/member";
    const options = { directory: "data", listen: "127.0.0.1:0" };
    ${text}`,
  );
  const args = ["run", "-q", "--no-prompt", ...flags, "--config", `${CHECKOUT}deno.json`, file];
  return await run(Deno.execPath(), args, { cwd: directory.path, env: { ...env, NO_COLOR: "1" } });
}

Deno.test("a member logs the lines of serve, and lets the process exit", heavy, async () => {
  const { code, stdout, stderr } = await runProgram(`await using _ = await startMember(options);`);
  assertEquals([code, stderr], [0, ""]);
  assertMatch(stdout, /^\S+Z INFO {2}n1 started on http:\S+ as process \d+, with 0 log entries\n/);
  assertMatch(stdout, /INFO {2}n1 stopped\n$/);
  assertEquals(stdout.match(/WARN|ERROR/), null);
});

Deno.test("the app's calls go to no proxy, and need no connection", heavy, async () => {
  let requests = 0;
  await using proxy = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => {
    requests++;
    return new Response(null, { status: 502 });
  });
  const { code, stdout, stderr } = await runProgram(
    `await using member = await startMember({ ...options, advertise: "http://member.test:1", tlsMode: "off", onEvent() {} });
    const db = await member.openKv();
    await Promise.all([member.kv.put("a", "x".repeat(500_000)), db.set(["a"], 1), member.isReady()]);
    for await (const _ of db.watch([["a"]])) break;
    const metrics = await member.kv.metrics();
    console.log(/^raftkv_network_connections .*/m.exec(metrics)[0]);`,
    ["-A"],
    { HTTP_PROXY: `http://127.0.0.1:${proxy.addr.port}`, NO_PROXY: "", no_proxy: "" },
  );
  assertEquals([code, stderr, stdout, requests], [0, "", "raftkv_network_connections 0\n", 0]);
});

Deno.test("if onEvent throws, the start or the member fails with that error", heavy, async () => {
  await using members = new Members();
  const thrown = new Error("The app's own error");
  const throwingAt = (name: string) => ({ kind }: EmbeddedNodeEvent) => {
    if (kind === name) throw thrown;
  };
  assertStrictEquals(
    await assertRejects(() => members.start(0, { onEvent: throwingAt("started") })),
    thrown,
  );

  const member = await members.start(0, { logLevel: "debug", onEvent: throwingAt("request") });
  await member.kv.get("a").catch(() => {});
  assertStrictEquals(await assertRejects(() => member.finished), thrown);
  assertEquals((await (await members.start(0)).kv.put("a", 1)).version, 1);
});

Deno.test("a member names the Deno permission that its app lacks", heavy, async () => {
  const program =
    `await startMember({ ...options, env: Deno.env }).catch((e) => console.log(e.message));`;
  const lacking = async (permission: string) => {
    const flags = ["read", "write", "net", "env=WS_*,RAFTKV_*"].map((name) => `--allow-${name}`)
      .map((flag) => flag.replace(permission, "")).filter((flag) => flag !== "--allow-");
    const { code, stdout } = await runProgram(program, flags);
    assertEquals(code, 0);
    return stdout;
  };
  assertMatch(await lacking(",RAFTKV_*"), /Requires env access to "RAFTKV_/);
  assertMatch(await lacking("read"), /Requires read access to .*worker\.ts/);
});

Deno.test("the entry point of startMember loads no node on the app's thread", heavy, async () => {
  const { modules, roots, redirects } = JSON.parse(
    await runOrThrow(Deno.execPath(), ["info", "--json", "server/embed/member/mod.ts"], {
      cwd: CHECKOUT,
    }),
  );
  const loaded = new Set<string>(roots);
  for (const url of loaded) {
    const module = modules.find(({ specifier }: { specifier: string }) => specifier === url);
    for (const { code, isDynamic } of module?.dependencies ?? []) {
      if (code !== undefined && !isDynamic) loaded.add(redirects[code.specifier] ?? code.specifier);
    }
  }
  const paths = [...loaded].filter((url) => url.startsWith("file:")).map((url) =>
    url.slice(roots[0].indexOf("server/embed/"))
  );
  assert(paths.includes("client/kv_client.ts"), paths.join());
  const isAllowed =
    /^(?:client\/(?!denokv)|core\/(?!raft|replica)|server\/(?:embed|config)\/)|errors\.ts$|\/(?:host|trace_context)\.ts$/;
  assertEquals(paths.filter((path) => !isAllowed.test(path)), []);
});
