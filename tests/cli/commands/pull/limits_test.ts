// The files that a pull must not write or delete.

import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { join } from "node:path";
import { RawValue } from "@raftkv/client";
import { whyFileNameIsUnsafe } from "../../../../cli/commands/pull/file_name.ts";
import { planPull } from "../../../../cli/commands/pull/plan.ts";
import { IN_MEMORY, InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { raftkv } from "../../fake_surroundings.ts";
import { withNode, withToken } from "../../in_process_node.ts";
import { folderOf } from "../sync/sources.ts";
import { filesIn, putAll } from "./folders.ts";
import { IS_WINDOWS, unlessWindows } from "../../../support/windows.ts";

Deno.test("pull skips keys that would write outside the folder or to a hidden or invalid path", () =>
  withNode(async ({ command, kv }) => {
    using site = folderOf({ "outside/file": "safe", "in/.git/config": "safe", "in/dir/x": "safe" });
    const before = filesIn(site.path);
    const bad = [
      ...["../outside/file", "a/../../outside/file", `${site.path}/outside/file`],
      ...["", "a//b", "end/", "./dot", ".git/config", "a/.hidden", "\u200c.git/config"],
      ...IS_WINDOWS ? ["a\\..\\..\\outside\\file", "good:stream", "GIT~1/config"] : [],
      ...["nul\0", "é".repeat(128), "dir", "dir/x/below", "both"],
    ];
    await putAll(
      kv,
      Object.fromEntries([...bad, "good", "both/good"].map((name) => [name, "new"])),
    );
    const { code, stdout } = await command(`pull p/ ${site.path}/in --json`);
    const { skipped } = JSON.parse(stdout) as { skipped: { name: string }[] };
    assertEquals([code, skipped.map(({ name }) => name).sort()], [1, bad.sort()]);
    assertEquals(filesIn(site.path), { ...before, "in/good": "new", "in/both/good": "new" });
  }));

Deno.test(
  "pull never writes through a symlink, and --delete neither removes nor follows symlinks",
  unlessWindows("links"),
  () =>
    withNode(async ({ command, kv }) => {
      using site = folderOf({ "outside/file": "safe", "in/old": "1" });
      Deno.symlinkSync("../outside", `${site.path}/in/linked`);
      Deno.symlinkSync("../outside/file", `${site.path}/in/link`);
      Deno.symlinkSync("../outside/new", `${site.path}/in/dangling`);
      const { "in/old": _, ...others } = filesIn(site.path);
      const expected = { ...others, "in/good": "new" };
      await putAll(kv, { good: "new" });
      assertEquals((await command(`pull p/ ${site.path}/in --delete --max-delete 1`)).code, 0);
      assertEquals(filesIn(site.path), expected);

      const bad = ["dangling", "link", "linked/file", "linked/new/file"];
      await putAll(kv, Object.fromEntries(bad.map((name) => [name, "new"])));
      const { code, stdout } = await command(`pull p/ ${site.path}/in --json`);
      const { skipped } = JSON.parse(stdout) as { skipped: { name: string }[] };
      assertEquals([code, skipped.map(({ name }) => name).sort()], [1, bad]);
      assertEquals(filesIn(site.path), expected);
      const { stderr } = await command(`pull p/ ${site.path}/in`);
      assertMatch(stderr, /skipped, because its file is a link: p\/dangling, p\/link\n/);
    }),
);

Deno.test("pull removes files only with --delete, and spares hidden and excluded files", () =>
  withNode(async ({ command, kv }) => {
    const spared = { "in/.env": "1", "in/.git/x": "1", "in/own/x": "1", "outside/file": "1" };
    using site = folderOf({ ...spared, "in/old": "1", "in/sub/old": "1" });
    const before = filesIn(site.path);
    const pull = async (flags: string) =>
      (await command(`pull p/ ${site.path}/in --exclude own/ ${flags}`.trim())).code;

    assertEquals([await pull("--delete"), filesIn(site.path)], [1, before], "no keys");
    await putAll(kv, { "own/x": "2" });
    assertEquals([await pull("--delete"), filesIn(site.path)], [1, before], "only excluded keys");
    await putAll(kv, { new: "2" });
    assertEquals([await pull("--delete --max-delete 1"), filesIn(site.path)], [1, before]);
    assertEquals([await pull(""), filesIn(site.path)], [0, { ...before, "in/new": "2" }]);
    assertEquals(await pull("--delete --max-delete 2"), 0);
    assertEquals(filesIn(site.path), { ...spared, "in/new": "2" });
  }));

Deno.test("pull --delete replaces a file with a folder and vice versa, unless the folder holds a hidden file", () =>
  withNode(async ({ command, kv }) => {
    using folder = folderOf({ "a": "1", "b/c/d": "1", "kept/.hidden": "1" });
    await putAll(kv, { "a/x": "2", "b": "2", "kept": "2" });
    assertEquals((await command(`pull p/ ${folder.path} --delete`)).code, 1);
    assertEquals(filesIn(folder.path), { "a/x": "2", "b": "2", "kept/.hidden": "1" });
  }));

Deno.test("on a case-insensitive file system, planPull skips colliding keys and keeps a file that differs only in case", () => {
  using folder = folderOf({ readme: "1", old: "1" });
  const keys = ["A/x", "README", "a/y", "caf\u00e9", "cafe\u0301"]
    .map((name) => ({ name, raw: new RawValue('"1"') }));
  const target = {
    folder: folder.path,
    isExcluded: () => false,
    isProtected: () => false,
    mayDelete: true,
  };
  const { skipped, deletions } = planPull(keys, { ...target, ignoresCase: () => true });
  assertEquals([skipped.map(({ name }) => name), deletions], [["a/y", "cafe\u0301"], ["old"]]);
});

Deno.test("pull rejects file names that are special on Windows only on Windows", () => {
  for (const name of ["a\\..\\..\\b", "c:x", "a/NUL.txt", "end.", "end ", "GIT~1/config"]) {
    assertNotEquals(whyFileNameIsUnsafe(name, "windows"), null, name);
    assertEquals(whyFileNameIsUnsafe(name, "linux"), null, name);
  }
});

Deno.test("pull rejects a key that is not valid UTF-8 as a file name", () => {
  assertEquals(whyFileNameIsUnsafe("a\udc80"), "its name is not UTF-8");
});

Deno.test("pull --delete spares the token and CA files in use, and files excluded by absolute path", (t) =>
  withToken({ read: ["p/"], write: [] }, async ({ env: { RAFTKV_TOKEN = "", ...env }, kv }) => {
    const spared = { "in/token": RAFTKV_TOKEN, "in/ca": "1", "in/a.local": "1", "in/own/x": "1" };
    using site = folderOf({ ...spared, "in/old": "1" });
    const folder = `${site.path}/in`;
    await putAll(kv, { new: "2" });
    const own = join(IS_WINDOWS ? folder.toUpperCase() : folder, "own/");
    const line = `pull p/ ${folder} --delete --exclude ${folder}/*.local --exclude ${own}`;
    const files = { RAFTKV_TOKEN_FILE: `${folder}/token`, DENO_CERT: `${folder}/ca` };
    await raftkv(line.split(" "), { env: { ...env, ...files } });
    assertEquals(filesIn(site.path), { ...spared, "in/new": "2" });
    await t.step({
      ...unlessWindows("links").step("with the token file given as a symlink"),
      fn: async () => {
        files.RAFTKV_TOKEN_FILE = `${site.path}/link`;
        Deno.symlinkSync("in/token", files.RAFTKV_TOKEN_FILE);
        assertEquals((await raftkv(line.split(" "), { env: { ...env, ...files } })).code, 0);
        assertEquals(filesIn(site.path), { ...spared, "link": "->", "in/new": "2" });
      },
    });
  }));

Deno.test("pull --delete spares the TLS certificate and key files in use", async () => {
  await using site = new InProcessCluster();
  const node = await site.start(site.tls);
  using folder = folderOf({ ...site.certificates("client"), old: "1" });
  const { path } = folder;
  const flags = `--cacert ${path}/ca --client-cert ${path}/cert --client-key ${path}/key`;
  const env = { RAFTKV_ENDPOINTS: `https://localhost:${new URL(node.url).port}` };
  for (const line of ["put p/new 2", `pull p/ ${path} --delete`]) {
    const { code, stderr } = await raftkv(`${line} ${flags}`.split(" "), { env });
    assertEquals(code, 0, stderr);
  }
  assertEquals(Object.keys(filesIn(path)).sort(), ["ca", "cert", "key", "new"]);
});

Deno.test("pull --delete rejects the file system root, however its path is written", async (t) => {
  // Without a node, not even a broken guard lets the pull reach a file.
  await using absent = new InProcessCluster(IN_MEMORY);
  const env = { RAFTKV_ENDPOINTS: absent.url("n1") };
  const refuses = async (folder: string) => {
    const line = `pull p/ ${folder} --delete --dry-run`;
    const { code, stderr } = await raftkv(line.split(" "), { env });
    assertEquals([code, stderr.includes("root of the file system")], [2, true], folder);
  };
  for (const folder of ["/", IS_WINDOWS ? "C:\\." : "//.", "/missing/.."]) await refuses(folder);
  await t.step({
    ...unlessWindows("links").step("with a symlink to the root"),
    fn: async () => {
      using site = folderOf({});
      Deno.symlinkSync("/", `${site.path}/link`);
      await refuses(`${site.path}/link`);
    },
  });
});
