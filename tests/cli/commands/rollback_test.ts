// Going back in time on the command line: times, history, rollback, and the deletion of large prefixes.

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { join } from "node:path";
import { type Kv, put, rawJson } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { rollbackLine } from "../../../cli/bulk/rollback_line.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { withNode } from "../in_process_node.ts";
import { heavy } from "../../support/heavy.ts";

/** Returns a time after all writes so far, and before the next. */
async function timeBetween(kv: Kv): Promise<string> {
  await until("times", async () => (await kv.status()).clusterVersion === STATE_VERSIONS.latest);
  // A leader's timestamps follow this clock.
  const nowMs = () => Math.round(performance.timeOrigin + performance.now());
  const timeMs = nowMs() + 1;
  await until("the clocks to pass it", () => Math.min(nowMs(), Date.now()) > timeMs + 1);
  return new Date(timeMs).toISOString();
}

/** Returns the arguments of the command that a note names after these words. */
function advised(stderr: string, words: string): string {
  const line = stderr.split("\n").find((each) => each.includes(words)) ?? "";
  return line.slice(line.lastIndexOf("raftkv ") + "raftkv ".length);
}

Deno.test("rollbackLine quotes the prefix so that the printed command is safe to paste into a shell", () => {
  const line = (prefix: string) =>
    rollbackLine({ prefix, to: 1, until: 2 }, { all: () => [] }).slice(16);
  assertEquals(["a/", "", "it's $x", "-a"].map(line), [
    ...["a/ --to 1 --until 2", "--all --to 1 --until 2", "'it'\\''s $x' --to 1 --until 2"],
    "--to 1 --until 2 -- -a",
  ]);
});

Deno.test("a printed undo command includes --node, so it targets the changed cluster instead of the default", () =>
  withNode((shell) =>
    withNode(async ({ kv, env }) => {
      await kv.put("app/a", 1);
      const deleted = await shell.command(`del --prefix app/ --node ${env.RAFTKV_ENDPOINTS}`);
      const undone = await shell.command(`${advised(deleted.stderr, "to undo")} --yes`);
      assertEquals((await kv.get("app/a"))?.value, 1);
      for (const words of ["to resume", "to undo"]) {
        assertStringIncludes(advised(undone.stderr, words), `--node ${env.RAFTKV_ENDPOINTS} `);
      }
    })
  ));

Deno.test("get, list, count, export, diff, watch, history and compact accept a time in place of a revision", () =>
  withNode(async ({ kv, command }) => {
    await timeBetween(kv);
    await kv.put("a/1", rawJson("12345678901234567890"));
    await kv.put("a/10", "other");
    const at = await timeBetween(kv);
    await kv.deleteRange({ prefix: "a/" });
    const printed = async (line: string) => (await command(line)).stdout;
    assertEquals(await printed(`get a/1 --at ${at}`), "a/1 = 12345678901234567890\n");
    assertEquals(await printed(`list a/ --keys-only --at ${at}`), "a/1\na/10\n");
    assertEquals([await printed(`count a/ --at ${at}`), await printed("count")], ["2\n", "0\n"]);
    assertStringIncludes(await printed(`export a/ --at ${at}`), '"value":12345678901234567890}');
    assertEquals(await printed(`diff ${at} now a/10`), "- a/10 = other\n");
    const watched = await command(`watch --from ${at}`, { stdoutBytesMax: 14 });
    assertEquals(watched.stdout, "4 delete a/1\n");
    assertMatch(
      await printed("history a/1"),
      /^2\S+Z 4 delete a\/1\n2\S+Z 2 put a\/1 = 12345678901234567890\n$/,
    );
    assertStringIncludes(await printed(`history a/1 --at ${at} --json`), ":12345678901234567890,");
    assertEquals((await command("history a/")).code, 4);
    assertEquals(await printed(`compact ${at}`), "revisions 3 to 4 are kept\n");
    const early = await command("get a/1 --at 1h");
    assertMatch(early.stderr, /^error: The history begins at 2.*rollback --from/);
  }));

Deno.test("rollback previews its changes, asks for confirmation, and prints a working undo command", () =>
  withNode(async ({ kv, command }) => {
    await kv.txn().then(put("s/gone", 1), put("s/changed", 1), put("s/ttl", 1, { ttl: 600 }))
      .commit();
    const line = `rollback s/ --to ${await timeBetween(kv)}`;
    await kv.deleteRange({ prefix: "s/" });
    await kv.txn().then(put("s/changed", 2), put("s/new", 2)).commit();
    const listed = async () => (await command("list")).stdout;
    const before = await listed();
    assertMatch(
      (await command(`${line} --dry-run`)).stdout,
      /^update s\/changed\ncreate s\/gone\ndelete s\/new\nskip s\/ttl: its lease has ended\ns\/ back to revision 2 \(as of \S+\): 1 to create, 1 to update, 1 to delete, 1 to skip\n$/,
    );
    assertEquals((await command(line)).code, 2);
    assertEquals((await command(line, { isTerminal: true, stdin: "no\n" })).code, 1);
    for (
      const wrong of ["rollback --to 2 --yes", "rollback s/ --yes", "rollback s/ --to 3 --until 2"]
    ) {
      assertEquals((await command(wrong)).code, 2, wrong);
    }
    assertEquals(await listed(), before);

    const done = await command(line, { isTerminal: true, stdin: "yes\n" });
    assertEquals(
      done.stdout,
      "skip s/ttl: its lease has ended\nrolled back 3 keys and skipped 1, at revision 5\n",
    );
    assertEquals(await listed(), "s/changed = 1\ns/gone = 1\n");
    assertStringIncludes((await command(advised(done.stderr, "to resume"))).stdout, "0 to create");
    assertEquals((await command(`${advised(done.stderr, "to undo")} --yes`)).code, 0);
    assertEquals(await listed(), before);
  }));

Deno.test(
  "del --prefix deletes a large prefix in batches, and the printed undo command restores it",
  heavy,
  () =>
    withNode(async ({ kv, command }) => {
      for (let batch = 0; batch < 33; batch++) {
        const puts = Array.from({ length: 128 }, (_, at) => put(`c/${batch}/${at}`, at));
        await kv.txn().then(...puts).commit();
      }
      assertEquals((await command("del --prefix c/ --dry-run")).stdout, "would delete 4224 keys\n");
      const { stdout, stderr } = await command("del --prefix c/");
      assertMatch(stdout, /^deleted 4224 keys at revision \d+\n$/);
      assertStringIncludes(stderr, "not atomically");
      const back = await command(`${advised(stderr, "to undo")} --yes --json`);
      assertEquals([JSON.parse(back.stdout).restored, await kv.count()], [4_224, 4_224]);
    }),
);

Deno.test("del --prefix suggests etcdctl if there are more non-UTF-8 keys than fit into one transaction", () =>
  withNode(async ({ kv, env, command }) => {
    for (let batch = 0; batch < 33; batch++) {
      const success = Array.from({ length: 128 }, (_, at) => ({
        request_put: { key: btoa(`c/\x80${batch}/${at}`) },
      }));
      const request = { method: "POST", body: JSON.stringify({ success }) };
      const response = await fetch(`${env.RAFTKV_ENDPOINTS}/v3/kv/txn`, request);
      assertEquals(response.status, 200, await response.text());
    }
    const { stderr } = await command("del --prefix c/");
    assertMatch(stderr, /after 0 of 4224 keys: .* not UTF-8.* etcdctl del --prefix/);
    assertEquals(await kv.count(), 4_224);
  }));

Deno.test("rollback --from restores a compacted revision from a directory of backups", () =>
  withNode(async ({ kv, command }) => {
    using folder = new TemporaryDirectory();
    const save = async (hour: number, revision: number) => {
      const file = join(folder.path, `raftkv-20000101T0${hour}0000Z-${revision}-ab.backup`);
      assertEquals((await command(`snapshot save ${file}`)).code, 0);
      await kv.compact(revision);
      return file;
    };
    const lease = await kv.lease({ ttl: 600 });
    await kv.put("k/bytes", Uint8Array.of(255));
    await kv.put("k/leased", "\ufeffé\n", { lease });
    const write = async (value: number) => (await kv.put("k/n", value)).revision;
    const first = await save(1, await write(1));
    const [lost, kept, exact] = [await write(2), await write(3), await write(4)];
    await kv.compact(kept);
    const exported = (await command("export")).stdout;
    await write(5);
    await save(2, (await kv.deleteRange({ prefix: "k/" })).revision);

    assertMatch((await command(`rollback k/ --to ${exact} --yes`)).stderr, /compacted.*--from/);
    await command(`rollback k/ --from ${folder.path} --to ${exact} --yes`);
    assertEquals((await command("export")).stdout, exported);
    const { stderr } = await command(`rollback k/ --from ${folder.path} --to ${lost} --yes`);
    assertStringIncludes(stderr, `back to revision ${lost - 1} of ${first}`);
    assertEquals((await kv.get("k/n"))?.value, 1);
    const early = await command(`rollback k/ --from ${first} --to 1999-01-01 --yes`);
    assert(early.code === 1 && early.stderr.includes("use an older backup"), early.stderr);

    // The id of a lease means another one in another cluster.
    await withNode(async (other) => {
      assertEquals((await other.kv.lease({ ttl: 600 })).id, lease.id);
      const { stdout } = await other.command(`rollback --all --from ${first} --yes`);
      assertMatch(stdout, /^skip k\/leased: its lease has ended\nrolled back 2 keys/);
    });
  }));

Deno.test("rollback skips and lists oversized and non-UTF-8 entries, which export and import can restore", () =>
  withNode(async ({ kv, env, command }) => {
    using folder = new TemporaryDirectory();
    const etcdPut = async (key: string, value: string) => {
      const body = JSON.stringify({ key: btoa(key), value: btoa(value) });
      const response = await fetch(`${env.RAFTKV_ENDPOINTS}/v3/kv/put`, { method: "POST", body });
      assertEquals(response.status, 200, await response.text());
    };
    // By its bytes the first key is before "k/é", and by its text after it.
    await etcdPut("k/\x80", "binary");
    await etcdPut("k/large", "x".repeat(LIMITS.valueBytesMax + 1));
    await etcdPut(`k/${"long".repeat(1_000)}`, "long");
    await kv.put("k/a", 1);
    const { revision } = await kv.put("k/é", 1);
    const before = (await command("export")).stdout;
    await command(`snapshot save ${folder.path}/backup`);
    await command("del --prefix k/");
    await kv.put("k/é", 1);

    const preview = await command(`rollback k/ --from ${folder.path}/backup --dry-run --json`);
    const done = JSON.parse((await command(`rollback k/ --to ${revision} --yes --json`)).stdout);
    const reasons = done.skipped.map(({ reason }: { reason: string }) => reason);
    assertEquals([done.restored, reasons], [1, ["too_large", "too_large", "not_text"]]);
    assertEquals(JSON.parse(preview.stdout).skipped, done.skipped);
    const { stdout: stdin } = await command(`export k/ --at ${revision}`);
    assertEquals((await command("import -", { stdin })).code, 0);
    assert((await command("export")).stdout === before);
  }));

Deno.test("rollback skips currently leased keys unless --include-leased is given", () =>
  withNode(async ({ kv, command }) => {
    const lease = await kv.lease({ ttl: 600 });
    const { revision } = await kv.put("s/service", "up", { lease });
    await kv.delete("s/service");
    await kv.put("s/lock", "holder", { lease });
    const line = `rollback s/ --to ${revision} --yes`;
    const careful = await command(line);
    assertMatch(careful.stdout, /^skip s\/lock: a lease holds it now.*\nrolled back 1 key and/);
    assertStringIncludes(careful.stderr, "1 key with a lease; if none is a lock, add --include-");
    assertStringIncludes(careful.stderr, "that skips the 1 restored key with a lease");
    assertEquals((await kv.get("s/lock"))?.value, "holder");
    const forced = await command(`${line} --include-leased`);
    assertMatch(advised(forced.stderr, "to resume"), / --include-leased$/);
    assertMatch(advised(forced.stderr, "to undo"), / --until \d+$/);
    assertEquals(await kv.get("s/lock"), null);
  }));
