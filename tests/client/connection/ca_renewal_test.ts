// Clients and commands that read their CA again when they refuse a certificate.

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { run } from "@raftkv/cli";
import { connect, KvError } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { deriveCa } from "@raftkv/embed";
import { withCaRenewal } from "../../../client/runtime/ca_renewal.ts";
import type { CaSource, TlsOptions } from "../../../client/runtime/tls_options.ts";
import { NotSentError } from "../../../client/wire/network_failure.ts";
import { FakeSurroundings } from "../../cli/fake_surroundings.ts";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { ServedNode } from "../../support/harness/processes/served_node.ts";
import { Program } from "../../support/harness/program.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";
import { needs } from "../../support/needs.ts";

const [OLD, NEW] = ["-----BEGIN old", "-----BEGIN new"];
const NEXT_SECRET = "another secret of 32 characters.";

/** Returns a `fetch` to a node that only `NEW` vouches for, and the CAs of its open connections. */
function stage(ca: CaSource) {
  const state = { nowMs: 0, open: [] as (string | undefined)[] };
  const open = (tls?: TlsOptions) => {
    state.open.push(tls?.ca);
    return {
      fetch: () =>
        tls?.ca === OLD
          ? Promise.reject(new NotSentError("invalid peer certificate"))
          : Promise.resolve(new Response()),
      close: () => void state.open.splice(state.open.indexOf(tls?.ca), 1),
    };
  };
  const network = withCaRenewal({ ca }, { open, nowMs: () => state.nowMs });
  const { fetch }: { fetch(url: string, init: RequestInit): Promise<Response> } = network;
  return { state, call: () => fetch("https://kv.test", {}).then(() => "ok", (e) => e.message) };
}

Deno.test("a lasting refusal calls the CA function four times a second, and success never", async () => {
  let [calls, text] = [0, OLD];
  const { state, call } = stage(() => (calls++, text));
  for (; state.nowMs < 1_000; state.nowMs += 10) await call();
  assertEquals([calls, state.open], [4, [OLD]]);
  text = NEW;
  await call();
  state.nowMs += 60_000;
  assertEquals([await call(), calls, state.open], ["ok", 5, [NEW]]);
});

Deno.test("a client sends nothing until its CA function succeeds, and tells why", async () => {
  const results = [
    () => Promise.reject(new Error("No such file")),
    () => "ca.crt",
    () => new Promise<string>(() => {}),
    () => NEW,
  ];
  const { state, call } = stage(() => results.shift()!());
  await call();
  assertMatch(await call(), /no CA certificate yet.*No such file/);
  state.nowMs += 250;
  assertMatch(await call(), /contents of a PEM file/);
  for (const waitMs of [250, 14_000]) {
    state.nowMs += waitMs;
    await call();
    assertEquals(results.length, 1);
  }
  state.nowMs += 1_000;
  await call();
  assertEquals(await call(), "ok");
});

/** Starts a node with a derived CA, which is in the file `derived.crt`. */
async function start(site: InProcessCluster): Promise<string> {
  site.files.write("derived.crt", deriveCa(site.read("secret")));
  return (await site.startAt("n1", { "tls-mode": "required" })).url;
}

async function restartWithAnotherSecret(site: InProcessCluster): Promise<void> {
  await site.stop("n1");
  site.files.write("secret", NEXT_SECRET);
  await start(site);
}

Deno.test("clients with a function for their CA follow a change of the secret", heavy, async () => {
  await using site = new InProcessCluster();
  const endpoints = [await start(site)];
  await using stack = new AsyncDisposableStack();
  const tls = { ca: () => Deno.readTextFile(site.path("derived.crt")) };
  const rounds = await Promise.all(
    ([{}, { webSocket: false }] as const).map(async (transport, at) => {
      const options = { endpoints, tls, timeoutMs: 60_000, ...transport };
      const [kv, database] = [stack.use(connect(options)), stack.use(await openKv(options))];
      const events = kv.watch({ key: `${at}`, revision: (await kv.put(`${at}`, 0)).revision + 1 });
      // More than 16 watches share a connection of HTTP/2.
      const readers = Array.from({ length: 18 }, () => database.watch([[at]]).getReader());
      await Promise.all(readers.map((each) => each.read()));
      return async () => {
        await Promise.all([kv.put(`${at}`, 1), database.set([at], 1)]);
        assertEquals((await events.next()).value?.type, "put");
        for (const each of readers) assertEquals((await each.read()).value?.[0]?.value, 1);
      };
    }),
  );
  await restartWithAnotherSecret(site);
  await Promise.all(rounds.map((round) => round()));
});

Deno.test("a write whose CA function fails is not applied", async () => {
  const tls = { ca: () => Promise.reject(new Error("No such file")) };
  await using kv = connect({ endpoints: ["https://127.0.0.1:1"], tls, timeoutMs: 200 });
  assertEquals((await assertRejects(() => kv.put("a", 1), KvError)).outcome, "not_applied");
});

Deno.test("running commands follow a change of their CA file or secret file", heavy, async () => {
  await using site = new InProcessCluster();
  const url = await start(site);
  const files = [{ RAFTKV_CACERT: site.path("derived.crt") }, {
    RAFTKV_SECRET_FILE: site.path("secret"),
  }];
  const shells = files.flatMap((file, at) =>
    ["watch a --initial", `lock l${at} --ttl 60`].map((line) =>
      new FakeSurroundings([...line.split(" "), "--timeout=60s"], {
        env: { RAFTKV_ENDPOINTS: url, ...file },
      })
    )
  );
  const running = shells.map((shell) => run(shell));
  await until("the start", () => shells.every(({ stdout }) => stdout.text !== ""));
  await site.stop("n1");
  site.files.write("secret", NEXT_SECRET);
  const ca = deriveCa(NEXT_SECRET);
  site.files.write("derived.crt", ca);
  // A node in this process would resume the commands' TLS sessions, and show them no certificate.
  await using node = new ServedNode({
    id: "n1",
    url,
    dataDir: site.path("n1"),
    origin: [],
    runtimeFlags: ["--allow-all"],
    flags: ["--tls-mode", "required", "--secret-file", site.path("secret")],
    credentials: { tls: { ca } },
  });
  node.start();
  const kv = node.client;
  await until("the node", () => node.hasEnded || node.heard.length > 0);
  assertEquals(node.stray, []);
  await kv.put("a", "changed");
  await until(
    "the change",
    () => [0, 2].every((at) => shells[at]!.stdout.text.includes("changed")),
  );
  assertEquals(await kv.count({ prefix: "raftkv/locks/" }), 2);
  for (const shell of shells) shell.stop("interrupt");
  await Promise.all(running);
  // Only a command that has reached the node again can release its lock.
  assertEquals(await kv.count({ prefix: "raftkv/locks/" }), 0);
});

/** Runs a program that prints `ready`, and after its input has ended and the secret has changed, `ok`. */
async function assertFollows(site: InProcessCluster, program: Program): Promise<void> {
  await until("the start", () => program.stdout !== "" || program.hasEnded);
  await restartWithAnotherSecret(site);
  await program.input("");
  await program.ended;
  assertEquals(program.stdout, "ready\nok\n", program.stderr);
}

Deno.test("the preload reads its CA file again, and needs no other file", heavy, async () => {
  await using site = new InProcessCluster();
  const env = { RAFTKV_ENDPOINTS: await start(site), RAFTKV_CACERT: site.path("derived.crt") };
  const script = site.files.write(
    "app.js",
    `import "${import.meta.resolve("@raftkv/denokv/preload")}";
    const kv = await Deno.openKv();
    await kv.set(["a"], "ok");
    console.log("ready");
    await new Response(Deno.stdin.readable).text();
    console.log((await kv.get(["a"])).value);`,
  );
  const flags = ["-qNE", `--allow-read=${env.RAFTKV_CACERT}`, "--config", `${CHECKOUT}deno.json`];
  await using program = new Program(Deno.execPath(), ["run", ...flags, script], {
    env: { ...env, NO_PROXY: "*" },
  });
  await assertFollows(site, program);
});

Deno.test("[system] clients in Node.js follow a change of the secret", needs("node"), async () => {
  await using site = new InProcessCluster();
  const url = await start(site);
  const bundle = ["bundle", "--quiet", "--platform=browser", "-o", site.path("client.mjs")];
  await using bundler = new Program(Deno.execPath(), [
    ...bundle,
    import.meta.resolve("@raftkv/client"),
  ]);
  await bundler.ended;
  const script = site.files.write(
    "main.mjs",
    `import { readFile } from "node:fs/promises";
    import { connect } from "./client.mjs";
    const tls = { ca: () => readFile(new URL("derived.crt", import.meta.url), "utf8") };
    const options = { endpoints: ["${url}"], tls, timeoutMs: 60_000 };
    const clients = [connect(options), connect({ ...options, webSocket: false })];
    for (const kv of clients) await kv.put("a", 1);
    console.log("ready");
    for await (const _ of process.stdin);
    // A change of roles is repeated only if it was certainly not sent.
    for (const kv of clients) await kv.auth.putRole("app", { read: ["a"] });
    console.log("ok");`,
  );
  await using program = new Program("node", [script]);
  await assertFollows(site, program);
});
