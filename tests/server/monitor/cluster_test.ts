import { assert, assertEquals, assertMatch, assertNotMatch, assertObjectMatch } from "@std/assert";
import { openKv } from "@raftkv/denokv";
import { Cluster } from "../../support/harness/processes/cluster.ts";
import type { ServedNode } from "../../support/harness/processes/served_node.ts";
import { until } from "../../support/harness/until.ts";
import { deployed, QUERIES, RULES } from "./deployed.ts";
import { promtool } from "./promtool.ts";
import { ask, put, scrape } from "./scrape.ts";
import { needs, slow } from "../../support/needs.ts";

interface Scene {
  readonly cluster: Cluster;
  readonly leader: ServedNode;
  readonly follower: ServedNode;
}
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

const PUTS = 'raftkv_server_requests_total{method="PUT",route="/v1/kv/{key}",code="200"}';

Deno.test(
  "[system] metrics, health probes and logs reflect the state of a running cluster",
  slow,
  async (test) => {
    using files = new TemporaryDirectory();
    const secret = files.write("secret", crypto.randomUUID());
    const flags = ["--log-level", "debug", "--secret-file", secret];
    await using cluster = await Cluster.startSteady(flags, {
      runtimeFlagsOf: () => [`--allow-read=${files.path}`],
    });
    const leader = await cluster.leader();
    const follower = cluster.nodes.find((node) => node !== leader)!;
    const step = (name: string, run: (scene: Scene) => Promise<void>) =>
      test.step(name, () => run({ cluster, leader, follower }));
    await step("writes move counters, histograms and gauges", countsWrites);
    await step("the watcher gauge counts watches while they are open", countsWatches);
    await step(
      "the Grafana dashboard and alert rules use only metrics and labels that a node serves",
      namesAgree,
    );
    await test.step({
      ...needs("promtool").step("promtool accepts the metrics"),
      fn: async () => {
        await promtool(["check", "metrics"], (await ask(follower, "/metrics")).text);
      },
    });
    await step(
      "a write can be traced to the leader's log line by its revision or idempotency key",
      followsWhileOpen,
    );
    const root = await tokenFor(cluster.nodes[0]!, "root");
    await step(
      "with authentication on, a write can be traced by request id, and logs and metrics leak no secret",
      (scene) => followsWhileClosed(scene, root),
    );
    await step(
      "a node without a majority is live but not ready",
      (scene) => losesMajority(scene, root),
    );
  },
);

async function countsWrites({ cluster, leader, follower }: Scene): Promise<void> {
  await cluster.settled();
  const before = await scrape(follower);
  await put(follower);
  await ask(follower, "/v1/kv/absent");
  const revision = await put(follower);
  await cluster.settled();
  const after = await scrape(follower);
  assertObjectMatch(after, {
    [PUTS]: 2,
    'raftkv_server_requests_total{method="GET",route="/v1/kv/{key}",code="404"}': 1,
    'raftkv_server_request_duration_seconds_count{method="PUT",route="/v1/kv/{key}"}': 2,
    raftkv_mvcc_keys: 1,
    raftkv_mvcc_current_revision: revision,
    raftkv_server_has_leader: 1,
    raftkv_server_is_leader: 0,
    raftkv_auth_enabled: 0,
  });
  const growing = [
    "raftkv_server_proposals_committed_total",
    "raftkv_server_proposals_applied_total",
    "raftkv_server_apply_duration_seconds_sum",
    "raftkv_disk_wal_fsync_duration_seconds_sum",
    "raftkv_mvcc_db_total_size_in_use_in_bytes",
    "raftkv_disk_bound_bytes",
    "process_cpu_seconds_total",
  ];
  assertEquals(growing.filter((name) => !(after[name]! > before[name]!)), []);
  assert(after.raftkv_disk_used_bytes! > 0 && after.raftkv_network_connections! > 0);
  assertObjectMatch(await scrape(leader), { raftkv_server_is_leader: 1 });
  await reaches(leader, [`raftkv_network_peer_lag_entries{peer="${follower.id}"}`, 0]);
}

async function countsWatches({ follower }: Scene): Promise<void> {
  const stream = await fetch(`${follower.url}/v1/watch?prefix=a`);
  {
    await using _socket = await send(follower, [{ id: 1, op: "watch", prefix: "a" }]);
    await reaches(follower, ["raftkv_mvcc_watchers", 2]);
  }
  await stream.body?.cancel();
  await reaches(follower, ["raftkv_mvcc_watchers", 0]);
}

async function namesAgree({ follower }: Scene): Promise<void> {
  await using kv = await openKv({ endpoints: [follower.url], timeoutMs: 60_000 });
  void kv.cron("yearly", "0 0 1 1 *", () => {});
  const text = await until("the series of the schedule", async () => {
    const { text } = await ask(follower, "/metrics");
    return text.includes("raftkv_schedule_overdue_seconds{") && text;
  });
  const all = (source: string, pattern: RegExp) =>
    [...source.matchAll(pattern)].map((found) => found[1]!);
  const namesIn = (source: string) => all(source, /\b((?:raftkv|process)_\w+)/g);
  const served = new Set(namesIn(text));
  const used = namesIn(deployed("grafana.json") + deployed("alerts.yml"));
  assertEquals(used.filter((name) => !served.has(name)), []);
  for (const query of [...QUERIES, ...RULES.map(({ expr }) => expr)]) {
    const lines = text.split("\n").filter((line) => namesIn(query).includes(line.split("{")[0]!));
    const known = ["job", "instance", ...all(lines.join(), /(\w+)="/g)];
    const grouped = all(query, /(?:by|on) \((.*?)\)/g).flatMap((list) => list.split(", "));
    const labels = [...grouped, ...all(query, /(\w+)[=!~]+"/g)];
    assertEquals(labels.filter((label) => !known.includes(label)), [], query);
  }
}

async function followsWhileOpen({ leader, follower }: Scene): Promise<void> {
  const revision = await put(follower, { "x-request-id": "first" });
  await logs(follower, { event: "request", requestId: "first", revision, leader: leader.id });
  await logs(leader, { event: "applied", revision });
  await put(follower, { "idempotency-key": "second" });
  await logs(follower, { event: "request", requestId: "second" });
  await logs(leader, { event: "applied", requestId: "second" });
}

async function followsWhileClosed(
  { cluster, leader, follower }: Scene,
  root: string,
): Promise<void> {
  await ask(follower, "/v1/roles/scraper", { method: "PUT", body: '{"rights":["metrics"]}' });
  await ask(follower, "/v1/roles/reader", { method: "PUT", body: '{"read":[""]}' });
  const [scraper, reader] = [
    await tokenFor(follower, "scraper"),
    await tokenFor(follower, "reader"),
  ];
  await ask(follower, "/v1/auth", { method: "POST", body: '{"enabled":true}', ...bearing(root) });
  await reaches(follower, ["raftkv_auth_enabled", 1], bearing(scraper));
  assertEquals((await ask(follower, "/metrics")).status, 401);
  assertEquals((await ask(follower, "/metrics", bearing(reader))).status, 403);

  await put(follower, { ...bearing(root).headers, "x-request-id": "PUT" });
  await using _socket = await send(follower, [
    { id: 0, op: "authenticate", token: root },
    { id: 1, op: "put", key: "private-key", value: "private-value", requestId: "WebSocket" },
  ]);
  for (const requestId of ["PUT", "WebSocket"]) {
    await logs(follower, {
      event: "request",
      requestId,
      method: requestId,
      status: 200,
      token: "root",
    });
    await logs(leader, { event: "applied", requestId, level: "debug", node: leader.id });
  }
  for (const node of cluster.nodes) {
    assertNotMatch(
      JSON.stringify([node.heard, await scrape(node, bearing(scraper))]),
      /rkv_|private/,
    );
    for (const { report } of node.heard) {
      assertMatch(JSON.stringify(report), /"time":"[\dT:.-]{23}Z"/);
    }
  }
}

async function losesMajority({ cluster, leader, follower }: Scene, root: string): Promise<void> {
  const probes = () =>
    Promise.all(
      ["/livez", "/readyz", "/health"].map(async (path) => (await ask(follower, path)).status),
    );
  const changes = "raftkv_server_leader_changes_seen_total";
  const before = await scrape(follower, bearing(root));
  await leader.stop();
  await until(
    "a new leader",
    async () => (await scrape(follower, bearing(root)))[changes]! > before[changes]!,
  );
  await until("two nodes to be ready", async () => `${await probes()}` === "200,200,200");

  const other = cluster.running.find((node) => node !== follower)!;
  const body = JSON.stringify({ member: other.id });
  await ask(follower, "/cluster/leader", { method: "POST", body, ...bearing(root) });
  await other.kill();
  assertEquals((await probes()).slice(0, 2), [200, 503]);
  await until("the node to miss its leader", async () => `${await probes()}` === "200,503,503");
  assertEquals(JSON.parse((await ask(follower, "/readyz")).text).reason, "no_leader");
  await ask(follower, "/v1/kv/a?timeout=10", { method: "DELETE", ...bearing(root) });
  assertObjectMatch(await scrape(follower, bearing(root)), {
    raftkv_server_has_leader: 0,
    raftkv_server_proposals_failed_total: before.raftkv_server_proposals_failed_total! + 1,
    [`raftkv_network_active_peers{peer="${leader.id}"}`]: 0,
  });
  await logs(follower, { event: "peer_down", level: "info" });
}

function bearing(token: string): { readonly headers: Record<string, string> } {
  return { headers: { authorization: `Bearer ${token}` } };
}

/** The first token needs all members connected. */
function tokenFor(node: ServedNode, role: string): Promise<string> {
  const body = JSON.stringify({ name: role, roles: [role] });
  return until(
    "a token",
    async () => JSON.parse((await ask(node, "/v1/tokens", { method: "POST", body })).text).token,
  );
}

async function reaches(
  node: ServedNode,
  [series, value]: readonly [string, number],
  init: RequestInit = {},
): Promise<void> {
  await until(`${series} to be ${value}`, async () => (await scrape(node, init))[series] === value);
}

async function logs(node: ServedNode, fields: object): Promise<void> {
  await node.report(
    JSON.stringify(fields),
    (report) =>
      Object.entries(fields).every(([name, value]) => Reflect.get(report, name) === value),
  );
}

async function send(node: ServedNode, messages: readonly object[]): Promise<AsyncDisposable> {
  const socket = new WebSocket(`${node.url}/v1/ws`);
  const closed = new Promise((resolve) => socket.onclose = resolve);
  await Promise.race([closed, new Promise((resolve) => socket.onopen = resolve)]);
  socket.send(JSON.stringify(messages));
  return {
    async [Symbol.asyncDispose]() {
      socket.close();
      await closed;
    },
  };
}
