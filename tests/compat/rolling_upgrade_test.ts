// A cluster of an earlier release that is upgraded node by node while clients of both releases write.

import { assertEquals, assertGreater, assertLessOrEqual, assertRejects } from "@std/assert";
import { connect } from "@raftkv/client";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { contentsOf } from "../process/contents.ts";
import { MAIN, type ServedNode } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import {
  clusterVersionOf,
  FIRST_RELEASE,
  historyOf,
  importBundled,
  RELEASES,
  withRelease,
} from "./release.ts";
import { Writers } from "./writers.ts";
import { openRemote } from "../support/harness/protocols/open_deno_kv.ts";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";

const SMALL_LOG = ["--snapshot-log-bytes-min", "30000"];

for (const release of RELEASES) {
  const isInGate = release === RELEASES[0] || release === RELEASES.at(-1);
  Deno.test(
    `[system] a rolling upgrade from release ${release} loses and duplicates no write`,
    needs(historyOf(release), ...isInGate ? [] : [BEFORE_RELEASE]),
    () => withRelease(release, ({ main }) => upgrade(main, release)),
  );
}

async function upgrade(main: string, release: string): Promise<void> {
  const then: { connect: typeof connect } = await importBundled(main, "client/mod.ts");
  await using cluster = await Cluster.start(SMALL_LOG, { main });
  const releases = [connect, then.connect];
  await using writers = new Writers({ urls: cluster.urls, releases });
  await writers.more(100);
  const leader = await cluster.leader();
  const [first, second] = cluster.nodes.filter((node) => node !== leader);
  if (first === undefined || second === undefined) {
    throw new Error("Cannot go on without followers");
  }

  // Each comes back by a snapshot, the first two by one of the other release.
  await beAway(first, { cluster, main: MAIN });
  await first.client.moveLeader(first.id);
  await beAway(second, { cluster, main });
  await beAway(leader, { cluster, main: MAIN });
  using database = await openRemote(first.url);
  if (release === FIRST_RELEASE) {
    // An old member would skip the write, and its state would differ from then on.
    await assertRejects(() => database.delete(["a"]), Error, `Not so: ${second.id}.`);
  } else {
    await database.set(["a"], 1, { expireIn: 3_600_000 });
    await beAway(second, { cluster, main });
  }
  // The old member leads the new ones for a while.
  await until("the old member to lead", () => second.client.moveLeader(second.id));
  await writers.more(100);
  assertLessOrEqual(await versionAt(first), clusterVersionOf(release));
  await beAway(second, { cluster, main: MAIN });
  await until("all members to read Deno KV", () => database.atomic().delete(["a"]).commit());
  await until("the latest version", async () => await versionAt(second) === STATE_VERSIONS.latest);
  // The first snapshot and the first entries of that version.
  await beAway(first, { cluster, main: MAIN });
  await writers.more(100);

  await writers.stop();
  await cluster.settled();
  assertGreater(writers.book.size, 50);
  for (const node of cluster.nodes) {
    assertEquals(await contentsOf(node, { consistency: "stale" }), writers.book);
  }
  await second.stop();
  await database.set(["a"], 1);
}

async function versionAt({ client }: ServedNode): Promise<number> {
  return (await client.status()).clusterVersion!;
}

/** Stops a node until only a snapshot can update it, and starts it with `main`. */
async function beAway(
  node: ServedNode,
  { cluster, main }: { readonly cluster: Cluster; readonly main: string },
): Promise<void> {
  const { revision = 1, lastIndex = 0 } = await node.status();
  // The smaller the state, the sooner the next snapshot.
  await node.client.compact(revision);
  assertEquals(await node.stop(), { code: 0, signal: null });
  // The log is kept back to the older of two snapshots.
  const older = await snapshotAfter(lastIndex, cluster);
  await snapshotAfter(older, cluster);
  node.main = main;
  node.start();
  await cluster.settled();
}

/**
 * Waits until the leader has a snapshot that ends after `index`; returns the end of the snapshot.
 */
async function snapshotAfter(index: number, cluster: Cluster): Promise<number> {
  const leader = await cluster.leader();
  return await until("the leader to make a snapshot", async () => {
    const { snapshotIndex = 0 } = await leader.status();
    return snapshotIndex > index && snapshotIndex;
  });
}
