// Programs of their own, with Deno's client and with the npm package on Node.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { Site } from "../../../tools/harness/site.ts";
import { Program } from "../../../tools/harness/program.ts";
import { needs } from "../../support/needs.ts";
// Brings the package into the cache, from which Node loads it.
import "@deno/kv";

const IN_DENO = `
using kv = await Deno.openKv(Deno.args[0]);
await kv.atomic().set(["user"], { name: "Zoë" }).mutate({ type: "sum", key: ["big"], value: 2n }).commit();`;

const IN_NODE = `
const [path, url] = process.argv.slice(1);
const { openKv } = await import(path);
for (const version of [1, 2, 3]) {
  const kv = await openKv(url, { supportedVersions: [version] });
  await kv.atomic().check(await kv.get(["user"])).sum(["visits"], 1n).delete(["none"]).commit();
  kv.close();
}
const kv = await openKv(url);
for await (const { key, value } of kv.list({ prefix: [] }, { batchSize: 2 })) console.log(key, value.value ?? value);
console.log((await kv.watch([["user"]]).getReader().read()).value[0].value.name);
await kv.enqueue(1).catch((error) => console.log(error.message));
process.exit();`;

needs("node").test(
  "over TLS and with a token, Node reads what Deno wrote, in each version of the protocol",
  async () => {
    await using site = new Site();
    const node = await site.start({ ...site.tls, ...site.closed });
    const { auth } = site.connect(node, { token: site.root, tls: { ca: site.read("ca.crt") } });
    await auth.putRole("app", { read: ["deno/app/"], write: ["deno/app/"] });
    const { token } = await auth.createToken("app", { roles: ["app"] });
    const run = async (program: string, args: string[]) => {
      const env = {
        DENO_KV_ACCESS_TOKEN: token,
        DENO_CERT: site.path("ca.crt"),
        NODE_EXTRA_CA_CERTS: site.path("ca.crt"),
      };
      await using running = new Program(program, args, { env });
      await running.ended;
      return running.stdout + running.stderr;
    };
    const inDeno = (name: string) =>
      run(Deno.execPath(), [
        "eval",
        "--no-config",
        "--unstable-kv",
        IN_DENO,
        `${node.url}/deno/${name}`,
      ]);
    assertEquals(await inDeno("app"), "");
    assertStringIncludes(await inDeno("other"), `may not write the key "deno/other/'user'"`);
    const printed = await run("node", [
      "--input-type=module",
      "--eval",
      IN_NODE,
      import.meta.resolve("@deno/kv"),
      `${node.url}/deno/app`,
    ]);
    assertStringIncludes(
      printed,
      "[ 'big' ] 2n\n[ 'user' ] { name: 'Zoë' }\n[ 'visits' ] 3n\nZoë\n",
    );
    assertStringIncludes(printed, "Queues are not supported");
  },
);
