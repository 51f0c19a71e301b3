// A cluster that changes between the last release and today's code, node by node, while clients of both write.

import { assertEquals, assertGreater, assertLessOrEqual } from "@std/assert";
import { connect, type ConnectOptions } from "@raftkv/client";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { deriveCa } from "@raftkv/embed";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { contentsOf } from "../process/contents.ts";
import { NODE_MAIN, type ServedNode } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import {
  historyOf,
  importBundled,
  LAST_RELEASE,
  LAST_RELEASE_CLUSTER_VERSION,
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
  "[system] with derived certificates, a rolling upgrade and a downgrade lose and duplicate no write",
  needs(historyOf(LAST_RELEASE)),
  () => withRelease(LAST_RELEASE, ({ main }) => upgradeAndDowngradeWithTls(main)),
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

async function upgradeAndDowngradeWithTls(main: string): Promise<void> {
  using files = new TemporaryDirectory();
  const secret = crypto.randomUUID();
  const credentials = { tls: { ca: deriveCa(secret) } };
  await using cluster = await Cluster.start([
    ...holding(LAST_RELEASE_CLUSTER_VERSION),
    ...["--tls-mode", "required", "--secret-file", files.write("secret", secret)],
  ], { main, hasTls: true, credentials, runtimeFlagsOf: () => ["--allow-all"] });
  await using writers = await startWriters(cluster, main, credentials);
  for (const release of [NODE_MAIN, main]) {
    for (const node of cluster.nodes) {
      assertEquals(await node.stop(), { code: 0, signal: null });
      node.main = release;
      node.start();
      // Members of both releases follow it.
      await until(`${node.id} to lead`, () => node.client.moveLeader(node.id));
      await writers.more(50);
    }
  }
  await assertNoWriteLost(cluster, writers);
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
async function startWriters(
  { urls }: Cluster,
  main: string,
  credentials: Pick<ConnectOptions, "tls"> = {},
): Promise<Writers> {
  const then: { connect: typeof connect } = await importBundled(main, "client/mod.ts");
  await using stack = new AsyncDisposableStack();
  const writers = stack.use(new Writers({ urls, releases: [connect, then.connect], credentials }));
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
