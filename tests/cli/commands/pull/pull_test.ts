// A single pull: the contents of its files, and its command.

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { rawJson } from "@raftkv/client";
import { withNode } from "../../in_process_node.ts";
import { folderOf } from "../sync/sources.ts";
import { filesIn, putAll, Reloads } from "./folders.ts";
import { IS_WINDOWS } from "../../../support/windows.ts";

Deno.test("a folder round-trips through sync and pull without differences", () =>
  withNode(async ({ command }) => {
    const exact = {
      "bom.txt": "\ufeffé\r\n",
      "empty": "",
      "looks-like-json": '{ "a": 1 }',
      "a/logo.png": Uint8Array.of(0x89, 0, 0xff),
      "zero": "a\0b",
      "README": "upper",
      // Windows has no such names.
      ...IS_WINDOWS ? {} : { "readme": "lower", "nul": "", "a/b/back\\slash and\nline": "text" },
    };
    using source = folderOf({
      ...exact,
      "long.json": '{\n  "id": 12345678901234567890, "x": 1.50\n}',
      "text.JSON": '"hello"',
    });
    using target = folderOf({});
    const copy = `${target.path}/new/folder`;
    assertEquals((await command(`sync ${source.path} p/`)).code, 0);
    assertEquals((await command(`pull p/ ${copy}`)).code, 0);
    const { code, stdout } = await command(`sync ${copy} p/ --check --delete`);
    assertEquals(code, 0, stdout);
    for (const name of Object.keys(exact)) {
      assertEquals(
        Deno.readFileSync(`${copy}/${name}`),
        Deno.readFileSync(`${source.path}/${name}`),
      );
    }
    assertEquals(filesIn(copy)["long.json"], '{"id":12345678901234567890,"x":1.50}\n');
    assertEquals(Object.keys(filesIn(copy)).sort(), Object.keys(filesIn(source.path)).sort());
  }));

Deno.test("pull writes values that sync did not create to files that a second pull leaves unchanged", () =>
  withNode(async ({ command, kv }) => {
    using folder = folderOf({ "bytes.json": "{" });
    await kv.put("p/size", rawJson("12345678901234567890"));
    await kv.put("p/text.json", '{"a": 1}');
    await kv.put("p/bytes.json", new TextEncoder().encode("{ }"));
    const { stderr } = await command(`pull p/ ${folder.path}`);
    assertMatch(stderr, /--value-json: p\/text\.json\n/);
    assertEquals(filesIn(folder.path), {
      "size": "12345678901234567890",
      "text.json": '"{\\"a\\": 1}"\n',
      "bytes.json": "{ }",
    });
    assertStringIncludes((await command(`pull p/ ${folder.path}`)).stdout, ": 0 written");
  }));

Deno.test("pull neither rewrites nor reloads for an unchanged file, and a changed file keeps its mode", () =>
  withNode(async ({ command, kv }) => {
    using folder = folderOf({ "app.json": '{\n  "a": 1\n}\n', "secret": "old" });
    const statOf = (name: string) => Deno.statSync(`${folder.path}/${name}`);
    // Windows replaces no read-only file.
    Deno.chmodSync(`${folder.path}/secret`, IS_WINDOWS ? 0o640 : 0o440);
    const [json, secret] = [statOf("app.json"), statOf("secret")];
    const reloads = new Reloads(folder.path);
    await kv.put("p/app.json", { a: 1 });
    await kv.put("p/secret", "old");
    assertEquals((await command(`pull p/ ${folder.path} -- reload`, reloads)).code, 0);
    assertEquals(reloads.seen, []);

    const { revision } = await kv.put("p/secret", "new");
    const { stdout } = await command(`pull p/ ${folder.path} --json -- reload`, reloads);
    assertEquals(JSON.parse(stdout), { revision, written: ["secret"], deleted: [], skipped: [] });
    assertEquals(reloads.seen, [{ "app.json": '{\n  "a": 1\n}\n', "secret": "new" }]);
    assertEquals([statOf("app.json").ino, statOf("secret").mode], [json.ino, secret.mode]);
    assert(statOf("secret").ino !== secret.ino, "it was renamed into place");
  }));

Deno.test("the next pull reruns a failed reload command even if no file has changed", () =>
  withNode(async ({ command, kv }) => {
    using folder = folderOf({});
    const reloads = new Reloads(folder.path);
    const pull = () => command(`pull p/ ${folder.path} -- reload --json`, reloads);
    await putAll(kv, { a: "1" });
    reloads.code = 7;
    const { code, stderr } = await pull();
    assertEquals([code, stderr], [1, "error: Cannot reload: reload has exited with 7\n"]);
    reloads.code = 0;
    assertEquals([(await pull()).code, (await pull()).code], [0, 0]);
    assertEquals([reloads.seen.length, filesIn(folder.path)], [2, { a: "1" }]);
  }));

Deno.test("pull exits 2 on invalid arguments and changes no file", () =>
  withNode(async ({ command, kv }) => {
    using folder = folderOf({ old: "1" });
    await putAll(kv, { a: "1" });
    for (
      const line of [
        `p/ -- ${folder.path} -s reload`,
        `p/ ${folder.path} reload`,
        `p ${folder.path} --delete`,
        ` ${folder.path}`,
        `p/ ${folder.path} --max-delete 1`,
        `p/ ${folder.path} --settle 1s`,
        `p/ ${folder.path} --watch --dry-run`,
      ]
    ) assertEquals((await command(`pull ${line}`)).code, 2, line);
    assertEquals(filesIn(folder.path), { old: "1" });
  }));

Deno.test("pull --dry-run prints the plan without changing files or running the reload command", () =>
  withNode(async ({ command, kv }) => {
    using folder = folderOf({ old: "1" });
    await putAll(kv, { a: "1" });
    const line = `pull p/ ${folder.path} --delete`;
    const plan = `+ a\n- old\n${folder.path}: 1 to write, 1 to delete, 0 to skip at revision 2\n`;
    const dry = await command(`${line} --dry-run -- reload`);
    assertEquals([dry.code, dry.stdout], [0, plan]);
    const refused = await command(`${line} --dry-run --max-delete 0`);
    assertEquals([refused.code, refused.stdout], [1, plan]);
    assertMatch((await command(`${line} --max-delete 0`)).stderr, /allows 0: old\n/);
    const { stdout } = await command(`pull p/ ${folder.path}/new --delete --dry-run --json`);
    const { written, dryRun } = JSON.parse(stdout);
    assertEquals([written, dryRun], [["a"], true]);
    assertEquals(Array.from(Deno.readDirSync(folder.path), ({ name }) => name), ["old"]);
  }));

Deno.test("pull --raw writes a string value to a .json file unquoted, and other values as JSON", () =>
  withNode(async ({ command, kv }) => {
    using folder = folderOf({});
    await kv.put("p/text.json", '{"a": 1}');
    await kv.put("p/object.json", { a: 1 });
    const line = `pull p/ ${folder.path}`;
    assertStringIncludes((await command(line)).stderr, "--raw");
    assertEquals((await command(`${line} --raw`)).stderr, "");
    assertEquals(filesIn(folder.path), { "text.json": '{"a": 1}', "object.json": '{"a":1}\n' });
    assertStringIncludes((await command(`${line} --raw`)).stdout, ": 0 written");
  }));

Deno.test("pull ignores Consul folder keys, and --delete fails if the prefix has no other keys", () =>
  withNode(async ({ command, kv }) => {
    using folder = folderOf({ old: "1" });
    const stdin = JSON.stringify(["p/", "p/sub/"].map((key) => ({ key, flags: 0, value: null })));
    assertEquals((await command("import -", { stdin })).code, 0);
    const pull = () => command(`pull p/ ${folder.path} --delete`);
    assertEquals([(await pull()).code, filesIn(folder.path)], [1, { old: "1" }]);
    await putAll(kv, { "sub/a": "" });
    const { code, stderr } = await pull();
    assertEquals([code, stderr, filesIn(folder.path)], [0, "", { "sub/a": "" }]);
  }));
