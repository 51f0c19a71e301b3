// A cluster that changes between the last release and today's code, node by node, while clients of both write.

import { assertEquals, assertGreater, assertLessOrEqual } from "@std/assert";
import { connect } from "@raftkv/client";
import { OLDEST_RUNNING_VERSION } from "@raftkv/core";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { contentsOf } from "../process/contents.ts";
import { NODE_MAIN, type ServedNode } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import {
  historyOf,
  importBundled,
  LAST_RELEASE,
  LAST_RELEASE_CLUSTER_VERSION,
  LAST_RELEASE_OLDEST_VERSION,
  withRelease,
} from "./release.ts";
import { Writers } from "./writers.ts";
import { openRemote } from "../support/harness/protocols/open_deno_kv.ts";
import { needs } from "../support/needs.ts";

const SMALL_LOG = ["--snapshot-log-bytes-min", "30000"];

Deno.test(
  "[system] a rolling upgrade from the last release loses and duplicates no write",
  needs(historyOf(LAST_RELEASE)),
  () => withRelease(LAST_RELEASE, ({ main }) => upgrade(main)),
);

Deno.test(
  "[system] a rolling upgrade of a cluster that is held at an old version raises it, and loses and duplicates no write",
  needs(historyOf(LAST_RELEASE)),
  () => withRelease(LAST_RELEASE, ({ main }) => upgradeHeld(main)),
);

Deno.test(
  "[system] a rolling downgrade to the last release loses and duplicates no write",
  needs(historyOf(LAST_RELEASE)),
  () => withRelease(LAST_RELEASE, ({ main }) => downgrade(main)),
);

Deno.test("the last release knows the latest cluster version", () => {
  assertEquals(
    LAST_RELEASE_CLUSTER_VERSION,
    STATE_VERSIONS.latest,
    "Replace this test by one in which the later version refuses the last release, and names the remedy",
  );
});

async function upgrade(main: string): Promise<void> {
  await using cluster = await Cluster.start(SMALL_LOG, { main });
  await using writers = await startWriters(cluster, main);
  const [leader, first, second] = await leaderFirst(cluster);

  // Each comes back by a snapshot, the first two by one of the other release.
  await beAway(first, { cluster, main: NODE_MAIN });
  await first.client.moveLeader(first.id);
  await beAway(second, { cluster, main });
  await beAway(leader, { cluster, main: NODE_MAIN });
  using database = await openRemote(first.url);
  await database.set(["a"], 1, { expireIn: 3_600_000 });
  await beAway(second, { cluster, main });
  // The old member leads the new ones for a while.
  await until("the old member to lead", () => second.client.moveLeader(second.id));
  await writers.more(100);
  assertLessOrEqual(await versionAt(first), LAST_RELEASE_CLUSTER_VERSION);
  await beAway(second, { cluster, main: NODE_MAIN });
  await database.delete(["a"]);
  await until("the latest version", async () => await versionAt(second) === STATE_VERSIONS.latest);
  // Both the sender and the receiver of this snapshot run today's code.
  await beAway(first, { cluster, main: NODE_MAIN });

  await assertNoWriteLost(cluster, writers);
  await second.stop();
  await database.set(["a"], 1);
}

async function upgradeHeld(main: string): Promise<void> {
  // The leader must change only when the test moves it, since the first new one raises the version.
  await using cluster = await Cluster.startSteady([
    ...SMALL_LOG,
    ...holding(LAST_RELEASE_OLDEST_VERSION),
  ], {
    main,
  });
  await using writers = await startWriters(cluster, main);
  const [leader, first, second] = await leaderFirst(cluster);
  using database = await openRemote(first.url);
  await database.set(["a"], 1);
  assertEquals(await versionAt(first), LAST_RELEASE_OLDEST_VERSION);
  const upgraded = { cluster, main: NODE_MAIN, flags: holding(STATE_VERSIONS.latest) };

  // A new follower installs a snapshot of the old version, and forwards writes to the old leader.
  await beAway(first, upgraded);
  await writers.more(100);
  assertEquals(await versionAt(first), LAST_RELEASE_OLDEST_VERSION);

  // The old members follow the rise in spite of their setting, also after a restart with it.
  await first.client.moveLeader(first.id);
  await writers.more(100);
  await cluster.settled();
  for (const node of cluster.nodes) {
    assertEquals(await versionAt(node), OLDEST_RUNNING_VERSION.state);
  }
  await beAway(second, { cluster, main });
  await second.client.moveLeader(second.id);
  await writers.more(100);

  for (const node of [leader, second]) await beAway(node, upgraded);
  assertEquals((await database.get(["a"])).value, 1);
  await database.delete(["a"]);
  await assertNoWriteLost(cluster, writers);
  for (const node of cluster.nodes) {
    await until("the latest version", async () => await versionAt(node) === STATE_VERSIONS.latest);
  }
}

async function downgrade(main: string): Promise<void> {
  await using cluster = await Cluster.start([
    ...SMALL_LOG,
    ...holding(LAST_RELEASE_CLUSTER_VERSION),
  ]);
  await using writers = await startWriters(cluster, main);
  const [leader, first, second] = await leaderFirst(cluster);
  assertEquals(await versionAt(leader), LAST_RELEASE_CLUSTER_VERSION);
  // The release opens today's directories. The first two members also get a snapshot of today's code.
  for (const node of [first, second, leader]) await beAway(node, { cluster, main });
  await assertNoWriteLost(cluster, writers);
}

function holding(version: number): readonly string[] {
  return ["--cluster-version-max", `${version}`];
}

/** Starts clients of today and of the release whose program is `main`, and waits for their first writes. */
async function startWriters({ urls }: Cluster, main: string): Promise<Writers> {
  const then: { connect: typeof connect } = await importBundled(main, "client/mod.ts");
  await using stack = new AsyncDisposableStack();
  const writers = stack.use(new Writers({ urls, releases: [connect, then.connect] }));
  await writers.more(100);
  stack.move();
  return writers;
}

async function leaderFirst(cluster: Cluster): Promise<[ServedNode, ServedNode, ServedNode]> {
  const leader = await cluster.leader();
  const [first, second] = cluster.nodes.filter((node) => node !== leader);
  return [leader, first!, second!];
}

/** Stops the writers after some more writes, and compares each node's own state with their record. */
async function assertNoWriteLost(cluster: Cluster, writers: Writers): Promise<void> {
  await writers.more(100);
  await writers.stop();
  await cluster.settled();
  assertGreater(writers.book.size, 50);
  for (const node of cluster.nodes) {
    assertEquals(await contentsOf(node, { consistency: "stale" }), writers.book);
  }
}

async function versionAt({ client }: ServedNode): Promise<number> {
  return (await client.status()).clusterVersion!;
}

/** Stops a node until only a snapshot can update it, and starts it with `main` and `flags`. */
async function beAway(
  node: ServedNode,
  { cluster, main, flags = [] }: {
    readonly cluster: Cluster;
    readonly main: string;
    readonly flags?: readonly string[];
  },
): Promise<void> {
  const { revision = 1, lastIndex = 0 } = await node.status();
  // The smaller the state, the sooner the next snapshot.
  await node.client.compact(revision);
  assertEquals(await node.stop(), { code: 0, signal: null });
  // The log is kept back to the older of two snapshots.
  const older = await snapshotAfter(lastIndex, cluster);
  await snapshotAfter(older, cluster);
  node.main = main;
  node.start(flags);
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
