// What a sync leaves out of its source, and its warnings about it.

import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { withNode } from "../../in_process_node.ts";
import { contentsOf, folderOf } from "./sources.ts";
import { IS_WINDOWS } from "../../../support/windows.ts";

Deno.test("sync reports skipped hidden files and does not delete their keys", () =>
  withNode(async ({ kv, command }) => {
    const kept = ["web/.htpasswd", "web/.well-known/a", "web/db/.env"];
    for (const key of [...kept, "web/.gone", "web/.htpasswd2"]) await kv.put(key, "old");
    using folder = folderOf({ ".htpasswd": "", ".well-known/a": "", "db/.env": "", "db/z": "" });
    const review = await command(`sync ${folder.path} web/ --dry-run`);
    assertStringIncludes(review.stderr, ": .htpasswd, .well-known/, db/.env\n");
    assertStringIncludes(review.stderr, "would delete: web/.gone, web/.htpasswd2\n");
    assertStringIncludes(review.stderr, `would skip: ${kept.join(", ")}\n`);
    const { stdout } = await command(`sync ${folder.path} web/ --delete --yes`);
    assertStringIncludes(stdout, "skip web/.htpasswd: its file is hidden or excluded");
    assertEquals(Object.keys(await contentsOf(kv)), [...kept, "web/db/z"]);
    assertEquals((await command(`sync ${folder.path} web/ --delete --check`)).code, 0);
  }));

Deno.test("--exclude keeps names from being read, written and deleted", () =>
  withNode(async ({ kv, command }) => {
    const kept = ["s/#a", "s/db/x.local", "s/state//x", "s/top"];
    for (const key of [...kept, "s//gone", "s/../gone", "s/X.LOCAL"]) await kv.put(key, "old");
    using folder = folderOf({ "top": "new", "db/top": "new", "state/a.json": "{", "b.local": "" });
    if (IS_WINDOWS) Deno.mkdirSync(`${folder.path}/common`);
    else Deno.symlinkSync("..", `${folder.path}/common`);
    const flags = ["*.local", "state/", "/top", "./common", "#a"].map((each) =>
      `--exclude ${each}`
    );
    const { stderr } = await command(`sync ${folder.path} s/ --delete --yes ${flags.join(" ")}`);
    assertStringIncludes(stderr, ": b.local, common/, state/, top\n");
    assertEquals(await contentsOf(kv), {
      ...Object.fromEntries(kept.map((key) => [key, '"old"'])),
      "s/db/top": '"new"',
    });

    const files = { ".env": "A=1\nDB_PASSWORD=2\n" };
    await kv.put("e/MAIL_PASSWORD", "old");
    await command("sync .env e/ --delete --yes --exclude *_PASSWORD", { files });
    const { items } = await kv.listPage({ prefix: "e/" });
    assertEquals(items.map(({ key }) => key), ["e/A", "e/MAIL_PASSWORD"]);
  }));

Deno.test("sync warns of likely mistakes in its source or prefix, and not for an ordinary source", () =>
  withNode(async ({ kv, command }) => {
    await kv.put("shop/shared/db.conf", "pg");
    using folder = folderOf({
      "shared/.git": "gitdir: ../.git/modules/shared",
      "a.yml": "a: 1\n---\nb: 01\n",
      "z.yaml": "server:\n  port: 80\n host: [SECRET\n",
    });
    const files = {
      "export.jsonl": '{"key":"shop/a","value":1}\n',
      "nginx.conf": "server 10.0.0.1:80;\n",
      "pair.json": '{"host":"pg","key":"a","value":3}\n',
      "app.json": '{"host":"pg"}\n',
      ".env.production": "A=1\n",
    };
    const warningsOf = async (line: string): Promise<string> => {
      const { code, stdout, stderr } = await command(`sync ${line} --dry-run --json`, { files });
      assertEquals(code, 0, stderr);
      return JSON.parse(stdout).warnings.join("\n");
    };
    const ofFolder = await warningsOf(`${folder.path} shop/ --delete`);
    assertMatch(ofFolder, /empty folder.*: shop\/shared\/$/m);
    assertMatch(ofFolder, /^z\.yaml, line \d: Invalid YAML/m);
    assertNotMatch(ofFolder, /a\.yml|SECRET/);
    assertNotMatch(await warningsOf(`${folder.path} shop/`), /empty folder/);
    assertMatch(await warningsOf("export.jsonl shop/"), /prefix twice.*: shop\/shop\/a/);
    assertMatch(await warningsOf("nginx.conf a/"), /guessed to be csv/);
    assertMatch(await warningsOf("pair.json a/"), /host.*--format json/);
    assertMatch(await warningsOf("app.json deno/shop/config/"), /Deno KV cannot see 1 key/);
    for (const line of ["app.json a/", ".env.production a/", "pair.json a/ --format json"]) {
      assertEquals(await warningsOf(line), "");
    }
  }));

Deno.test("--show-values shows only the changed lines of a text", () =>
  withNode(async ({ kv, command }) => {
    const lines = Array.from({ length: 1_200 }, (_, at) => `line ${at + 1}`);
    await kv.put("s/a", lines.join("\n"));
    await kv.put("s/b", "old\n");
    const edited = lines.with(599, "\x1b[2J").toSpliced(4, 1).join("\n");
    using folder = folderOf({ a: `${edited}\n`, b: "new\n" });
    const { stdout } = await command(`sync ${folder.path} s/ --dry-run --show-values`);
    assertEquals(stdout.split("\n").slice(0, -2), [
      "- s/a",
      "+ s/a",
      "       5 - line 5",
      "     600 - line 600",
      '     599 + "\\u001b[2J"',
      "    1200 + ",
      '- s/b = "old\\n"',
      '+ s/b = "new\\n"',
    ]);
  }));
