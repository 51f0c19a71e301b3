import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import { connect, type ConnectOptions, type Fetch, KvError } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { createAuthority } from "@raftkv/transport/issue";
import { failure, FakeCluster } from "../../support/client/fake_cluster.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

/** Returns a cluster with URLs of its own. */
function clusterAt(host: string, { size = 1, clusterId = host } = {}): FakeCluster {
  const cluster = new FakeCluster(size);
  for (const node of cluster.nodes) node.url = `http://${host}-${node.id}.test`;
  cluster.clusterId = clusterId;
  return cluster;
}

/** Sends each request to the cluster that has the URL. */
const network = (...clusters: readonly FakeCluster[]): Fetch => (url, init) =>
  (clusters.find(({ urls }) => urls.some((each) => url.startsWith(`${each}/`))) ?? clusters[0]!)
    .fetch(url, init);

function connected(options: Pick<ConnectOptions, "endpoints" | "fetch"> & Partial<ConnectOptions>) {
  const time = new VirtualTime();
  // Selects the first endpoint, then waits half of the maximum.
  let asked = 0;
  const random = () => asked++ === 0 ? 0 : 0.5;
  return { time, kv: connect({ timers: time, random, fetchOnce: options.fetch!, ...options }) };
}

const pause = (time: VirtualTime, ms: number) =>
  time.run(new Promise<void>((resolve) => void time.after(ms, resolve)));

Deno.test("a discovered address that never responds delays no request", async () => {
  const cluster = new FakeCluster();
  cluster.leader = "n2";
  cluster.fault = ({ node }) => node.id === "n1" ? null : "hang";
  const [given = ""] = cluster.urls;
  const { time, kv } = connected({ endpoints: [given], fetch: cluster.fetch });
  for (let request = 0; request < 100; request++) {
    const startMs = time.nowMs();
    await time.run(kv.put("x", request));
    assertEquals(time.nowMs() - startMs, 0, `request ${request}`);
    await pause(time, 1_000);
  }
  assertEquals(kv.endpoints, cluster.urls);
  cluster.fault = () => null;
  await pause(time, 30_000);
  await time.run(kv.put("x", 1));
  await time.settle();
  await time.run(kv.put("x", 2));
  const last = cluster.arrivals.filter(({ method }) => method === "PUT").at(-1);
  assertEquals(last?.node.id, "n2", "it is asked once it answers");
  await kv.close();
  assertEquals(time.pending, 0);
});

Deno.test("no write goes to a discovered address that belongs to another cluster", async () => {
  const [meant, other] = [clusterAt("meant", { size: 2 }), clusterAt("other", { size: 2 })];
  // The second node reports a URL that belongs to another host from the client's view.
  meant.leader = other.leader = "n2";
  meant.nodes[1]!.url = other.urls[1]!;
  // Two new clusters give their sessions the same ids.
  other.sessions.set("s1", new Map());
  const fetch = network(other, meant);
  const { time, kv } = connected({ endpoints: [meant.urls[0]!], fetch });
  for (let request = 0; request < 5; request++) {
    await time.run(kv.put("x", request));
    await pause(time, 60_000);
  }
  assertEquals([meant.applied.length, other.applied.length], [5, 0]);
  assert(other.arrivals.length > 0);
  await kv.close();
});

Deno.test("endpoints of two clusters are refused before anything is written", async () => {
  for (const first of [0, 0.9]) {
    const [one, other] = [clusterAt("one"), clusterAt("other")];
    const endpoints = [...one.urls, ...other.urls];
    const options = { endpoints, fetch: network(one, other), random: () => first, discover: false };
    const { time, kv } = connected(options);
    for (let attempt = 0; attempt < 2; attempt++) {
      const error = await assertRejects(
        () => time.run(kv.put("x", 1)),
        KvError,
        "one-n1.test belongs",
      );
      assertEquals([error.code, error.outcome], ["different_clusters", "not_applied"]);
      assertEquals(error.retryable, false);
    }
    await assertRejects(() => time.run(kv.get("x")), KvError, "other-n1.test to");
    assertEquals([one.applied, other.applied], [[], []]);
    // The same client works again once the endpoint is corrected.
    other.clusterId = "one";
    await time.run(kv.put("x", 1));
    await kv.close();
  }
});

Deno.test("no write goes to another cluster's node that comes up after the client's own node died", async () => {
  const [one, other] = [clusterAt("one"), clusterAt("other")];
  other.fault = () => "refuse";
  const endpoints = [...one.urls, ...other.urls];
  const { time, kv } = connected({ endpoints, fetch: network(one, other), discover: false });
  await time.run(kv.put("x", 1));
  one.fault = () => "refuse";
  other.fault = () => null;
  other.sessions.set("s1", new Map());
  const error = await assertRejects(() => time.run(kv.put("x", 2)), KvError);
  assertEquals([error.code, error.outcome], ["different_clusters", "not_applied"]);
  assertEquals(other.applied, []);
  // The same happens while a restored cluster starts, so a queue's listener tries again.
  assertEquals(error.retryable, true);
  [one.clusterId, one.fault] = ["other", () => null];
  await time.settle();
  await time.run(kv.put("x", 3));
  await kv.close();
});

Deno.test("a cluster that was restored under the same addresses is used again", async () => {
  const cluster = new FakeCluster();
  const { time, kv } = connected({ endpoints: cluster.urls, fetch: cluster.fetch });
  await time.run(kv.put("x", 1));
  cluster.clusterId = "restored";
  cluster.sessions.clear();
  cluster.fault = ({ node }) => node.id === "n2" ? "refuse" : null;
  await time.run(kv.put("x", 2));
  cluster.fault = () => null;
  await pause(time, 1_000);
  await time.run(kv.put("x", 3));
  assertEquals(cluster.applied.length, 3);
  await kv.close();
});

Deno.test("a write with a short timeout succeeds although one endpoint is unresponsive", async () => {
  const cluster = new FakeCluster();
  cluster.fault = ({ node }) => node.id === "n3" ? "hang" : null;
  const { time, kv } = connected({ endpoints: cluster.urls, fetch: cluster.fetch });
  await time.run(kv.put("x", 1, { timeoutMs: 300 }));
  assertEquals(cluster.applied.length, 1);
  assert(time.nowMs() <= 100, `${time.nowMs()} of 300 ms`);
  await kv.close();
});

Deno.test("an unresponsive endpoint delays the first write by at most 500 ms, and later writes not at all", async () => {
  const cluster = new FakeCluster();
  cluster.fault = ({ node }) => node.id === "n3" ? "hang" : null;
  const { time, kv } = connected({ endpoints: cluster.urls, fetch: cluster.fetch });
  await time.run(kv.put("x", 1));
  assert(time.nowMs() <= 500, `${time.nowMs()} ms`);
  for (let request = 0; request < 20; request++) {
    const startMs = time.nowMs();
    await time.run(kv.put("x", request));
    assertEquals(time.nowMs() - startMs, 0);
    await pause(time, 10_000);
  }
  await kv.close();
});

Deno.test("a client switches to a recovered cluster when the old one loses quorum, and fails if it regains it", async () => {
  const old = clusterAt("site", { size: 3 });
  const recovered = clusterAt("site", { clusterId: "recovered" });
  let route = network(old);
  const { time, kv } = connected({ endpoints: old.urls, fetch: (url, init) => route(url, init) });
  await time.run(kv.put("x", 1));
  route = network(recovered, old);
  await time.run(kv.put("x", 2));
  await pause(time, 60_000);
  assertEquals((await time.run(kv.get("x")))?.value, 2);

  old.fault = () => {
    const response = failure("no_leader");
    response.headers.set("RaftKV-Cluster", "site");
    return response;
  };
  await time.run(kv.put("x", 3));
  assertEquals([old.applied.length, recovered.applied.length], [2, 1]);

  old.fault = () => null;
  await pause(time, 60_000);
  await time.run(kv.get("x"));
  await assertRejects(() => time.run(kv.put("x", 4)), KvError, "different clusters");
  await kv.close();
});

Deno.test("a write whose response was lost is not retried once the cluster id has changed", async () => {
  const cluster = new FakeCluster(1);
  const { time, kv } = connected({ endpoints: cluster.urls, fetch: cluster.fetch });
  await time.run(kv.put("x", 1));
  cluster.fault = () => {
    cluster.clusterId = "restored";
    cluster.fault = () => null;
    return "lose_reply";
  };
  const error = await assertRejects(() => time.run(kv.put("x", 2)), KvError);
  assertEquals([error.outcome, cluster.applied.length], ["unknown", 2]);
  await kv.close();
});

Deno.test("a client whose endpoints are all https discovers no http URL", async () => {
  const [secure, other, plain] = ["https://n1.test", "https://n2.test", "http://n3.test"];
  for (
    const [endpoints, expected] of [
      [[secure], [secure, other]],
      [["HTTPS://n1.test/"], [secure, other]],
      [[secure, plain], [plain, secure, other]],
      [[plain], [plain, secure, other]],
    ] as const
  ) {
    const cluster = new FakeCluster();
    cluster.nodes.forEach((node, at) => node.url = [secure, other, plain][at]!);
    cluster.leader = "n3";
    const { time, kv } = connected({ endpoints, fetch: cluster.fetch });
    for (let request = 0; request < 5; request++) {
      await time.run(kv.put("x", request));
      await pause(time, 1_000);
    }
    const dialed = new Set(cluster.arrivals.map(({ node }) => node.url));
    assertEquals([...dialed].toSorted(), [...expected]);
    await time.run(kv.close());
  }
});

Deno.test("a client with a CA refuses an http endpoint beyond loopback", async () => {
  const tls = { ca: createAuthority().cert };
  for (const plain of ["http://10.0.0.1:8001", " HTTP://kv.test/", "http://localhost.test"]) {
    const options = { endpoints: ["https://kv.test", plain], tls };
    assertThrows(() => connect(options), TypeError, "with a CA certificate: Use https");
    await assertRejects(() => openKv(options), TypeError, "with a CA certificate: Use https");
  }
  const endpoints = ["http://localhost:1", "http://127.2:1", "http://[::1]:1", "https://kv.test"];
  await connect({ endpoints, tls }).close();
});

Deno.test("a client with a CA discovers no http URL beyond loopback", async () => {
  const urls = ["http://127.0.0.1:1", "http://127.0.0.2:1", "http://n3.test"];
  const cluster = new FakeCluster();
  cluster.nodes.forEach((node, at) => node.url = urls[at]!);
  cluster.leader = "n3";
  // A custom fetch excludes `tls`, so this is the option of the command line.
  const options = { endpoints: urls.slice(0, 1), fetch: cluster.fetch, hasCa: true };
  const { time, kv } = connected(options);
  for (let request = 0; request < 5; request++) {
    await time.run(kv.put("x", request));
    await pause(time, 1_000);
  }
  const dialed = new Set(cluster.arrivals.map(({ node }) => node.url));
  assertEquals([...dialed].toSorted(), urls.slice(0, 2));
  await time.run(kv.close());
});
