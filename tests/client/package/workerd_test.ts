// A Worker in Cloudflare's workerd shares one client between its requests. Each request's timers and
// connections end with it, so nothing that one request leaves behind may hold up another.

import { fileURLToPath } from "node:url";
import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { runOrThrow } from "../../../tools/run.ts";
import { callLargePackage } from "../../support/harness/large_package.ts";
import { Ports } from "../../support/harness/ports.ts";
import { Program } from "../../support/harness/program.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { LINUX, needs } from "../../support/needs.ts";

const WORKERD_PACKAGE = "workerd@1.20270101.1";
const TOKEN = "a-root-token-of-sufficient-length";

const workerOf = (endpoints: readonly string[]) => `
  import { connect } from "client.mjs";
  const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
  const kv = connect({
    endpoints: ${JSON.stringify(endpoints)},
    timeoutMs: 60_000,
    token: () => pause(20).then(() => "${TOKEN}"),
  });
  const CALLS = {
    put: () => kv.put("a", 1),
    get: () => kv.get("a"),
    update: () => kv.update("count", (found) => (found?.value ?? 0) + 1),
    burst: () => Promise.all(Array.from({ length: 100 }, (_, at) => kv.put("burst", at))),
    watch: () => kv.watch({ key: "a", initial: true }).next(),
  };
  export default {
    async fetch(request) {
      const [, name, how] = new URL(request.url).pathname.split("/");
      try {
        const call = CALLS[name]?.();
        await (how === "unawaited" ? pause(0) : call);
        return new Response("ok");
      } catch (error) {
        return new Response(error.stack);
      }
    },
  };`;

const configOf = (port: number) => `
  using Workerd = import "/workerd/workerd.capnp";
  const config :Workerd.Config = (
    services = [
      (name = "app", worker = (
        compatibilityDate = "2026-12-01",
        globalOutbound = "loopback",
        modules = [
          (name = "app.mjs", esModule = embed "app.mjs"),
          (name = "client.mjs", esModule = embed "client.mjs"),
        ],
      )),
      (name = "loopback", network = (allow = ["local"])),
    ],
    sockets = [(name = "http", address = "127.0.0.1:${port}", http = (), service = "app")],
  );`;

Deno.test(
  "[system] in workerd, no request waits for what another has started or abandoned",
  needs(LINUX),
  async () => {
    using directory = new TemporaryDirectory();
    using ports = new Ports();
    const [port, closedPort] = ports.numbers as [number, number];
    await using store = await RaftKV.open({
      directory: ":memory:",
      listen: "127.0.0.1:0",
      rootToken: TOKEN,
    });
    const { path } = directory;
    const client = fileURLToPath(import.meta.resolve("@raftkv/client"));
    const bundle = ["bundle", "--quiet", "--platform=browser", "--output", `${path}/client.mjs`];
    await runOrThrow(Deno.execPath(), [...bundle, client]);
    const endpoints = [`http://127.0.0.1:${closedPort}`, store.node.url];
    await Deno.writeTextFile(`${path}/app.mjs`, workerOf(endpoints));
    await Deno.writeTextFile(`${path}/config.capnp`, configOf(port));
    const binary = callLargePackage(WORKERD_PACKAGE, "({ default: all }) => all.default", null);
    await using workerd = new Program(binary as string, ["serve", `${path}/config.capnp`]);
    const ask = async (target: string) =>
      (await fetch(`http://127.0.0.1:${port}/${target}`)).text();
    await until("workerd to listen", () => ask("").catch(() => false));

    const names = ["put", "get", "update", "burst", "watch"];
    for (const round of [1, 2]) {
      for (const name of names) await ask(`${name}/unawaited`);
      for (const name of names) {
        const answers = await Promise.all(Array.from({ length: 5 }, () => ask(name)));
        assertEquals(answers, Array(5).fill("ok"), `${name}, round ${round}: ${workerd.stderr}`);
      }
    }
    await ask("burst");
    assertEquals((await store.get("burst"))?.value, 99);
  },
);
