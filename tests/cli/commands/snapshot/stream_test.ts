// Backups through pipes and links, and what a restore warns of.

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { runOrThrow } from "../../../../tools/run.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { needs } from "../../../support/needs.ts";
import { raftkv } from "../../fake_surroundings.ts";
import { withNode } from "../../in_process_node.ts";

Deno.test("a backup can be saved to stdout and restored from stdin, and restore warns of what is lost", () =>
  withNode(async ({ kv, command }) => {
    using folder = new TemporaryDirectory();
    await kv.auth.createToken("shop", { roles: [] });
    const { revision } = await kv.put("large", "x".repeat(300_000));
    const saved = await command("snapshot save -");
    assertMatch(saved.stderr, /^saved revision \d+ .* to standard output\n/);
    const stdin = saved.stdoutBytes.slice();
    assertMatch((await command("snapshot inspect -", { stdin })).stdout, /^standard input: sound/);
    assertEquals((await command("snapshot inspect -", { stdin: stdin.slice(0, -1) })).code, 5);

    const env = {
      RAFTKV_DATA: `${folder.path}/n1`,
      RAFTKV_ID: "n1",
      RAFTKV_CLUSTER: "n1=http://127.0.0.1:1",
    };
    const { code, stdout, stderr } = await raftkv(["snapshot", "restore", "-"], { stdin, env });
    assertEquals(code, 0, stderr);
    assertStringIncludes(stdout, "restored 1 key");
    assertStringIncludes(stderr, `the last revision kept is ${revision}, as of 2`);
    assertStringIncludes(stderr, "later writes may be gone");
    assertStringIncludes(stderr, "tokens revoked since are valid again");
  }));

Deno.test("snapshot save - fails if stdout is closed early, and refuses to write to a terminal", () =>
  withNode(async ({ command }) => {
    const cut = await command("snapshot save -", { stdoutBytesMax: 10 });
    assertEquals(cut.code, 1);
    assertStringIncludes(cut.stderr, "Cannot write the backup to standard output");
    const shown = await command("snapshot save -", { isTerminal: true });
    assertEquals([shown.code, shown.stdout], [2, ""]);
  }));

Deno.test(
  "[system] snapshot save writes through a FIFO or symlink without replacing it",
  needs("mkfifo"),
  () =>
    withNode(async ({ command }) => {
      using folder = new TemporaryDirectory();
      const [pipe, link] = [`${folder.path}/pipe`, `${folder.path}/link`];
      await runOrThrow("mkfifo", [pipe]);
      const both = await Promise.all(
        ["save", "inspect"].map((verb) => command(`snapshot ${verb} ${pipe}`)),
      );
      assertEquals([both.map(({ code }) => code), Deno.statSync(pipe).isFifo], [[0, 0], true]);

      const file = folder.write("file", "yesterday");
      Deno.symlinkSync(file, link);
      assertStringIncludes((await command(`snapshot save ${link}`)).stderr, "replaced the earlier");
      assert(Deno.lstatSync(link).isSymlink);
      assertEquals((await command(`snapshot inspect ${file}`)).code, 0);
    }),
);

Deno.test("snapshot list puts the highest revision last, regardless of timestamps", async () => {
  using folder = new TemporaryDirectory();
  assertEquals((await raftkv(["snapshot", "list", folder.path])).code, 4);
  const latest = folder.write("raftkv-20300101T000000Z-900-ab.backup", "");
  folder.write("raftkv-20300102T000000Z-1-ab.backup", "");
  folder.write("notes.txt", "");
  const { stdout } = await raftkv(["snapshot", "list"], {
    env: { RAFTKV_BACKUP_DIR: folder.path },
  });
  const lines = stdout.slice(stdout.indexOf("TAKEN")).trimEnd().split("\n");
  assertEquals([lines.length, lines[2]?.split(/ +/)], [3, ["2030-01-01T00:00:00Z", "900", latest]]);
  assertStringIncludes(
    (await raftkv(["snapshot", "inspect", folder.path])).stderr,
    "a store with --store",
  );
});
