// The bundled client, in runtimes without Deno.Kv.

import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { Program } from "../../../tools/harness/program.ts";
import { TemporaryDirectory } from "../../../tools/harness/temporary_directory.ts";
import { openRemote } from "../../../tools/harness/open_deno_kv.ts";
import { contentOf, fillWithSamples } from "./samples.ts";
import { needs } from "../../support/needs.ts";

const COPY = `import { KvU64, openKv } from "./denokv.mjs";
  const [url, database] = process.argv.slice(2);
  const options = { endpoints: [url], timeoutMs: 60_000 };
  const [from, to] = [await openKv(options), await openKv({ ...options, database })];
  for await (const { key, value } of from.list({ prefix: [] })) await to.set(key, value);
  for await (const [{ value }] of to.watch([["sample", -0]])) {
    console.log(value instanceof KvU64, String(value));
    break;
  }
  for (const wrong of [1, -1n, 2n ** 64n]) {
    try { new KvU64(wrong); } catch (error) { console.log(error.name); }
  }
  await Promise.all([from.close(), to.close()]);`;

needs("node").test(
  "Node, and Deno without its flag, exchange values with the built-in client",
  async (t) => {
    using directory = new TemporaryDirectory();
    const bundle = [
      "bundle",
      "--output",
      `${directory.path}/denokv.mjs`,
      import.meta.resolve("../../../client/denokv/mod.ts"),
    ];
    await using build = new Program(Deno.execPath(), bundle);
    assertEquals((await build.ended).code, 0, build.stderr);
    directory.write("copy.mjs", COPY);
    await using store = await RaftKV.open({ listen: "127.0.0.1:0" });
    const { url } = store.node;
    using original = await openRemote(url);
    await fillWithSamples(original);
    const copyWith = async (name: string, [executable = name, ...flags]: string[]) => {
      const options = { cwd: directory.path, env: { NO_COLOR: "1" } };
      await using program = new Program(executable, [...flags, "copy.mjs", url, name], options);
      assertEquals((await program.ended).code, 0, program.stderr);
      assertEquals(program.stdout, `true ${2n ** 64n - 1n}\nTypeError\nRangeError\nRangeError\n`);
      using copy = await openRemote(`${url}/deno/${name}`);
      assertEquals(await contentOf(copy), await contentOf(original));
    };
    await t.step("Deno", () => copyWith("deno", [Deno.execPath(), "run", "--allow-net=127.0.0.1"]));
    await t.step("Node", () => copyWith("node", []));
  },
);
