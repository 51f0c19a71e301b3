// Today's client deletes every key at a node of the last release, which does not know `all`.

import { assertEquals } from "@std/assert";
import { connect, put, removeAll, when } from "@raftkv/client";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { needs } from "../support/needs.ts";
import { historyOf, LAST_RELEASE, withRelease } from "./release.ts";

Deno.test(
  "[system] deleteRange and removeAll with all work with nodes of the last release",
  needs(historyOf(LAST_RELEASE)),
  () =>
    withRelease(LAST_RELEASE, async ({ main }) => {
      await using cluster = await Cluster.start([], { main });
      for (const transport of [{}, { webSocket: false }] as const) {
        await using kv = connect({ endpoints: cluster.urls, timeoutMs: 60_000, ...transport });
        await kv.txn().then(put("a", 1), put("b", 1)).commit();
        assertEquals((await kv.deleteRange({ all: true })).deleted, 2);
        await kv.put("c", 1);
        const txn = await kv.txn().if(when("c").isMissing()).then(put("d", 1))
          .else(removeAll({ all: true }, { prevKv: true })).commit();
        assertEquals(!txn.succeeded && txn.results[0].prevKvs?.map(({ key }) => key), ["c"]);
        assertEquals(await kv.count(), 0);
      }
    }),
);
