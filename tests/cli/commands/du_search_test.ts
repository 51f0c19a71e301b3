// `raftkv du` and `raftkv search`, against a node of their own.

import { assertEquals, assertLess, assertMatch } from "@std/assert";
import { type Client, put } from "@raftkv/client";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { raftkv } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";
import { heavy } from "../../support/heavy.ts";

const linesOf = (text: string) => text.trimEnd().split("\n");
/** Returns the last column of `du`, with its indentation. */
const namesOf = (text: string) => linesOf(text).slice(1).map((line) => line.slice(24));

Deno.test(
  "du shows the largest prefix of a full store, and deleting that prefix makes the store writable again",
  heavy,
  () =>
    withNode(async ({ command, kv }) => {
      await kv.txn().then(put("app/name", "shop"), put("conf/a", 1), put("conf/b", 2)).commit();
      const blob = new Uint8Array(900_000);
      for (let at = 0; await outcomeOf(kv.put(`app/files/2026/${at}`, blob)) === "ok";) at++;
      const { stdout, stderr } = await command("du --limit 2");
      assertEquals(linesOf(stdout), [
        "    MEMORY        KEYS  NAME",
        "   8.6 MiB          13  (all keys)",
        "   8.6 MiB          11    app/",
        "   8.6 MiB          10      app/files/2026/",
        " 879.0 KiB                    app/files/2026/0",
        " 879.0 KiB                    app/files/2026/1",
        "   6.9 MiB           8        (the rest)",
        "      90 B                  app/name",
        "     166 B           2    conf/",
      ]);
      assertMatch(stderr, /the store is full, at 8\.6 MiB of 8\.0 MiB: raftkv del --prefix/);
      const { memoryBytes } = JSON.parse(linesOf((await command("du --json")).stdout)[0]!);
      const { usedBytes, historyBytes } = (await (kv as Client).describeNode()).history!.memory;
      assertLess(Math.abs(usedBytes - historyBytes - memoryBytes), usedBytes / 1_000);

      assertEquals((await command("del --prefix app/files/2026/")).code, 0);
      assertEquals(await outcomeOf(kv.put("after", blob)), "ok");
      assertEquals((await command("du")).stderr, "");
    }, { "quota-bytes": `${8 * 2 ** 20}` }),
);

Deno.test(
  "du and search handle multiple pages, old revisions, and keys with control characters",
  heavy,
  () =>
    withNode(async ({ command, kv, env }) => {
      const numbers = Array.from({ length: 600 }, (_, at) => 100 + at);
      for (let at = 0; at < numbers.length; at += 50) {
        const some = numbers.slice(at, at + 50);
        await kv.txn().then(...some.flatMap((n) => [put(`n/${n}/a`, "pg"), put(`n/${n}/b`, n)]))
          .commit();
      }
      const { revision } = await kv.put("n/0\x1b[2J", "x\u202epg\n");
      await kv.delete("n/100/a");
      const out = async (line: string) => (await command(line)).stdout;
      assertEquals(namesOf(await out(`du n/ --sort name --at ${revision}`)), [
        '"n/0\\u001b[2J"',
        ...numbers.map((number) => `n/${number}/`),
      ]);
      assertEquals(namesOf(await out("du n/1 --sort name --limit 2")), ["n/100/b", "n/101/"]);

      assertEquals(linesOf(await out("search pg")).length, 600);
      assertEquals(linesOf(await out(`search pg --limit 2 --at ${revision}`)), [
        '"n/0\\u001b[2J" = "x\\u202epg"',
        "n/100/a = pg",
      ]);
      assertEquals(await out("search 699 --keys-only"), "n/699/a\nn/699/b\n");
      assertEquals(JSON.parse(await out("search 699 n/699/ --json")).preview, "699");
      assertEquals(await out("search n/699/a n/699/ --keys-only"), "n/699/a\n");
      assertEquals(await out("search n/ n/699/ --keys-only"), "");
      await kv.put("far/text", `${"é".repeat(500)}xneedle`);
      await kv.put(
        "far/bytes",
        Uint8Array.of(...new Uint8Array(300), ...new TextEncoder().encode("needle"), 0),
      );
      assertEquals(linesOf(await out("search needle")), [
        "far/bytes = …needle",
        `far/text = …${"é".repeat(9)}xneedle`,
      ]);
      const none = await command("search pg --skip-values");
      assertEquals([none.code, none.stdout], [0, ""]);
      assertMatch(none.stderr, /nothing contains pg/);
      assertMatch((await command("du none/")).stderr, /no key starts with none\//);
      for (const line of ["search ", "du --sort age", "du --limit 1001"]) {
        assertEquals((await command(line)).code, 2, line);
      }

      using database = await openRemote(env.RAFTKV_ENDPOINTS!);
      for (const id of [1, 2]) await database.set(["users", id], { since: new Date(0), id });
      await database.set(["count"], 2);
      assertEquals(namesOf(await out("du deno/ --sort name")), [
        'deno/default/["count"]',
        'deno/default/["users"]',
      ]);
      assertEquals(
        await out('search 1970 ["users"] --limit 1'),
        'deno/default/["users", 1] = { since: 1970-01-01T00:00:00.000Z, id: 1 }\n',
      );
    }),
);

Deno.test("du and search cover only the keys that the token may read", async () => {
  await using site = new InProcessCluster();
  const { node, root, token } = await site.withTenant();
  await root.txn().then(put("own/a", 1), put("own/b", 2), put("other/secret", 3)).commit();
  const env = { RAFTKV_ENDPOINTS: node.url, RAFTKV_TOKEN: token };
  const { stdout, stderr } = await raftkv(["du"], { env });
  assertEquals(namesOf(stdout), ["own/", "  own/a", "  own/b"]);
  assertMatch(stderr, /only the keys that your token may read/);
  assertEquals((await raftkv(["du", "other/"], { env })).code, 1);
  assertEquals((await raftkv(["search", "2"], { env })).stdout, "own/b = 2\n");
  const tenant = site.connect(node, { token }) as Client;
  for (const prefix of ["", "o", "other/"]) {
    assertEquals(await outcomeOf(tenant.sizes({ prefix })), "permission_denied");
  }
});
