// The size of a data directory under many large writes.

import { assertEquals, assertGreater } from "@std/assert";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { until } from "../support/harness/until.ts";

Deno.test("a node's data directory stays under 110 MB after 150 MB of overwrites with compaction", async () => {
  await using cluster = await Cluster.start(["--snapshot-log-bytes-min", "4000000"]);
  const { client } = await cluster.leader();
  const megabyte = "x".repeat(1_000_000);
  const keys = ["a", "b", "c", "d"];
  for (let written = 0; written < 150; written += keys.length) {
    await Promise.all(keys.map((key) => client.put(key, megabyte)));
    const { revision } = await client.put("last", written);
    // The history belongs to the state until it is compacted.
    const body = JSON.stringify({ revision });
    const compacted = await fetch(`${cluster.nodes[0]!.url}/v1/compact`, { method: "POST", body });
    assertEquals(compacted.ok, true, await compacted.text());
  }
  await cluster.settled();
  // Eight segments were filled; only a few may be left, beside the current one.
  for (const { id, dataDir } of cluster.nodes) {
    await until(`${id} to have let go of old segments`, () => sizeOf(dataDir) < 110_000_000);
    assertGreater(sizeOf(dataDir), 4_000_000);
  }
});

function sizeOf(directory: string): number {
  let bytes = 0;
  for (const { name } of Deno.readDirSync(directory)) {
    bytes += Deno.statSync(`${directory}/${name}`).size;
  }
  return bytes;
}
