// Deno KV keeps HTTP where a proxy, a mock or a tracer may be waiting for its requests. Nothing here connects.

import { assertEquals } from "@std/assert";
import { Program } from "../../support/harness/program.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { needs } from "../../support/needs.ts";
import { bundle } from "../contract/bundle.ts";

const ENDPOINTS = ["http://127.0.0.1:7001", "https://localhost:7001", "https://kv.invalid"];
const NO_PROXIES = Object.fromEntries(
  ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"]
    .flatMap((name) => [[name, ""], [name.toLowerCase(), ""]]),
);
const PROXY = { HTTPS_PROXY: "http://proxy.invalid" };
const DENO = [Deno.execPath(), "run", "--quiet", "--no-config", "--no-prompt"];

Deno.test(
  "[system] Deno and Node detect a proxy, mocked fetch or tracer that requires HTTP instead of a WebSocket",
  needs("node"),
  async () => {
    using directory = new TemporaryDirectory();
    const choice = new URL("../../../client/runtime/choice.ts", import.meta.url);
    directory.write("choice.mjs", await bundle(choice));
    const keptBy = async ([runtime, ...args]: readonly string[], { env = {}, setUp = "" } = {}) => {
      const script = `import { createInterceptionCheck } from "./choice.mjs";
      const needsFetch = createInterceptionCheck(undefined);
      ${setUp};
      console.log(JSON.stringify(${JSON.stringify(ENDPOINTS)}.filter(needsFetch)));`;
      await using program = new Program(runtime!, [...args, directory.write("main.mjs", script)], {
        env: { ...NO_PROXIES, DENO_NO_UPDATE_CHECK: "1", ...env },
      });
      assertEquals((await program.ended).code, 0, program.stderr);
      return JSON.parse(program.stdout);
    };
    const denoWithEnv = [...DENO, "--allow-env"];
    for (const command of [denoWithEnv, ["node"]]) {
      assertEquals(await keptBy(command), []);
      assertEquals(await keptBy(command, { setUp: "globalThis.fetch = () => {}" }), ENDPOINTS);
      const api = 'globalThis[Symbol.for("opentelemetry.js.api.1")]';
      assertEquals(await keptBy(command, { setUp: `${api} = { trace: {} }` }), ENDPOINTS);
      assertEquals(await keptBy(command, { setUp: `${api} = { metrics: {} }` }), []);
    }
    assertEquals(await keptBy(DENO), ["https://kv.invalid"]);
    assertEquals(await keptBy(denoWithEnv, { env: PROXY }), ENDPOINTS.slice(1));
    assertEquals(await keptBy(denoWithEnv, { env: { ...PROXY, NO_PROXY: "*" } }), []);
    assertEquals(await keptBy(["node", "--use-env-proxy"], { env: PROXY }), ENDPOINTS);
  },
);
