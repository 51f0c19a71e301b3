// The prefix of an import, the predictions of its dry run, and its advice after a failure.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { Ports } from "../../../support/harness/ports.ts";
import { raftkv } from "../../fake_surroundings.ts";
import { withNode, withToken } from "../../in_process_node.ts";
import { heavy } from "../../../support/heavy.ts";

const ENV = { files: { ".env": "DB_HOST=pg\nDEBUG=1\n" } };

Deno.test("import --prefix prepends a prefix to the keys of a file, and is rejected for URL and SQLite sources", () =>
  withNode(async ({ kv, command }) => {
    await command("import .env --prefix shop/", ENV);
    await command("import - --prefix mail.", { stdin: '{"key":"a","value":1}\n' });
    const keys = await Array.fromAsync(kv.list(), ({ key }) => key);
    assertEquals(keys, ["mail.a", "shop/DB_HOST", "shop/DEBUG"]);
    const refused = ["http://127.0.0.1:1 --prefix a/", "- --prefix a/", ".env --prefix="];
    for (const line of refused) {
      const { code, stderr } = await command(`import ${line}`, { stdin: "SQLite format 3\0" });
      assertEquals([code, stderr.includes("--prefix")], [2, true], stderr);
    }
  }));

Deno.test("import --dry-run prints values only with --show-values", () =>
  withNode(async ({ kv, command }) => {
    const files = { ".env": "PASSWORD=tangerine\n" };
    for (const isTerminal of [false, true]) {
      const showsValue = async (flag: string) => {
        const ran = await command(`import .env --dry-run ${flag}`, { files, isTerminal });
        assertEquals(ran.code, 0);
        return (ran.stdout + ran.stderr).includes("tangerine");
      };
      for (const flag of ["--yes", "--json"]) assertEquals(await showsValue(flag), false, flag);
      assertEquals(await showsValue("--show-values"), true);
    }
    const { code } = await command("import .env --show-values", { files });
    assertEquals([code, await kv.count()], [2, 0]);
  }));

Deno.test("import --dry-run lists on stderr the keys that the real import would overwrite", () =>
  withNode(async ({ kv, command }) => {
    const { revision } = await kv.put("shop/DB_HOST", "production");
    const { code, stdout, stderr } = await command("import .env --prefix shop/ --dry-run", ENV);
    assertEquals([code, stderr], [0, "note: would replace 1 value: shop/DB_HOST\n"]);
    assertEquals(stdout, "shop/DB_HOST\nshop/DEBUG\nwould store 2 pairs, read as env\n");
    const json = await command("import .env --prefix shop/ --dry-run --json", ENV);
    assertEquals(JSON.parse(json.stdout), { count: 2, leased: 0, format: "env" });
    assertEquals(JSON.parse(json.stderr), { warnings: ["would replace 1 value: shop/DB_HOST"] });
    assertEquals((await kv.listPage()).revision, revision);
    assertStringIncludes(
      (await command("import .env --prefix shop/", ENV)).stderr,
      "replaced 1 value",
    );
  }));

Deno.test(
  "import --dry-run predicts the line where the real import fails, and the suggested --skip gets past it",
  heavy,
  () =>
    withNode(async ({ kv, command }) => {
      const nested = (depth: number) => "[".repeat(depth) + "]".repeat(depth);
      const text = (length: number, part = "x") => `"${part.repeat(length)}"`;
      const cases: (readonly [key: string, json: string, isStored: boolean])[] = [
        ["b", text(2 ** 20), true],
        ["b", text(2 ** 20 + 1), false],
        ["b", text(2 ** 19 + 1, "é"), false],
        ["b", text(300_000, "\\u0001"), false],
        ["b", nested(100), true],
        ["b", nested(101), false],
        ["b".repeat(2_048), "1", true],
        ["b".repeat(2_049), "1", false],
        ["", "1", false],
      ];
      for (const [key, json, isStored] of cases) {
        const stdin = `{"a": 1,\n"${key}": ${json},\n"c": 3}`;
        const dry = await command("import - --dry-run", { stdin });
        const real = await command("import -", { stdin });
        const found = [dry.code, /would stop at .* of line 2/.test(dry.stderr), real.code];
        assertEquals(found, [0, !isStored, isStored ? 0 : 1], `${key.length} ${json.length}`);
        if (isStored) continue;
        await kv.delete("c");
        const [skip] = /--skip \d+(?=\n)/.exec(real.stderr)!;
        assertEquals((await command(`import - ${skip}`, { stdin })).code, 0, real.stderr);
        assertEquals((await kv.get("c"))?.value, 3);
        assertMatch(
          (await command(`import - ${skip} --dry-run`, { stdin })).stdout,
          /store 1 pair,/,
        );
      }
    }),
);

Deno.test("import --skip continues past an unparsable line", () =>
  withNode(async ({ kv, command }) => {
    const stdin = '{"key":"a","value":1}\n{"key":\n{"key":"c","value":3}\n';
    assertStringIncludes((await command("import -", { stdin })).stderr, "out with --skip 2\n");
    assertEquals((await command("import - --skip 2", { stdin })).code, 0);
    assertEquals(await kv.count(), 2);
  }));

Deno.test("import --dry-run reports writes that the token may not make, and checks that it could not perform", () =>
  withToken({ read: ["shop/", "mail/"], write: ["shop/"] }, async ({ command, env }) => {
    const notesOf = async (prefix: string) => {
      const { code, stderr } = await command(`import .env --prefix ${prefix} --dry-run`, ENV);
      assertEquals(code, 0);
      return stderr;
    };
    assertEquals(await notesOf("shop/"), "");
    assertMatch(await notesOf("mail/"), /^note: would stop at mail\/DB_HOST: The token may not/);
    assertMatch(await notesOf("other/"), /^note: could not check which values .*\n.*would stop/);
    using ports = new Ports();
    for (const RAFTKV_ENDPOINTS of [env.RAFTKV_ENDPOINTS!, `127.0.0.1:${ports.numbers[0]}`]) {
      const args = ["import", ".env", "--dry-run", "--timeout", "1h"];
      const { code, stdout, stderr } = await raftkv(args, { ...ENV, env: { RAFTKV_ENDPOINTS } });
      assertEquals([code, stdout.includes("would store 2 pairs")], [0, true]);
      assertMatch(stderr, /^note: could not check .*\n$/);
    }
  }));

Deno.test(
  "import --dry-run predicts whether the import would exceed the quota",
  heavy,
  () =>
    withNode(async ({ command }) => {
      const linesOf = (count: number) =>
        Array.from({ length: count }, (_, at) => `k${at}=${"x".repeat(500_000)}\n`).join("");
      for (const [count, isFull] of [[10, false], [45, true]] as const) {
        const stdin = linesOf(count);
        const { stderr } = await command("import - --dry-run", { stdin });
        assertEquals(stderr.includes("quota"), isFull, stderr);
        assertEquals((await command("import -", { stdin })).code, Number(isFull));
      }
    }, { "quota-bytes": `${16 * 2 ** 20}` }),
);
