// Habits from other stores and common slips: each gets the right form on standard error.

import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { rollbackLine } from "../../../cli/bulk/rollback_line.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { withNode } from "../in_process_node.ts";

Deno.test("a Consul or Redis command line is rejected with the equivalent raftkv syntax", () =>
  withNode(async ({ command }) => {
    const forms = {
      "kv get a": "raftkv get KEY",
      "get -recurse a/": "raftkv list PREFIX",
      "del -recurse a/": "raftkv del --prefix",
      "get -stale a": "did you mean --stale?",
      "get -http-addr consul a": "--endpoints",
      "SET a 1": "did you mean put?",
      "GET a": "did you mean get?",
      "put a 1 EX 10": "--ttl 30s",
      "put a 1 nx": "--if-revision 0",
      "TTL a": "raftkv lease show",
      "export a/ keys.json": "> FILE",
      "sync config --prefix a/": "raftkv sync SOURCE PREFIX",
    };
    for (const [line, form] of Object.entries(forms)) {
      const { code, stdout, stderr } = await command(line);
      assertEquals([code, stdout], [2, ""], line);
      assertStringIncludes(stderr, form);
    }
  }));

Deno.test("a valid command that looks like a mistake succeeds with a note, and the correct form prints no note", () =>
  withNode(async ({ command }) => {
    const given = { runProgram: () => Promise.resolve(0), files: { f: "a=1\nb=2\nc=3\n" } };
    const notes = {
      "export": /^$/,
      "export keys.json": /no key starts with keys\.json.*export > FILE/,
      "put a @f": /--file FILE/,
      "put a --file f": /^$/,
      "put b -": /standard input was empty/,
      "get -http-addr=consul a": /-http-addr is ignored/,
      "export a": /^$/,
      "import f": /^note: replaced 2 values\n$/,
      "lock l job --timeout 90s": /put -- before PROGRAM/,
      "lock l --timeout 90s job x": /^$/,
      "lock l -- job --timeout 90s -- x": /^$/,
      "lock l job -- --timeout 90s": /^$/,
    };
    for (const [line, note] of Object.entries(notes)) {
      const { code, stderr } = await command(line, given);
      assertEquals(code, 0, stderr);
      assertMatch(stderr, note);
    }
  }));

Deno.test("import recognizes and points out a backup file, an INI file and a truncated etcd listing", () =>
  withNode(async ({ command }) => {
    const said = async (stdin: string | Uint8Array<ArrayBuffer>) =>
      (await command("import - --dry-run", { stdin })).stderr;
    using folder = new TemporaryDirectory();
    await command(`snapshot save ${folder.path}/b`);
    assertMatch(await said(await Deno.readFile(`${folder.path}/b`)), /This is a backup/);
    assertMatch(await said("; shop\r\n\r\n[db]\r\nport=1\r\n"), /TOML or INI/);
    const page = (more: boolean) => JSON.stringify({ header: { cluster_id: 1 }, kvs: [], more });
    assertMatch(await said(page(true)), /^note: .*without --limit/);
    assertEquals(await said(page(true) + page(false)), "");
  }));

Deno.test("a printed undo command includes the endpoints from RAFTKV_ENDPOINTS", () =>
  withNode(async ({ command, kv, env }) => {
    const { revision } = await kv.put("a/1", 1);
    const line = `: raftkv rollback a/ --endpoints ${env.RAFTKV_ENDPOINTS} `;
    assertStringIncludes((await command("del --prefix a/")).stderr, `to undo this${line}`);
    const { stderr } = await command(`rollback a/ --to ${revision} --yes`);
    assertStringIncludes(stderr, `interruption${line}`);
    assertStringIncludes(stderr, `to undo this${line}`);
  }));

Deno.test("undo commands and --json output escape terminal control characters", () =>
  withNode(async ({ command, kv }) => {
    const prefix = "a\x9b1";
    assertStringIncludes(
      rollbackLine({ prefix, to: 1, until: 2 }, { all: () => [] }),
      String.raw` 'a'"$(printf '\302\233')"'1' `,
    );
    await kv.put(prefix, "\u202e");
    const searched = await command("search a --json");
    for (const { stdout } of [searched, await command("list --json", { isTerminal: true })]) {
      assertNotMatch(stdout, /[\x9b\u202e]/);
      assertEquals(JSON.parse(stdout).key, prefix);
    }
  }));
