// What a program for `Deno.Kv` relies on beside the methods.

/// <reference lib="deno.unstable" />

import { Buffer } from "node:buffer";
import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { ENCODING } from "@raftkv/core/kv-connect";
import { decodeValue } from "../../../client/denokv/value_codec.ts";
import { RaftKV } from "@raftkv/embed";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { Program } from "../../support/harness/program.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { slow } from "../../support/needs.ts";

const PATIENT = { directory: ":memory:", timeoutMs: 60_000 };

Deno.test("the objects are instances of Deno's classes, and an operation prints as Deno's does", async () => {
  using local = await Deno.openKv(":memory:");
  const kv = await RaftKV.openKv(PATIENT);
  assert(kv instanceof Deno.Kv && kv.atomic() instanceof Deno.AtomicOperation);
  assert(kv.list({ prefix: [] }) instanceof Deno.KvListIterator);
  const printed = (each: Deno.Kv) =>
    [
      each.atomic(),
      each.atomic().check({ key: [1], versionstamp: null }).set([1], { a: 1 }, { expireIn: 5 })
        .delete([2]).sum([3], 4n).enqueue("a").enqueue("b", { delay: 6 }),
    ].map((operation) => Deno.inspect(operation));
  assertEquals(printed(kv), printed(local));
  await kv.close();
  await assertRejects(() => kv.get([1]), Deno.errors.BadResource);
});

Deno.test("CryptoKey, File, Blob and DOMException values round-trip with their content", async () => {
  await using kv = await RaftKV.openKv(PATIENT);
  const key = await crypto.subtle.generateKey({ name: "AES-GCM", length: 128 }, true, ["encrypt"]);
  const file = new File(["content"], "a.txt", { type: "text/plain", lastModified: 5 });
  const value = { key, file, blobs: new Set([new Blob(["b"])]), error: new DOMException("c", "D") };
  await kv.set([1], value);
  const read = (await kv.get<typeof value>([1])).value!;
  const exported = (each: CryptoKey) => crypto.subtle.exportKey("jwk", each);
  assertEquals(await exported(read.key), await exported(key));
  const { name, type, lastModified } = read.file;
  assertEquals([name, type, lastModified, read.error.name], ["a.txt", "text/plain", 5, "D"]);
  assertEquals(await Promise.all([read.file, ...read.blobs].map((each) => each.text())), [
    "content",
    "b",
  ]);
  // A reference into this process would be shorter than the content.
  await assertRejects(
    () => kv.set([2], new Blob([new Uint8Array(2 ** 20)])),
    TypeError,
    "too large",
  );
});

Deno.test("decodeValue reads values serialized by Node 20", () => {
  const read = (hex: string) => decodeValue(Uint8Array.fromHex(hex), ENCODING.v8) as unknown[];
  assertEquals(read("ff0f41025c0a01015c0302feff240002"), [Buffer.of(1), Int16Array.of(-2)]);
  const [bytes, error] = read("ff0f41025c0a0101726d22024e6f634906732201732e240002");
  assert(error instanceof Error);
  assertEquals([bytes, error.message, error.cause], [Uint8Array.of(1), "No", 3]);
});

const APP = `
  const kv = await Deno.openKv();
  console.log(kv instanceof Deno.Kv, kv.atomic() instanceof Deno.AtomicOperation);
  await kv.atomic().set(["from"], "main").sum(["runs"], 1n).enqueue("job", { delay: 10 }).commit();
  console.log((await kv.get(["runs"])).value instanceof Deno.KvU64);
  for (const name of Deno.args) {
    const worker = new Worker(import.meta.resolve(name), { type: "module" });
    console.log((await new Promise((resolve) => worker.onmessage = resolve)).data);
    worker.terminate();
  }
  await kv.listenQueue((message) => { console.log(message); kv.close(); });`;
const WORKER = `
  const kv = await Deno.openKv?.();
  postMessage(\`\${(await kv?.get(["from"]))?.value} \${typeof kv?.queueStats}\`);`;

Deno.test(
  "[system] with the preload, a program and its workers open the database of the cluster",
  slow,
  async () => {
    using directory = new TemporaryDirectory();
    const preload = import.meta.resolve("@raftkv/denokv/preload");
    // The checkout's own configuration turns Deno KV on.
    directory.write("deno.json", JSON.stringify({ links: [CHECKOUT] }));
    directory.write("app.ts", APP);
    directory.write("plain.ts", WORKER);
    directory.write("importing.ts", `import "${preload}";${WORKER}`);
    await using store = await RaftKV.openKv({ ...PATIENT, listen: "127.0.0.1:0", database: "app" });
    const run = async (flags: readonly string[], endpoints: string) => {
      const args = ["run", "-Aq", "--preload", preload, ...flags, "app.ts"];
      const env = {
        RAFTKV_ENDPOINTS: endpoints,
        RAFTKV_DATABASE: "app",
        DENO_KV_ACCESS_TOKEN: "any",
      };
      const options = { cwd: directory.path, env };
      await using program = new Program(
        Deno.execPath(),
        [...args, "./plain.ts", "./importing.ts"],
        options,
      );
      await program.ended;
      return program.stdout + program.stderr;
    };
    for (const [flags, plain] of [[["--unstable-kv"], "main"], [[], "undefined"]] as const) {
      const expected = `true true\ntrue\n${plain} undefined\nmain function\njob\n`;
      assertEquals(await run(flags, store.node.url), expected);
    }
    assertEquals((await store.get(["runs"])).value, new Deno.KvU64(2n));
    assertStringIncludes(await run([], ""), "Set RAFTKV_ENDPOINTS");
  },
);

const ROTATING_APP = `
  const kv = await Deno.openKv();
  const write = () => kv.set([1], 1).then(() => "ok", (error) => error.code);
  const first = await write();
  Deno.copyFileSync("root.token", "app.token");
  console.log(first, await write());
  kv.close();`;

Deno.test(
  "[system] the preload rereads a changed token file, unless a token is set or the file's variable is denied",
  slow,
  async () => {
    await using site = new InProcessCluster();
    const { node, token } = await site.withTenant();
    site.files.write("app.ts", ROTATING_APP);
    const run = async (flags: readonly string[], variables = {}) => {
      const file = site.files.write("app.token", `${token}\n`);
      // Another test in this process may have set a token.
      const env = {
        RAFTKV_ENDPOINTS: node.url,
        RAFTKV_TOKEN_FILE: file,
        DENO_KV_ACCESS_TOKEN: "",
        ...variables,
      };
      const preload = import.meta.resolve("@raftkv/denokv/preload");
      const args = [
        "run",
        "-qRWNES",
        ...flags,
        "-c",
        `${CHECKOUT}/deno.json`,
        "--preload",
        preload,
      ];
      await using program = new Program(Deno.execPath(), [...args, "app.ts"], {
        cwd: site.files.path,
        env,
      });
      await program.ended;
      return program.stdout + program.stderr;
    };
    assertEquals(await run([]), "permission_denied ok\n");
    assertEquals(await run([], { DENO_KV_ACCESS_TOKEN: site.root }), "ok ok\n");
    assertEquals(await run(["--deny-env=RAFTKV_TOKEN_FILE"]), "unauthenticated unauthenticated\n");
  },
);
