// A single member of `startMember`: its store, its end and its thread.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { startMember } from "@raftkv/embed/member";
import type { NodeEvent } from "@raftkv/server";
import { run, runOrThrow } from "../../../../tools/run.ts";
import { CHECKOUT } from "../../../support/harness/checkout.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { heavy } from "../../../support/heavy.ts";
import { Members, statusOf } from "./members.ts";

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

Deno.test("a member without configured credentials serves no other program", heavy, async () => {
  await using members = new Members();
  await members.start(0);
  assertEquals(await statusOf(`${members.urlOf(0)}/v1/kv`), 401);
});

Deno.test("onEvent of a member receives its events from start to stop", heavy, async () => {
  await using members = new Members();
  const events: NodeEvent[] = [];
  await (await members.start(0, { onEvent: (event) => events.push(event) })).close();
  assertEquals<unknown>(events[0], {
    kind: "started",
    nodeId: "n1",
    url: members.urlOf(0),
    recovered: 0,
  });
  assertEquals(events.at(-1), { kind: "stopped" });
});

Deno.test(
  "the app dials the listening address, whatever the member advertises",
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
    assertMatch(await members.refusal(1, { directory }, "DirectoryInUseError"), /Let one owner/);
    await members.refusal(1, { listen: `127.0.0.1:${members.ports[0]}` }, "PortTakenError");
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
async function runProgram(text: string, flags: readonly string[] = ["-A"]) {
  using directory = new TemporaryDirectory();
  const file = directory.write(
    "app.js",
    `import { startMember } from "@raftkv/embed/member";
    const options = { directory: "data", listen: "127.0.0.1:0" };
    ${text}`,
  );
  const args = ["run", "-q", "--no-prompt", ...flags, "--config", `${CHECKOUT}deno.json`, file];
  return await run(Deno.execPath(), args, { cwd: directory.path, env: { NO_COLOR: "1" } });
}

Deno.test("a member logs the lines of serve, and lets the process exit", heavy, async () => {
  const { code, stdout, stderr } = await runProgram(`await using _ = await startMember(options);`);
  assertEquals([code, stderr], [0, ""]);
  assertMatch(stdout, /^\S+Z INFO {2}n1 started on http:\S+ as process \d+, with 0 log entries\n/);
  assertMatch(stdout, /INFO {2}n1 stopped\n$/);
  assertEquals(stdout.match(/WARN|ERROR/), null);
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
  const paths = [...loaded].map((url) => url.slice(roots[0].indexOf("server/embed/")));
  assert(paths.includes("client/kv_client.ts"), paths.join());
  const isAllowed =
    /^(?:client\/(?!denokv)|core\/(?!raft|replica)|server\/(?:embed\/member|config)\/)/;
  assertEquals(paths.filter((path) => !isAllowed.test(path)), []);
});

Deno.test("a member starts with a token of the app that it does not know yet", heavy, async () => {
  await using members = new Members();
  const { kv } = await members.start(0, { token: "a-token-that-is-created-later" });
  assertEquals((await assertRejects(() => kv.get("a"), KvError)).code, "unauthenticated");
});
