// The commands that read a directory or a bucket with backups and the log between them.

import {
  assert,
  assertEquals,
  assertMatch,
  assertNotEquals,
  assertStringIncludes,
} from "@std/assert";
import { cpSync, existsSync, rmSync } from "node:fs";
import { findingsOf } from "@raftkv/core/api/findings";
import { RaftKV } from "@raftkv/embed";
import { journalOf } from "../../../compat/journal.ts";
import { s3Error } from "../../../support/fake_s3.ts";
import { until } from "../../../support/harness/until.ts";
import { heavy } from "../../../support/heavy.ts";
import { BackedUpStore, filesBelow, momentBetween } from "./backed_up_store.ts";

const TWO_MEMBERS = "--cluster n1=http://127.0.0.1:1,n2=http://127.0.0.1:2";

for (const kind of ["directory", "bucket"] as const) {
  Deno.test(
    `list shows the moments in a ${kind}, and inspect and restore replay them without a change to it`,
    heavy,
    async () => {
      await using store = new BackedUpStore(kind);
      const { node, kv, storeId } = await store.start();
      await kv.put("k", "early");
      const moment = await momentBetween();
      const { revision } = await kv.put("k", "late");
      await node.close();
      const contents = () =>
        kind === "bucket" ? [...store.s3.objects.keys()] : filesBelow(store.target);
      const before = contents();

      const [span, ...more] = await store.moments();
      assertEquals([span?.store, span?.revision, more], [storeId, revision, []]);
      const env = kind === "bucket" ? {} : { RAFTKV_BACKUP_DIR: store.target };
      const listed = await store.command("snapshot list", { env });
      assertStringIncludes(
        listed.stdout,
        `\n${storeId}  ${span!.from}  ${span!.to}  ${revision}\n`,
      );
      assertStringIncludes(listed.stderr, `RAFTKV_RESTORE=${storeId},`);

      const inspect = async (at: string) =>
        (await store.json(`snapshot inspect TARGET --store ${storeId}@${at}`)).revision;
      assertEquals([await inspect(span!.from), await inspect(moment), await inspect(span!.to)], [
        1,
        2,
        3,
      ]);
      const shown = await store.command("snapshot inspect TARGET", { isTerminal: true });
      assertStringIncludes(shown.stdout, `${storeId}@${span!.to}: sound`);
      assertMatch(shown.stderr, /\[[#-]+\] +\d+%/);
      const early = await store.command(
        `snapshot inspect TARGET --store ${storeId}@2001-01-01T00:00Z`,
      );
      assertEquals(early.code, 1);
      assertStringIncludes(early.stderr, span!.from);
      for (const [name, code] of [[`${storeId}@10m`, 2], ["a".repeat(16), 4]]) {
        assertEquals((await store.command(`snapshot inspect TARGET --store ${name}`)).code, code);
      }

      const copy = await store.copy("copy", `TARGET --store ${storeId}@${moment}`);
      assertEquals([copy.told.revision, (await copy.kv.get("k"))?.value], [2, "early"]);
      assertEquals(contents(), before);

      // The copy still runs.
      await store.site.wipe("n1");
      assertEquals((await (await store.start({ restore: storeId })).kv.get("k"))?.value, "late");
      assertMatch((await store.command("snapshot inspect TARGET")).stderr, /a store with --store/);
    },
  );
}

Deno.test(
  "list --latest names a file in a bucket, which inspect and rollback read",
  heavy,
  async () => {
    await using store = new BackedUpStore("bucket");
    await store.write("logged");
    const latest = await store.command("snapshot list TARGET --latest");
    assertStringIncludes(latest.stderr, "the log has later writes");
    const file = latest.stdout.trim();
    assertEquals((await store.json(`snapshot inspect ${file}`)).keys, 0);
    const { node, kv } = await store.start();
    for (const source of ["TARGET", file]) {
      await kv.put("k", "wrong");
      await store.json(`rollback --all --from ${source} --to 1 --yes --node ${node.url}`);
      assertEquals(await kv.get("k"), null);
    }
  },
);

Deno.test(
  "rollback --to reads the log after the last backup, and so does the command to resume it",
  heavy,
  async () => {
    await using store = new BackedUpStore("directory");
    const first = await store.start();
    const { revision } = await first.kv.put("k", "right");
    const moment = await momentBetween();
    await first.kv.put("k", "wrong");
    await first.node.close();
    const { node, kv } = await store.start();
    const rollBack = async (flags: string) => {
      await kv.put("k", "wrong");
      const { stderr } = await store.command(
        `rollback --all --from TARGET ${flags} --yes --node ${node.url}`,
      );
      return [
        (await kv.get("k"))?.value,
        stderr.includes(`--store ${first.storeId} --to ${revision} `),
      ];
    };
    assertEquals(await rollBack(`--to ${moment}`), ["right", true]);
    assertEquals(await rollBack(`--store ${first.storeId} --to ${revision}`), ["right", true]);
    assertEquals(await rollBack(""), [undefined, false]);
  },
);

Deno.test(
  "members that are restored from a growing target form one cluster only if their states are equal",
  heavy,
  async () => {
    await using store = new BackedUpStore("directory");
    const restore = (name: string, flags = "") =>
      store.json(
        `snapshot restore TARGET --data ${store.site.path(name)} --id n2 ${TWO_MEMBERS}${flags}`,
      );
    await store.write(1);
    const first = await restore("first");
    await store.write(2);
    assertNotEquals((await restore("later")).clusterId, first.clusterId);
    const same = await restore("same", / --store \S+\b/.exec(first.warnings.join("\n"))![0]);
    assertEquals([same.clusterId, same.stateDigest], [first.clusterId, first.stateDigest]);
  },
);

Deno.test(
  "a token that is revoked between the restores of two members gives them different clusters",
  heavy,
  async () => {
    await using store = new BackedUpStore("directory");
    const { node, kv, storeId } = await store.start();
    await kv.auth.createToken("leaked", { roles: ["root"] });
    const source = `TARGET --store ${storeId}@${await momentBetween()}`;
    await node.close();
    const restore = (name: string) =>
      store.json(
        `snapshot restore ${source} --data ${store.site.path(name)} --id n2 ${TWO_MEMBERS}`,
      );
    const first = await restore("first");
    const again = await store.start();
    await again.kv.auth.revokeToken("leaked");
    await again.node.close();
    assertNotEquals((await restore("second")).clusterId, first.clusterId);
  },
);

Deno.test(
  "a wrong key, missing rights or a web page is named, without a secret and never as an empty bucket",
  heavy,
  async () => {
    await using store = new BackedUpStore("bucket");
    const { s3 } = store;
    await store.write(1);
    const { RAFTKV_BACKUP_KEY: key, RAFTKV_BACKUP_SECRET_ACCESS_KEY: secret } = s3.env;
    const assertFails = async (pattern: RegExp, { code = 1, env = {}, target = "TARGET" } = {}) => {
      for (const line of ["list", "list --latest", "inspect"]) {
        const ran = await store.command(`snapshot ${line} ${target}`, { env });
        assertEquals([ran.code, ran.stdout], [code, ""], ran.stderr);
        assertMatch(ran.stderr, pattern);
        assert(![key, secret, "hidden"].some((text) => ran.stderr.includes(text)), ran.stderr);
      }
    };
    await assertFails(/Wrong backup key/, { env: { RAFTKV_BACKUP_KEY: "hidden".repeat(8) } });
    await assertFails(/RAFTKV_BACKUP_KEY: Expected/, {
      code: 2,
      env: { RAFTKV_BACKUP_KEY: "hidden" },
    });
    await assertFails(/needs RAFTKV_BACKUP_KEY or RAFTKV_BACKUP_KEY_FILE/, {
      code: 2,
      env: { RAFTKV_BACKUP_KEY: undefined },
    });
    await assertFails(/TARGET: Expected s3:/, { code: 2, target: "s3://id:hidden@backups/store" });
    await assertFails(/NoSuchBucket/, { target: "s3://other/store" });
    await assertFails(/No scheduled backup/, { code: 4, target: "s3://backups/other" });
    for (const denied of ["LIST", "GET"]) {
      s3.hook = ({ method }) =>
        method === denied ? s3Error(403, "AccessDenied", secret) : undefined;
      await assertFails(/AccessDenied: Check the access key/);
    }
    s3.hook = () => new Response("<html>Welcome</html>");
    await assertFails(/not respond as an S3 bucket: Check RAFTKV_BACKUP_ENDPOINT/);
  },
);

Deno.test(
  "list and inspect name a missing piece, an incomplete backup and a missing one",
  heavy,
  async () => {
    await using store = new BackedUpStore("bucket");
    const { objects } = store.s3;
    const storeId = await store.write(1);
    const [piece] = objects.keys().filter((name) => name.includes("/log/"));
    await store.write(2);
    const assertNamed = async (pattern: RegExp, revisions: readonly number[]) => {
      const listed = await store.command(`snapshot list TARGET --store ${storeId}`);
      assertMatch(listed.stderr, pattern);
      assertMatch((await store.command("snapshot list TARGET --json")).stderr, pattern);
      assertEquals((await store.moments()).map(({ revision }) => revision), revisions);
      assertEquals((await store.command("snapshot inspect TARGET")).code, 5);
    };
    const bytes = objects.get(piece!)!;
    objects.delete(piece!);
    await assertNamed(/The log after entry \d+ that comes before it is missing/, [1]);
    const other = await store.site.startAt("other", {});
    const line = `rollback --all --from TARGET --store ${storeId} --to 3 --yes --node ${other.url}`;
    assertMatch((await store.command(line)).stderr, /The log that comes before it is missing/);
    objects.set(piece!, bytes);

    // Now the object before the last one seems to be missing.
    const end = objects.keys().find((name) => /\.backup\..*\.end$/.test(name))!;
    objects.set(end.replace(/\d+\.end$/, "9.end"), objects.get(end)!);
    objects.delete(end);
    await assertNamed(/\.backup.*One of its objects is missing/, []);

    for (const name of objects.keys()) if (name.includes(".backup.")) objects.delete(name);
    await assertNamed(/The backup that comes before it is missing/, []);
  },
);

Deno.test(
  "for a program's own machine, inspect checks the chain, and restore takes only a backup",
  heavy,
  async () => {
    await using store = new BackedUpStore("directory");
    const options = { directory: store.site.path("program"), backupDir: store.target };
    {
      await using group = await RaftKV.openMachine(journalOf([1]), options);
      await until("a backup", async () => (await store.command("snapshot list TARGET")).code === 0);
      await momentBetween();
      await group.propose({ name: "later" });
    }
    const inspected = await store.command("snapshot inspect TARGET");
    assertMatch(
      inspected.stdout,
      /: sound, .*\nentry \d+ .*\nchecked only the files and their chain/,
    );
    const restore = `snapshot restore TARGET --data ${
      store.site.path("copy")
    } --id n1 ${TWO_MEMBERS}`;
    const refused = await store.command(restore);
    assertEquals([refused.code, existsSync(store.site.path("copy"))], [1, false]);
    assertStringIncludes(refused.stderr, "--restore");

    const log = `${store.target}/log`;
    for (const name of filesBelow(log)) Deno.truncateSync(`${log}/${name}`, 40);
    assertEquals((await store.command("snapshot inspect TARGET")).code, 5);
    rmSync(log, { recursive: true });
    assertEquals((await store.json(restore)).machineVersion, 1);
  },
);

Deno.test(
  "remove deletes the objects of one store from a bucket, but not those of the latest",
  heavy,
  async () => {
    await using store = new BackedUpStore("bucket");
    const old = await store.write(1);
    const remove = async (name: string) =>
      (await store.command(`snapshot remove TARGET --store ${name} --yes`)).code;
    assertEquals(await remove(old), 1);
    await store.site.wipe("n1");
    const restored = await store.write(2, { restore: old });
    const kept = [...store.s3.objects.keys()].filter((name) => name.includes(restored));
    assertEquals(await remove(old), 0);
    assertEquals([...store.s3.objects.keys()], kept);
    assertEquals(await remove(restored), 1);
  },
);

for (const lost of ["only pieces", "a backup too"]) {
  Deno.test(
    `health's command removes a lost history of ${lost}, and keeps what the running one needs`,
    heavy,
    async () => {
      await using store = new BackedUpStore("directory");
      const { site } = store;
      const storeId = await store.write("shared");
      const shared = filesBelow(store.target);
      cpSync(site.path("n1"), site.path("disk"), { recursive: true });
      const doomed = await store.start(
        lost === "only pieces" ? {} : { "backup-interval-ms": "1000" },
      );
      const { revision } = await doomed.kv.put("k", "lost");
      const hasBackup = async () => (await doomed.kv.status()).backups?.last?.revision === revision;
      if (lost === "a backup too") await until("its backup", hasBackup);
      await doomed.kv.put("k", "lost too");
      await site.wipe("n1");
      Deno.renameSync(site.path("disk"), site.path("n1"));
      await store.write("kept");

      const { node, kv } = await store.start();
      const remove = await until(
        "the advice",
        async () =>
          /raftkv (snapshot remove .*?) on n1/.exec(
            findingsOf(await kv.status()).map(({ remedy }) => remedy).join(),
          ),
      );
      await node.close();
      assertMatch(remove[1]!, lost === "only pieces" ? /\.[\da-f]{12}$/ : /\.lost$/);
      const names = new Set((await store.moments()).map((each) => each.store));
      assertEquals(names.size, 2);
      for (const name of names) await store.json(`snapshot inspect TARGET --store ${name}`);
      assertMatch((await store.command("snapshot inspect TARGET")).stderr, /several histories/);

      await store.json(`${remove[1]} --yes`);
      const left = filesBelow(store.target);
      assertEquals(shared.filter((name) => !left.includes(name)), []);
      assertEquals(left.filter((name) => name.endsWith(".lost")), []);
      assertEquals([...new Set((await store.moments()).map((each) => each.store))], [storeId]);
      assertEquals((await (await store.copy("copy", "TARGET")).kv.get("k"))?.value, "kept");
    },
  );
}

Deno.test(
  "list leaves out the moments whose pieces need another key, and says so",
  heavy,
  async () => {
    await using store = new BackedUpStore("bucket");
    const { objects } = store.s3;
    await store.write(1);
    const piece = objects.keys().find((name) => name.includes("/log/"))!;
    objects.set(piece.replace(/[\da-f]{8}\.0\.end$/, "00000000.0.end"), objects.get(piece)!);
    objects.delete(piece);
    assertEquals((await store.moments()).map(({ revision }) => revision), [1]);
    assertMatch((await store.command("snapshot list TARGET")).stderr, /Wrong backup key: .*\.log"/);
  },
);
