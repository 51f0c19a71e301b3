// Nodes of the last release cannot put writes in order, so today's clients do that themselves.

import { assertEquals } from "@std/assert";
import { connect } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { needs } from "../support/needs.ts";
import { historyOf, LAST_RELEASE, withRelease } from "./release.ts";

Deno.test(
  "[system] today's clients keep the order of a key over HTTP with nodes of the last release",
  needs(historyOf(LAST_RELEASE)),
  () =>
    withRelease(LAST_RELEASE, async ({ main }) => {
      await using cluster = await Cluster.start([], { main });
      const options = { endpoints: cluster.urls, timeoutMs: 60_000, webSocket: false } as const;
      await using kv = connect(options);
      await using database = await openKv(options);
      const counts = Array.from({ length: 100 }, (_, at) => at);
      const puts = await Promise.all(counts.map((at) => kv.put("hot", at)));
      assertEquals(puts.map(({ version }) => version - 1), counts);
      const sets = await Promise.all(counts.map((at) => database.set(["hot"], at)));
      const stamps = sets.map(({ versionstamp }) => versionstamp);
      assertEquals(stamps, stamps.toSorted());
    }),
);
