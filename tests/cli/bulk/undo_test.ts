// What del --prefix, rollback and import say about their undo, at the limits of the history.

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { run as runProgram } from "@raftkv/cli";
import { type Client, connect, put } from "@raftkv/client";
import { Cluster } from "../../support/harness/processes/cluster.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";
import { FakeSurroundings, raftkv, type Ran } from "../fake_surroundings.ts";
import { type TestNode, withNode } from "../in_process_node.ts";
import { heavy } from "../../support/heavy.ts";

/** An old version of these keys and values takes 1,331 bytes, so the history has room for 751. */
const SMALL = { "history-bytes-max": "1000000" };
const [BELOW, ABOVE] = [742, 760];
const LOST = "the history cannot keep this change";
const SHORTENED = "no room for this change beside its earlier revisions";

const keyOf = (at: number) => `a/${10_000 + at}`;
const valueOf = (letter: string) => letter.repeat(1_000);

async function fill(kv: TestNode["kv"], count: number, value = valueOf("o")): Promise<void> {
  const puts = Array.from({ length: count }, (_, at) => put(keyOf(at), value));
  for (let at = 0; at < count; at += 128) await kv.txn().then(...puts.slice(at, at + 128)).commit();
}

function fileOf(count: number, value = valueOf("n")): string {
  return Array.from({ length: count }, (_, at) => JSON.stringify({ key: keyOf(at), value }))
    .join("\n");
}

function undoIn({ stderr }: Ran): string | undefined {
  return /to undo this: raftkv (.*)/.exec(stderr)?.[1];
}

/** Waits until the leader has compacted all that it must. Returns the first readable revision. */
async function compacted({ kv }: TestNode): Promise<number> {
  const node = await until("the compaction", async () => {
    const node = await (kv as Client).describeNode();
    return node.history?.isOverLimit === false && node;
  });
  return node.compactRevision;
}

async function forget({ kv }: TestNode): Promise<number> {
  const { revision } = await (kv as Client).revisionAt({});
  await kv.compact(revision);
  await until("the sweep", async () => (await kv.status()).memory!.historyBytes < 100);
  return revision;
}

Deno.test(
  "the undo command of del --prefix still works after compaction if the change just fits the history limit",
  heavy,
  () =>
    withNode(async (node) => {
      await fill(node.kv, BELOW);
      const deleted = await node.command("del --prefix a/");
      assertStringIncludes(deleted.stderr, SHORTENED);
      assertStringIncludes(deleted.stderr, "the history now begins at revision");
      assert(await compacted(node) > 0);
      assertEquals((await node.command(`${undoIn(deleted)} --yes`)).code, 0);
      assertEquals(await node.kv.count({ prefix: "a/" }), BELOW);
    }, SMALL),
);

Deno.test(
  "del --prefix above the history limit prompts on a terminal, and deletes without an undo in a script",
  heavy,
  () =>
    withNode(async (node) => {
      const { kv, command } = node;
      await fill(kv, ABOVE);
      assertStringIncludes((await command("del --prefix a/ --dry-run")).stderr, LOST);
      const refused = await command("del --prefix a/", { isTerminal: true, stdin: "y\n" });
      assertStringIncludes(refused.stderr, `This deletes ${ABOVE} keys: a/…\n`);
      assertMatch(
        refused.stderr,
        /cannot keep[^]*raftkv snapshot save[^]*Type yes[^]*whole word yes/,
      );
      assertEquals([refused.code, await kv.count({ prefix: "a/" })], [1, ABOVE]);
      const deleted = await command("del --prefix a/");
      assertStringIncludes(deleted.stderr, LOST);
      assertEquals([deleted.code, undoIn(deleted)], [0, undefined]);
      assertEquals(await compacted(node), Number(/revision (\d+)/.exec(deleted.stdout)![1]));
    }, SMALL),
);

Deno.test("a del --prefix too large to undo proceeds with --yes, with --json, or after typing yes", () =>
  withNode(async ({ kv, command }) => {
    for (const [flag, stdin] of [[" --yes", ""], [" --json", ""], ["", "yes\n"]] as const) {
      await fill(kv, 10);
      const { code, stdout } = await command(`del --prefix a/${flag}`, { isTerminal: true, stdin });
      assertEquals([code, await kv.count({ prefix: "a/" })], [0, 0]);
      if (flag !== " --json") continue;
      const { undoable, undo } = JSON.parse(stdout);
      assertEquals([undoable, undo], [false, undefined]);
    }
  }, { "history-bytes-max": "5000" }));

Deno.test("an undoable del --prefix does not prompt, and reports how many TTL keys its undo may skip", () =>
  withNode(async ({ kv, command }) => {
    await fill(kv, 2);
    await kv.put("a/ttl", 1, { ttl: 600 });
    await kv.put("b/ttl", 1, { ttl: 600 });
    const mixed = await command("del --prefix a/", { isTerminal: true });
    assertMatch(mixed.stderr, /^[^\n]*to undo this: .*\n.*may skip 1 key that had a TTL.*\n$/);
    assertEquals(undoIn(await command("del --prefix b/")), undefined);
    await fill(kv, 2);
    const { undoable, undo, revision } = JSON.parse(
      (await command("del --prefix a/ --json")).stdout,
    );
    assertEquals(
      [undoable, undo],
      [true, `raftkv rollback a/ --to ${revision - 1} --until ${revision}`],
    );
  }));

Deno.test("del --prefix warns that it cannot be undone when the store is nearly full or full", () =>
  withNode(async (node) => {
    const { kv, command } = node;
    await fill(kv, 150);
    await kv.put("large", "v".repeat(780_000));
    // 200 KB are less than a quarter of the quota, and more than half of what is free.
    assertStringIncludes((await command("del --prefix a/ --dry-run")).stderr, LOST);
    await forget(node);
    await kv.put("b/1", 1);
    await kv.put("rest", "v".repeat(80_000));
    const deleted = await command("del --prefix b/");
    assertStringIncludes(deleted.stderr, "the store was full");
    assertEquals(undoIn(deleted), undefined);
  }, { "quota-bytes": "1MiB" }));

Deno.test(
  "[system] del --prefix prints no undo command if trimming the history by half has discarded the change",
  slow,
  () =>
    withNode(async (node) => {
      // Six batches fit, but not beside the revision before them, and half of seven is three.
      await fill(node.kv, 5_000, "v");
      await node.kv.put("large", "v".repeat(900_000));
      await forget(node);
      await node.kv.delete("large");
      const deleted = await node.command("del --prefix a/");
      assertMatch(deleted.stderr, /no room for this change[^]*has not kept this change/);
      assertEquals([deleted.code, undoIn(deleted)], [0, undefined]);
    }, { "history-bytes-max": "2000000" }),
);

for (const count of [BELOW, ABOVE]) {
  Deno.test(
    `[system] a rollback that deletes ${count} keys prints an undo command only if the history can hold the change`,
    slow,
    () =>
      withNode(async (node) => {
        const { kv, command } = node;
        using directory = new TemporaryDirectory();
        await command(`snapshot save ${directory.path}/empty`);
        await fill(kv, count);
        await forget(node);
        const rolled = await command(`rollback a/ --from ${directory.path}/empty --yes`);
        assertEquals([rolled.code, await kv.count({ prefix: "a/" })], [0, 0]);
        assertEquals(rolled.stderr.includes(LOST), count === ABOVE);
        await compacted(node);
        if (count === ABOVE) return assertEquals(undoIn(rolled), undefined);
        await command(`${undoIn(rolled)} --yes`);
        assertEquals(await kv.count({ prefix: "a/" }), count);
      }, SMALL),
  );

  Deno.test(
    `[system] an import that overwrites ${count} keys prompts only if it is too large to roll back`,
    slow,
    () =>
      withNode(async (node) => {
        const { kv, command } = node;
        await fill(kv, count);
        const before = await forget(node);
        const given = { isTerminal: true, stdin: "no\n", files: { file: fileOf(count) } };
        const asked = await command("import file", given);
        assertEquals(
          [asked.code, asked.stderr.includes(LOST)],
          count === ABOVE ? [1, true] : [0, false],
        );
        if (count === BELOW) {
          await compacted(node);
          assertEquals((await command(`rollback a/ --to ${before} --yes`)).code, 0);
        }
        assertEquals((await kv.get(keyOf(0)))?.value, valueOf("o"));
        if (count === BELOW) return;
        const piped = await command("import -", { stdin: fileOf(count) });
        assertMatch(piped.stderr, /has not kept this change.*raftkv snapshot save/);
        assertEquals([piped.code, await compacted(node) > before], [0, true]);
      }, SMALL),
  );
}

Deno.test("a rollback that will compact away its own target revision warns that it must not be interrupted", () =>
  withNode(async ({ kv, command }) => {
    const { revision } = await kv.put("other", 1);
    await fill(kv, 3 * 128, "v");
    for (let at = 0; at < 16; at++) await kv.put("other", at);
    const rolled = await command(`rollback a/ --to ${revision} --yes`);
    assertStringIncludes(rolled.stderr, "do not interrupt this");
    assertEquals((await command(`rollback a/ --to ${revision} --dry-run`)).code, 1);
    const undone = await command(`${undoIn(rolled)} --yes`);
    assertStringIncludes(undone.stderr, "to resume after an interruption");
    assertEquals(await kv.count({ prefix: "a/" }), 3 * 128);
  }, { "history-revisions-max": "20" }));

Deno.test("import prompts if it needs more transactions than --history-revisions-max retains", () =>
  withNode(async ({ command }) => {
    const files = { few: fileOf(128, "v"), many: fileOf(6 * 128, "v") };
    const given = { isTerminal: true, stdin: "no\n", files };
    assertStringIncludes((await command("import many", given)).stderr, LOST);
    assertEquals((await command("import few", given)).code, 0);
    assertEquals(JSON.parse((await command("import many --json", given)).stdout).undoable, false);
  }, { "history-revisions-max": "5" }));

Deno.test(
  "[system] import from a pipe warns about the history limit before the input ends",
  slow,
  () =>
    withNode(async ({ kv, env }) => {
      const line = new TextEncoder().encode(`${fileOf(200)}\n`);
      const stdinStream = new ReadableStream<Uint8Array>(
        {
          pull: (stream) =>
            run.stderr.text.includes(SHORTENED) ? stream.close() : stream.enqueue(line),
        },
        { highWaterMark: 0 },
      );
      await fill(kv, 200);
      const run: FakeSurroundings = new FakeSurroundings(["import", "-"], { env, stdinStream });
      assertEquals(await runProgram(run), 0);
    }, SMALL),
);

Deno.test(
  "[system] the warning that a deletion cannot be undone names the newest scheduled backup",
  slow,
  async () => {
    using directory = new TemporaryDirectory();
    const settings = { data: `${directory.path}/data`, "backup-dir": `${directory.path}/backups` };
    await withNode(async ({ kv, command }) => {
      await fill(kv, ABOVE);
      await until("a backup", async () => (await kv.status()).backups?.last);
      assertMatch(
        (await command("del --prefix a/")).stderr,
        /newest backup is on n1, of revision \d/,
      );
    }, { ...SMALL, ...settings });
  },
);

Deno.test(
  "[system] del --prefix uses the leader's history limit for its undo warning, even when connected to a follower",
  slow,
  async () => {
    await using cluster = await Cluster.start();
    const [small, other] = cluster.nodes;
    await small!.stop();
    small!.start(["--history-bytes-max", "1000000"]);
    await until("the small node to lead", () => other!.client.moveLeader(small!.id));
    await using client = connect({ endpoints: [other!.url], discover: false, timeoutMs: 60_000 });
    await fill(client, ABOVE);
    await until(
      "its limits",
      async () => (await client.describeNode()).history?.retention.bytesMax === 1e6,
    );
    const deleted = await raftkv(["del", "--prefix", "a/", "--node", other!.url]);
    assertStringIncludes(deleted.stderr, LOST);
  },
);

Deno.test("del --prefix succeeds with a write-only token and prints no undo command", () =>
  withNode(async ({ kv, env }) => {
    const { auth } = kv as Client;
    await fill(kv, 2);
    await auth.putRole("writer", { write: ["a/"] });
    const { token } = await auth.createToken("writer", { roles: ["writer"] });
    await raftkv(["auth", "enable"], { env });
    const deleted = await raftkv(["del", "--prefix", "a/"], {
      env: { ...env, RAFTKV_TOKEN: token },
    });
    assertEquals([deleted.code, deleted.stderr], [0, ""]);
  }));
