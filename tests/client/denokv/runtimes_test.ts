// The bundled client, in runtimes without Deno.Kv.

import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { Program } from "../../support/harness/program.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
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
  const watches = Array.from({ length: 200 }, (_, at) => to.watch([["watched", at]]).getReader());
  await Promise.all(watches.map((reader) => reader.read()));
  // An unread watch must not block those that share its connection.
  for (let at = 0; at < 8; at++) await to.set(["watched", 198], new Uint8Array(2 ** 20));
  await to.set(["watched", 199], "watched");
  console.log((await watches[199].read()).value[0].value);
  await Promise.all(Array.from({ length: 500 }, (_, at) => to.get([at])));
  const metrics = await (await fetch(url + "/metrics")).text();
  console.log(Number(/^raftkv_network_connections (.*)/m.exec(metrics)[1]) < 150);
  await to.deletePrefix(["watched"]);
  await to.enqueue(new Date(0));
  await from.close();
  await to.listenQueue((date) => { console.log(date.getTime()); to.close(); });`;

Deno.test(
  "[system] Node, and Deno without its flag, exchange values with the built-in client, over few connections",
  needs("node"),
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
    await using store = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
    const { url } = store.node;
    using original = await openRemote(url);
    await fillWithSamples(original);
    const copyWith = async (name: string, [executable = name, ...flags]: string[]) => {
      const options = { cwd: directory.path, env: { NO_COLOR: "1" } };
      await using program = new Program(executable, [...flags, "copy.mjs", url, name], options);
      assertEquals((await program.ended).code, 0, program.stderr);
      assertEquals(
        program.stdout,
        `true ${2n ** 64n - 1n}\nTypeError\nRangeError\nRangeError\nwatched\ntrue\n0\n`,
      );
      using copy = await openRemote(`${url}/deno/${name}`);
      for await (const { key } of copy.list({ prefix: ["raftkv:queue"] })) await copy.delete(key);
      assertEquals(await contentOf(copy), await contentOf(original));
    };
    await t.step("Deno", () => copyWith("deno", [Deno.execPath(), "run", "--allow-net=127.0.0.1"]));
    await t.step("Node", () => copyWith("node", []));
  },
);
