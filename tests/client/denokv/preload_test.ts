// The preload's handles share a client. Each program runs in a process of its own, because under
// `deno test` handles share nothing and use HTTP.

import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { Program } from "../../support/harness/program.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

const NODE = { directory: ":memory:", listen: "127.0.0.1:0", timeoutMs: 600_000 };

/** Records the connections of WebSockets in `sockets`. `fetch` does not call `Deno.connect`. */
const PRELUDE = `
  import "${import.meta.resolve("@raftkv/denokv/preload")}";
  const sockets = [], { connect } = Deno;
  Deno.connect = async (options) => {
    const socket = await connect(options);
    sockets.push(socket);
    return socket;
  };
  const write = (kv) => kv.set(["k"], 1).then(() => "ok", (error) => error.code ?? error.name);`;

/** Runs a program until it exits by itself, and returns its output. */
async function run(
  script: string,
  { url, env = {}, command = "run" }: {
    url: string;
    env?: Record<string, string>;
    command?: string;
  },
): Promise<string> {
  using directory = new TemporaryDirectory();
  const file = directory.write("app.js", PRELUDE + script);
  const args = [command, "-qA", "--no-check", "--config", `${CHECKOUT}deno.json`, file];
  await using program = new Program(Deno.execPath(), args, {
    env: { RAFTKV_ENDPOINTS: url, DENO_KV_ACCESS_TOKEN: "", NO_PROXY: "*", ...env },
  });
  await until("the program to exit", () => program.hasEnded);
  assertEquals((await program.ended).code, 0, program.stdout + program.stderr);
  return program.stdout.trim();
}

Deno.test(
  "Deno.openKv() handles share one WebSocket, closed or not, and unclosed ones do not block exit",
  heavy,
  async () => {
    await using store = await RaftKV.open(NODE);
    const script = `
    for (let count = 0; count < 20; count++) {
      const kv = await Deno.openKv();
      await kv.set(["k"], count);
      if (count < 10) await kv.close();
    }
    const other = await Deno.openKv("${store.node.url}/deno/other");
    console.log((await other.get(["k"])).value, sockets.length);`;
    assertEquals(await run(script, store.node), "null 1");
  },
);

Deno.test(
  "close() finishes a handle's pending calls, and ends only that handle's watches and queue listeners",
  heavy,
  async () => {
    await using store = await RaftKV.open(NODE);
    const script = `
    const [first, second] = [await Deno.openKv(), await Deno.openKv()];
    const [own, other] = [first, second].map((kv) => kv.watch([["watched"]]).getReader());
    const unread = first.watch([["k"]]);
    await Promise.all([own.read(), other.read()]);
    const message = Promise.withResolvers();
    const listening = first.listenQueue(() => message.resolve("wrong listener"));
    second.listenQueue(message.resolve);
    const pending = write(first);
    await Promise.all([first.close(), first.close(), listening]);
    console.log(await pending, (await own.read()).done, await write(first));
    await second.atomic().set(["watched"], "changed").enqueue("job").commit();
    console.log((await other.read()).value[0].value, await message.promise);
    // This handle keeps the client open, so a watch that outlived its own handle would prevent the exit.
    await Deno.openKv();
    await second.close();`;
    assertEquals(await run(script, store.node), "ok true BadResource\nchanged job");
  },
);

Deno.test(
  "the shared connection closes only after the last handle, and the next handle opens a new one",
  heavy,
  async () => {
    await using store = await RaftKV.open(NODE);
    const script = `
    const closeAndSkipTimers = async (kv) => {
      const real = setTimeout, callbacks = [];
      globalThis.setTimeout = (callback) => (callbacks.push(callback), real(() => {}));
      await kv.close();
      globalThis.setTimeout = real;
      for (const callback of callbacks) callback();
    };
    const [first, second] = [await Deno.openKv(), await Deno.openKv()];
    await closeAndSkipTimers(first);
    await closeAndSkipTimers(first);
    console.log(await write(second), sockets.length);
    await closeAndSkipTimers(second);
    console.log(await write(await Deno.openKv()), sockets.length);`;
    assertEquals(await run(script, store.node), "ok 1\nok 2");
  },
);

Deno.test(
  "a handle opened under fake timers still works after the previous handle's close timer fires",
  heavy,
  async () => {
    await using store = await RaftKV.open(NODE);
    const script = `
    const first = await Deno.openKv(), real = { setTimeout, clearTimeout }, callbacks = [];
    globalThis.setTimeout = (callback) => (callbacks.push(callback), real.setTimeout.call(null, () => {}));
    await first.close();
    globalThis.clearTimeout = () => {};
    const second = await Deno.openKv();
    Object.assign(globalThis, real);
    for (const callback of callbacks) callback();
    console.log(callbacks.length, await write(second));`;
    assertEquals(await run(script, store.node), "1 ok");
  },
);

Deno.test("a call does not wait behind the burst of another handle", heavy, async () => {
  await using store = await RaftKV.open(NODE);
  const script = `
    const [busy, other] = [await Deno.openKv(), await Deno.openKv()];
    await write(busy);
    for (const call of [write, (kv) => kv.get(["k"])]) {
      let finished = 0;
      const burst = Array.from({ length: 1_000 }, () => call(busy).then(() => finished++));
      await call(other);
      console.log(finished < 500);
      await Promise.all(burst);
    }`;
  assertEquals(await run(script, store.node), "true\ntrue");
});

Deno.test(
  "a new handle uses a changed token, even while the old token is valid",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { node: { url }, token } = await site.withTenant();
    const script = `
    for (const setToken of [
      (token) => Deno.writeTextFileSync(Deno.env.get("RAFTKV_TOKEN_FILE"), token),
      (token) => Deno.env.set("DENO_KV_ACCESS_TOKEN", token),
    ]) {
      setToken("${site.root}");
      const earlier = await Deno.openKv();
      await write(earlier);
      setToken("${token}");
      console.log(await write(await Deno.openKv()), await write(earlier));
    }`;
    const env = { RAFTKV_TOKEN_FILE: site.path("app.token") };
    assertEquals(await run(script, { url, env }), "permission_denied ok\npermission_denied ok");
  },
);

Deno.test("a new handle uses a certificate that was replaced in its file", heavy, async () => {
  await using site = new InProcessCluster({ security: "tls" });
  await site.startAt("n1");
  const url = site.url("n1");
  const root = site.connect({ url }, { token: site.root, tls: { ca: site.read("ca.crt") } });
  await root.auth.putRole("app", { read: ["deno/"], write: ["deno/"] });
  await root.auth.bindCertificate("client", { roles: ["app"] });
  const script = `
    Deno.chdir(${JSON.stringify(site.files.path)});
    for (const name of ["client", "n1"]) {
      for (const type of [".crt", ".key"]) Deno.copyFileSync(name + type, "app" + type);
      console.log(await write(await Deno.openKv()));
    }`;
  const env = {
    RAFTKV_CACERT: "ca.crt",
    RAFTKV_CLIENT_CERT: "app.crt",
    RAFTKV_CLIENT_KEY: "app.key",
  };
  assertEquals(await run(script, { url, env }), "ok\nunauthenticated");
});

Deno.test(
  "after a proxy switches clusters, a new handle uses the new cluster and older handles fail",
  heavy,
  async () => {
    await using former = await RaftKV.open(NODE);
    await using next = await RaftKV.open({ ...NODE, id: "other" });
    let target = former;
    await using proxy = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
      if (request.url.endsWith("/switch")) target = next;
      // A socket would stay with the former cluster.
      if (request.headers.has("upgrade")) return new Response(null, { status: 400 });
      return target.node.fetch(request);
    });
    const url = `http://127.0.0.1:${proxy.addr.port}`;
    const script = `
    const earlier = await Deno.openKv();
    await write(earlier);
    await (await fetch("${url}/switch")).text();
    // The client checks its proxy once a minute.
    const now = performance.now.bind(performance);
    for (let minutes = 1; await write(earlier) === "ok"; minutes++) {
      performance.now = () => now() + minutes * 60_000;
    }
    console.log((await (await Deno.openKv()).get(["k"])).value);`;
    assertEquals(await run(script, { url }), "null");
  },
);

Deno.test("under deno test, close() leaks no ops or resources", heavy, async () => {
  await using site = new InProcessCluster({ security: "tls" });
  await site.startAt("n1");
  const script = `
    Deno.test("a write", { sanitizeOps: true, sanitizeResources: true }, async () => {
      await using kv = await Deno.openKv();
      await kv.set(["k"], 1);
    });`;
  const env = { RAFTKV_CACERT: site.path("ca.crt"), DENO_KV_ACCESS_TOKEN: site.root };
  await run(script, { url: site.url("n1"), env, command: "test" });
});
