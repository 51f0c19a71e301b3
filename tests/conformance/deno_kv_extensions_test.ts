// The extensions of Deno KV on each of its transports, and in Node.

import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { runOrThrow } from "../../tools/run.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { needs } from "../support/needs.ts";
import { DENO_KV_EXTENSION_CHECKS } from "./checks/deno_kv_extensions.ts";
import { openStage, TENANT } from "./stage.ts";
import { TRANSPORTS } from "./transports.ts";

for (const transport of TRANSPORTS.filter(({ name }) => name.startsWith("Deno KV"))) {
  Deno.test(`${transport.name}: a single node passes the checks of queues, schedules and watches`, async (t) => {
    await using stage = await openStage(transport);
    await stage.admin.auth.putRole(TENANT, { read: ["deno/default/"], write: ["deno/default/"] });
    for (const [name, run] of Object.entries(DENO_KV_EXTENSION_CHECKS)) {
      await t.step(name, () => run(stage.client.database!));
    }
  });
}

const PROGRAM = `import { openKv } from "./denokv.mjs";
  import { DENO_KV_EXTENSION_CHECKS } from "./checks.mjs";
  const [url] = process.argv.slice(2);
  for (const [transport, options] of Object.entries({ socket: {}, http: { webSocket: false } })) {
    const kv = await openKv({ ...options, endpoints: [url], database: transport, timeoutMs: 60_000 });
    for (const run of Object.values(DENO_KV_EXTENSION_CHECKS)) await run(kv).then(() => console.log("ok"));
    await kv.close();
  }`;

Deno.test(
  "[system] Node passes the checks of queues, schedules and watches, over a WebSocket and over HTTP",
  needs("node"),
  async () => {
    using directory = new TemporaryDirectory();
    const sources = {
      denokv: "client/denokv/mod.ts",
      checks: "tests/conformance/checks/deno_kv_extensions.ts",
    };
    for (const [name, source] of Object.entries(sources)) {
      const args = ["bundle", "--quiet", "--output", `${directory.path}/${name}.mjs`, source];
      await runOrThrow(Deno.execPath(), args, { cwd: CHECKOUT });
    }
    const program = directory.write("program.mjs", PROGRAM);
    await using store = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
    const printed = await runOrThrow("node", [program, store.node.url]);
    assertEquals(printed.match(/ok/g)?.length, 2 * Object.keys(DENO_KV_EXTENSION_CHECKS).length);
  },
);
