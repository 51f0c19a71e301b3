// Programs of their own, with Deno's client and with the npm package on Node.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { DENO_KV_PACKAGE, installLargePackage } from "../../support/harness/large_package.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { Program } from "../../support/harness/program.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { needs } from "../../support/needs.ts";

const IN_DENO = `
using kv = await Deno.openKv(Deno.args[0]);
await kv.atomic().set(["user"], { name: "Zoë" }).mutate({ type: "sum", key: ["big"], value: 2n }).commit();`;

const IN_NODE = `
import { openKv } from "@deno/kv";
const url = process.argv[1];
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

Deno.test(
  "[system] the Node.js Deno KV client reads Deno's writes over TLS with a token, and commits with protocol versions 1 to 3",
  needs("node"),
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start({ ...site.tls, ...site.closed });
    const { auth } = site.connect(node, { token: site.root, tls: { ca: site.read("ca.crt") } });
    await auth.putRole("app", { read: ["deno/app/"], write: ["deno/app/"] });
    const { token } = await auth.createToken("app", { roles: ["app"] });
    installLargePackage(DENO_KV_PACKAGE, site.files.path);
    const run = async (program: string, args: string[]) => {
      const env = {
        DENO_KV_ACCESS_TOKEN: token,
        DENO_CERT: site.path("ca.crt"),
        NODE_EXTRA_CA_CERTS: site.path("ca.crt"),
      };
      await using running = new Program(program, args, { env, cwd: site.files.path });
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
      `${node.url}/deno/app`,
    ]);
    assertStringIncludes(
      printed,
      "[ 'big' ] 2n\n[ 'user' ] { name: 'Zoë' }\n[ 'visits' ] 3n\nZoë\n",
    );
    assertStringIncludes(printed, "Queues are not supported");
  },
);

const EXCHANGE_IN_NODE = `
import { openKv } from "@deno/kv";
const kv = await openKv(process.argv[1], { accessToken: "any" });
console.log((await kv.get(["deno"])).value);
await kv.set(["node"], [Buffer.of(1), Int16Array.of(-2), new Error("No", { cause: 3 })]);
console.log((await kv.get(["node"])).value[0]);
process.exit();`;

Deno.test(
  "[system] the Deno and Node.js KV clients read each other's dates, typed arrays and errors",
  needs("node"),
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ data: ":memory:" });
    using kv = await openRemote(url);
    await kv.set(["deno"], [new Date(0), undefined, Uint8Array.of(1)]);
    installLargePackage(DENO_KV_PACKAGE, site.files.path);
    const args = ["--input-type=module", "--eval", EXCHANGE_IN_NODE, url];
    await using node = new Program("node", args, { cwd: site.files.path });
    await node.ended;
    assertEquals(
      node.stdout,
      "[ 1970-01-01T00:00:00.000Z, undefined, Uint8Array(1) [ 1 ] ]\n<Buffer 01>\n",
      node.stderr,
    );
    const watch = kv.watch<[unknown[]]>([["node"]]).getReader();
    for (const { value } of [await kv.get<unknown[]>(["node"]), (await watch.read()).value![0]]) {
      const [bytes, numbers, error] = value!;
      assertEquals([bytes, numbers, (error as Error).cause], [
        Uint8Array.of(1),
        Int16Array.of(-2),
        3,
      ]);
    }
    await watch.cancel();
  },
);
