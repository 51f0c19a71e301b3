import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { Given } from "../../fake_surroundings.ts";
import { withNode, withToken } from "../../in_process_node.ts";
import { answering, contentsOf, type Files, folderOf, manyFiles, revisionOf } from "./sources.ts";
import { heavy } from "../../../support/heavy.ts";
import { unlessWindows } from "../../../support/windows.ts";

Deno.test("sync stores each file of a folder as a key, and a second run writes nothing", () =>
  withNode(async ({ kv, command }) => {
    using folder = folderOf({
      "app.json": '\ufeff{ "id": 12345678901234567890,\r\n "a b": [1.0, "\\u00e9 "] }\r\n',
      "name.JSON": ' "\\u00e9\\/"\n',
      "db/a.yaml": "\ufeffa: 01\r\nb: 2\n",
      "db/empty": "",
      "logo.png": Uint8Array.of(0x89, 0xff),
      "zeros": new Uint8Array(3),
      "\u{ff5e}": "high",
      "\u{1f600}": "higher",
      ".git/config": "token",
      "db/.env": "secret",
    });
    const line = `sync ${folder.path} shop/`;
    const before = await revisionOf(kv);
    assertEquals((await command(`${line} --check`)).code, 1);
    assertEquals((await command(line)).code, 0);
    assertEquals(await contentsOf(kv), {
      "shop/app.json": '{"id":12345678901234567890,"a b":[1.0,"\\u00e9 "]}',
      "shop/db/a.yaml": JSON.stringify("\ufeffa: 01\r\nb: 2\n"),
      "shop/db/empty": '""',
      "shop/logo.png": '"if8="',
      "shop/name.JSON": '"é/"',
      "shop/zeros": '"AAAA"',
      "shop/\u{ff5e}": '"high"',
      "shop/\u{1f600}": '"higher"',
    });
    const again = await command(`${line} --delete`);
    assertEquals(again.stdout, "shop/: 0 to create, 0 to update, 0 to delete, 0 to skip\n");
    assertEquals([(await command(`${line} --check`)).code, await revisionOf(kv)], [0, before + 1]);
  }));

Deno.test("sync shows values in its plan only with --show-values, and its printed undo command reverts the run", () =>
  withNode(async ({ kv, command }) => {
    for (const key of ["shop/A", "shop/OLD", "shop/SAME", "shop0"]) await kv.put(key, "old");
    const before = await contentsOf(kv);
    const given = { files: { ".env": "A=1\nA=new\nB=new\nSAME=old\n" } };
    const plan = async (flags: string) => (await command(`sync .env shop/ ${flags}`, given)).stdout;
    const total = "shop/: 1 to create, 1 to update, 1 to delete, 0 to skip\n";
    assertEquals(
      await plan("--delete --dry-run"),
      `- shop/A\n+ shop/A\n+ shop/B\n- shop/OLD\n${total}`,
    );
    assertEquals(
      await plan("--delete --dry-run --show-values"),
      `- shop/A = old\n+ shop/A = new\n+ shop/B = new\n- shop/OLD = old\n${total}`,
    );
    const changeOf = async (flags: string) => JSON.parse(await plan(`--json ${flags}`)).changes[0];
    assertEquals(await changeOf("--dry-run"), { key: "shop/A", kind: "update" });
    assertEquals((await changeOf("--dry-run --show-values")).after, { value: "new" });
    assertEquals((await command("sync .env shop/ --delete", given)).code, 2);
    assertEquals(await contentsOf(kv), before);

    const { stderr } = await command("sync .env shop/ --delete --yes", given);
    assertEquals(Object.keys(await contentsOf(kv)), ["shop/A", "shop/B", "shop/SAME", "shop0"]);
    await command(`${/to undo this: raftkv (.*)\n$/.exec(stderr)![1]} --yes`);
    assertEquals(await contentsOf(kv), before);
    assertStringIncludes((await command("sync .env shop/", given)).stderr, "lacks 1 key");
    assertEquals((await command("sync .env shop/ --check", given)).code, 0);
    assertEquals((await command("sync .env shop/ --check --delete", given)).code, 1);
  }));

Deno.test("sync leaves locks and leased keys alone", () =>
  withNode(async ({ kv, command }) => {
    await using lock = await kv.lock("job");
    for (const name of ["in", "out"]) await kv.put(`raftkv/${name}`, "live", { ttl: 600 });
    const given = { stdin: '{"in": "new", "new": 1, "locks/job/0": 1}' };
    const { code, stdout } = await command("sync - raftkv/ --delete --yes", given);
    assertEquals([code, stdout.match(/^skip /gm)?.length], [0, 4], stdout);
    const keys = Object.keys(await contentsOf(kv));
    assertEquals(keys, ["raftkv/in", lock.key, "raftkv/new", "raftkv/out"]);
    assertEquals((await kv.get("raftkv/in"))?.value, "live");
    assertEquals((await command("sync - raftkv/ --check", { stdin: "in=new" })).code, 1);
  }));

Deno.test("sync fails and changes nothing for an invalid source or prefix", (t) =>
  withNode(async ({ kv, command }) => {
    await kv.put("shop/a", 1);
    const before = await revisionOf(kv);
    const refuses = async (line: string, says: string, given?: Given) => {
      const { code, stderr } = await command(`sync ${line} --delete --yes`, given);
      assertStringIncludes(stderr, says);
      assertEquals([code > 0, await revisionOf(kv)], [true, before]);
    };
    const sources: (readonly [Files, string])[] = [
      [{ ".hidden": "1" }, "has no keys"],
      [{ a: "1", "z.json": '{\n"a": 1,\n}' }, 'z.json": Line 3: Invalid JSON'],
      [{ a: "1", "z.json": "" }, "z.json"],
      [{ a: "1", "z.json": "[".repeat(101) + "]".repeat(101) }, "nests deeper"],
      [{ a: "1", z: new Uint8Array(2 ** 20 + 1) }, "larger than"],
    ];
    for (const [files, says] of sources) {
      using folder = folderOf(files);
      await refuses(`${folder.path} shop/`, says);
    }
    using folder = folderOf({ "in/a": "1", "in/.secret": "2", "inner": "3" });
    const links = {
      "../inner": "out of",
      ".secret": "hidden",
      ".": "contains it",
      "none": "nothing",
    };
    await t.step({
      ...unlessWindows("links").step(
        "with a symlink that escapes the folder, points to a hidden file, loops or dangles",
      ),
      fn: async () => {
        for (const [target, says] of Object.entries(links)) {
          Deno.symlinkSync(target, `${folder.path}/in/link`);
          await refuses(`${folder.path}/in shop/`, says);
          Deno.removeSync(`${folder.path}/in/link`);
        }
      },
    });
    for (const prefix of ["", "shop"]) await refuses(`${folder.path} ${prefix}`, "must end in");
    await refuses("missing shop/", "no such file");
    await refuses("- shop/", "has no keys", { stdin: "\n" });
    await refuses("- shop/", "Line 2", { stdin: '{"key":"b","value":1}\n{"key":\n' });
    await refuses("- shop/", "raftkv import", { stdin: "SQLite format 3\0" });
  }));

Deno.test(
  "sync follows symlinks within the folder, as in a Kubernetes volume",
  unlessWindows("links"),
  () =>
    withNode(async ({ kv, command }) => {
      using folder = folderOf({ "..2026/a": "1" });
      Deno.symlinkSync("..2026", `${folder.path}/..data`);
      Deno.symlinkSync("..data/a", `${folder.path}/a`);
      await command(`sync ${folder.path} shop/`);
      assertEquals(await contentsOf(kv), { "shop/a": '"1"' });
    }),
);

Deno.test(
  "sync is atomic if and only if its plan fits into one transaction",
  heavy,
  () =>
    withNode(async ({ kv, command }) => {
      const cases = [
        [manyFiles(128), true],
        [manyFiles(129), false],
        [manyFiles(128, "x".repeat(12_140)), true],
        [manyFiles(128, "x".repeat(12_300)), false],
        [{ a: "\u0001".repeat(2 ** 20) }, true],
      ] as const;
      for (const [at, [files, isAtomic]] of cases.entries()) {
        using folder = folderOf(files);
        const line = `sync ${folder.path} p${at}/`;
        const before = await revisionOf(kv);
        assertEquals((await command(`${line} --dry-run`)).stderr.includes("not atomic"), !isAtomic);
        const { code, stderr } = await command(isAtomic ? line : `${line} --allow-non-atomic`);
        assertEquals([code, await revisionOf(kv) === before + 1], [0, isAtomic], stderr);
        assertEquals((await command(`${line} --check`)).code, 0);
        await command(`${/to undo this: raftkv (.*)\n$/.exec(stderr)![1]} --yes`);
        assertEquals(await kv.count(), 0);
      }
    }),
);

Deno.test("sync never overwrites a key that changes while the confirmation prompt is open", () =>
  withNode(async ({ kv, command }) => {
    for (
      const [count, left, says] of [[3, 1, /Nothing was changed/], [
        200,
        200,
        /199 of 200/,
      ]] as const
    ) {
      using folder = folderOf(manyFiles(count));
      const line = `sync ${folder.path} shop/ --allow-non-atomic`;
      assertEquals((await command(line, answering("no", () => Promise.resolve()))).code, 1);
      assertEquals(await kv.count(), 0);
      const { code, stderr } = await command(
        line,
        answering("yes", () => kv.put("shop/k1", "theirs")),
      );
      assertMatch(stderr, says);
      assertEquals([code, await kv.count(), (await kv.get("shop/k1"))?.value], [1, left, "theirs"]);
      await kv.deleteRange({ prefix: "shop/" });
    }
  }));

Deno.test("sync's undo keeps keys that other clients wrote while the confirmation prompt was open", () =>
  withNode(async ({ kv, command }) => {
    for (const count of [1, 200]) {
      using folder = folderOf(manyFiles(count));
      const person = answering("yes", () => kv.put("shop/theirs", count));
      const { stderr } = await command(`sync ${folder.path} shop/ --allow-non-atomic`, person);
      await command(`${/to undo this: raftkv (.*)\n/.exec(stderr)![1]} --yes`);
      assertEquals(await contentsOf(kv), { "shop/theirs": `${count}` });
    }
  }));

Deno.test("sync needs write access only to its prefix, and --dry-run needs only read access", () =>
  withToken({ read: ["shop/", "mail/"], write: ["shop/", "mail/k0"] }, async ({ kv, command }) => {
    for (const count of [200, 2]) {
      using folder = folderOf(manyFiles(count));
      const done = await command(
        `sync ${folder.path} shop/ --delete --yes --show-values --allow-non-atomic`,
      );
      assertMatch(done.stderr, /to undo this: .*\n$/);
      const review = await command(`sync ${folder.path} mail/ --dry-run`);
      assertEquals([review.code, review.stderr.includes("may not write mail/k1\n")], [0, true]);
      assertEquals([(await command(`sync ${folder.path} mail/`)).code, await kv.count()], [
        1,
        count,
      ]);
    }
  }));

Deno.test("sync never parses a YAML file as CSV, and its errors do not quote values", () =>
  withNode(async ({ kv, command }) => {
    const files = { "a.yaml": "Good bye: Bis dann, Welt\n", ".env": "A=pa$SECRET", "b": "SECRET" };
    await command("sync a.yaml de/", { files });
    assertEquals(await contentsOf(kv), { "de/Good bye": '"Bis dann, Welt"' });
    for (const name of [".env", "b"]) {
      const { code, stderr } = await command(`sync ${name} de/`, { files });
      assertEquals([code, stderr.includes("SECRET")], [1, false], stderr);
    }
    const { stdout } = await command("sync a.yaml de --dry-run --json", { files });
    assertMatch(JSON.parse(stdout).warnings.join("\n"), /^PREFIX does not end in .*$/);
  }));
