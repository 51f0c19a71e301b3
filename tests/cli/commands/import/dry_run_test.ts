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
  "import --dry-run fails at the line where the real import does, and the suggested --skip gets past it",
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
        for (const { code, stderr } of [dry, real]) {
          const found = [code, /Cannot store .* of line 2: .* --skip 2\n/.test(stderr)];
          assertEquals(found, [Number(!isStored), !isStored], `${key.length} ${json.length}`);
        }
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
    for (const line of ["import - --dry-run", "import -"]) {
      assertStringIncludes((await command(line, { stdin })).stderr, "out with --skip 2\n");
    }
    assertEquals((await command("import - --skip 2", { stdin })).code, 0);
    assertEquals(await kv.count(), 2);
  }));

Deno.test("import --dry-run refuses writes that the token may not make, and reports checks that it could not perform", () =>
  withToken({ read: ["shop/", "mail/"], write: ["shop/", "logs/"] }, async ({ command, env }) => {
    const notesOf = async (prefix: string) => {
      const { code, stderr } = await command(`import .env --prefix ${prefix} --dry-run`, ENV);
      return `${code} ${stderr}`;
    };
    assertEquals(await notesOf("shop/"), "0 ");
    assertMatch(
      await notesOf("mail/"),
      /^1 note: would also stop at mail\/DEBUG .*\n.* mail\/DB_HOST of line 1: The token may not .* --skip 1\n/,
    );
    assertMatch(
      await notesOf("logs/"),
      /^0 note: could not check which values .* may not read them/,
    );
    const etcd = await command(`import ${env.RAFTKV_ENDPOINTS} --format etcd --dry-run`);
    assertMatch(`${etcd.code} ${etcd.stderr}`, /^1 .* must be allowed to compact/);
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

Deno.test(
  "a dry run and an import agree on the largest pairs of etcd's API, and on a value of 12 MB",
  heavy,
  () =>
    withNode(async ({ command }) => {
      const line = (key: string, length: number) =>
        `${JSON.stringify({ key, value: "x".repeat(length) })}\n`;
      const cases: (readonly [format: string, stdin: string, isStored: boolean])[] = [
        ["raftkv", line("b", 1_572_857), true],
        ["raftkv", line("b", 1_572_858), false],
        ["raftkv", line("b", 9_000_000), false],
        ["raftkv", line("b".repeat(16_384), 1), true],
        ["raftkv", line("b".repeat(16_385), 1), false],
        ["redis", `"b","${"\\x00".repeat(3_000_000)}"\n`, false],
        ["redis", '"b\\xff","1"\n', false],
        ["env", `b="${"x".repeat(12_000_000)}"`, false],
      ];
      for (const [format, stdin, isStored] of cases) {
        for (const flag of ["--dry-run", "--yes"]) {
          const { code, stderr } = await command(`import - --format ${format} ${flag}`, { stdin });
          const found = [code, /Cannot store "?b.* --skip 1\n/.test(stderr)];
          assertEquals(found, [Number(!isStored), !isStored], `${stdin.length} ${flag} ${stderr}`);
        }
      }
    }),
);
