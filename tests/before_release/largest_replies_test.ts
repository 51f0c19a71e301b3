// Replies whose JSON is six times as large as their values, against the bound of the runtime's WebSocket.

import { assert, assertEquals } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import { openKv } from "@raftkv/denokv";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";

Deno.test("a client can get, list and watch maximum-size values whose JSON encoding is six times as large", async () => {
  await using site = new InProcessCluster();
  const node = await site.start();
  const client = site.connect(node, { timeoutMs: 60_000 });
  await using database = await openKv({ endpoints: [node.url], timeoutMs: 60_000 });
  const value = "\x01".repeat(LIMITS.valueBytesMax - 16);
  for (let at = 0; at < 12; at++) await database.set(["a", at], value);
  const items = await Array.fromAsync(client.list({ prefix: "deno/" }));
  const found = await Promise.all(items.map(({ key }) => client.get(key)));
  assertEquals(found.filter((item) => item?.value === value).length, 12);

  await database.deletePrefix(["a"]);
  const revision = Math.max(...items.map(({ modRevision }) => modRevision)) + 1;
  let count = 0;
  for await (const event of client.watch({ prefix: "deno/", revision, prevKv: true })) {
    if (event.type === "bookmark") continue;
    assert(event.type === "delete");
    // Previous values end with the first MiB of a revision.
    assertEquals(event.prevKv?.value === value, count === 0);
    if (++count === items.length) break;
  }
  assertEquals(count, 12);
});
