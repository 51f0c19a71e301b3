// What programs of etcd need besides keys: limits, the members before a login, probes and nightly jobs.

import { createHash } from "node:crypto";
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { concatBytes } from "@raftkv/core/bytes";
import { IDS, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { Gateway } from "../../support/etcd/gateway.ts";
import { GrpcClient } from "../../support/etcd/grpc.ts";
import { slow } from "../../support/needs.ts";

function putsOf(count: number, value = "") {
  return {
    success: Array.from({ length: count }, (_, at) => ({ request_put: { key: `k${at}`, value } })),
  };
}

const TOO_MANY = "etcdserver: too many operations in txn request";
const TOO_LARGE = "etcdserver: request is too large";
const RAISED = { "etcd-txn-ops-max": "1024", "etcd-request-bytes-max": "4000000" };

Deno.test("transaction operation and byte limits default to etcd's, and --etcd-* settings raise them", async () => {
  await using site = new InProcessCluster();
  for (const [id, settings] of [["usual", {}], ["raised", RAISED]] as const) {
    using etcd = new Gateway((await site.start({ id, data: ":memory:", ...settings })).url);
    const requests = [putsOf(128), putsOf(129), putsOf(2, "x".repeat(1_000_000))];
    const replies = await Promise.all(requests.map((request) => etcd.call("txn", request)));
    const expected = id === "usual" ? [undefined, TOO_MANY, TOO_LARGE] : Array(3).fill(undefined);
    assertEquals(replies.map(({ message }) => message), expected);
    const value = "x".repeat(1_572_865);
    assertEquals((await etcd.call("put", { key: "k", value })).message, TOO_LARGE);
  }
});

Deno.test(
  "[system] with raised limits, every member accepts the largest transaction and rejects a larger one",
  slow,
  async () => {
    await using site = new InProcessCluster();
    const nodes = await site.startMembers(IDS, RAISED);
    await site.connect(nodes[0]!).put("ready", true);
    for (const { url } of nodes) {
      using etcd = new GrpcClient(url);
      assertEquals((await etcd.call("txn", putsOf(1_024, "x".repeat(3_880)))).message, undefined);
      assertEquals((await etcd.call("txn", putsOf(1_025))).message, TOO_MANY);
      // In the log each of these keys also has the end of its range.
      const deletion = (at: number) => ({ request_delete_range: { key: `${at}`.padEnd(16_000) } });
      const deletions = { success: Array.from({ length: 200 }, (_, at) => deletion(at)) };
      assertEquals((await etcd.call("txn", deletions)).message, TOO_LARGE);
    }
    for (const node of nodes) assertEquals(await site.connect(node).count({ prefix: "k" }), 1_024);
  },
);

async function post(url: string, body = "{}", headers = {}) {
  const response = await fetch(url, { method: "POST", body, headers });
  return { status: response.status, text: await response.text() };
}

Deno.test("a gateway body above the size limit gets an etcd-style error that states the limit", async () => {
  await using kv = await RaftKV.open({
    directory: ":memory:",
    listen: "127.0.0.1:0",
    appProtectsApi: true,
  });
  const { node } = kv;
  const init = { method: "POST", body: " ".repeat(3_145_729) };
  for (const send of [fetch, node.handler()]) {
    const { code, message } = await (await send(new Request(`${node.url}/v3/kv/put`, init))).json();
    assertEquals([code, message.includes("3,145,728")], [8, true]);
  }
});

Deno.test("MemberList requires a token unless --etcd-open-member-list is on, and the error names that flag", async () => {
  await using site = new InProcessCluster();
  const closed = await site.start({ ...site.closed, id: "closed" });
  const { text } = await post(`${closed.url}/v3/cluster/member/list`);
  assertMatch(text, /user name is empty.*--etcd-open-member-list on/);
  const { url } = await site.start({ ...site.closed, id: "open", "etcd-open-member-list": "on" });
  assertStringIncludes((await post(`${url}/v3/cluster/member/list`)).text, url);
  for (const path of ["maintenance/status", "maintenance/snapshot", "maintenance/defragment"]) {
    assertStringIncludes((await post(`${url}/v3/${path}`)).text, "user name is empty");
  }
});

Deno.test("RoleList names the roles to whoever may list them", async () => {
  await using site = new InProcessCluster();
  const list = async ({ url }: { url: string }, headers = {}) => {
    const { status, text } = await post(`${url}/v3/auth/role/list`, "{}", headers);
    return JSON.parse(text).roles ?? status;
  };
  assertEquals(await list(await site.start({ id: "open", data: ":memory:" })), ["root"]);
  const { node, root, token } = await site.withTenant();
  const names = (await root.auth.roles()).map(({ name }) => name);
  assertEquals([names.length, await list(node, { authorization: site.root })], [2, names]);
  assertEquals([await list(node, { authorization: token }), await list(node)], [403, 400]);
});

Deno.test("a prefix-limited token cannot read another tenant's lease, list all leases or download a snapshot", async () => {
  await using site = new InProcessCluster();
  const { node, root, token } = await site.withTenant();
  using etcd = new Gateway(node.url, { token });
  for (const [key, code] of [["own/key", undefined], ["other/key", 7]] as const) {
    const { id } = await root.lease({ ttl: 600 });
    await root.put(key, 1, { lease: id });
    assertEquals((await etcd.call("timeToLive", { ID: id })).code, code);
  }
  assertEquals((await etcd.call("leases")).code, 7);
  const backup = await post(`${node.url}/v3/maintenance/snapshot`, "{}", { authorization: token });
  assertEquals(backup.status, 403);
});

Deno.test("Maintenance.Snapshot streams a backup with etcd's padding and SHA-256 trailer, which raftkv can restore", async () => {
  await using site = new InProcessCluster();
  const node = await site.start();
  await site.connect(node).put("large", "x".repeat(300_000));
  assertEquals((await post(`${node.url}/v3/maintenance/defragment`)).status, 200);
  const { text } = await post(`${node.url}/v3/maintenance/snapshot`);
  const results = text.trim().split("\n").map((line) => JSON.parse(line).result);
  assertEquals(results.findIndex((each) => each.remaining_bytes === undefined), results.length - 1);
  const file = concatBytes(results.map(({ blob }) => Uint8Array.fromBase64(blob)));
  const sha256Of = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest("hex");
  assertEquals([file.length % 512, file.subarray(-32).toHex()], [
    32,
    sha256Of(file.subarray(0, -32)),
  ]);

  const path = site.path("etcd.db");
  const inspect = (bytes: Uint8Array) => {
    Deno.writeFileSync(path, bytes);
    return raftkv(["snapshot", "inspect", path]);
  };
  assertStringIncludes((await inspect(file.subarray(0, -1))).stderr, "Unexpected data");
  assertStringIncludes((await inspect(file.with(-1, ~file.at(-1)!))).stderr, "Unexpected data");
  assertStringIncludes((await inspect(file)).stdout, sha256Of(file));
  const place = ["--data", site.path("n2"), "--id", "n2", "--cluster", "n2=http://127.0.0.1:1"];
  assertEquals((await raftkv(["snapshot", "restore", path, ...place])).code, 0);
  assertEquals(await site.connect(await site.start({ id: "n2" })).count({ prefix: "large" }), 1);
});

async function get(url: string): Promise<[number, string]> {
  const response = await fetch(url);
  return [response.status, await response.text()];
}

Deno.test("/health, /livez and /readyz accept etcd's parameters, and ?verbose lists each check", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ ...site.closed, data: ":memory:" });
  await site.connect(node, { token: site.root }).put("ready", true);
  const lines = "[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\nok\n";
  assertEquals(await get(`${node.url}/readyz?verbose`), [200, lines]);
  const paths = [
    "health?exclude=NOSPACE&exclude=CORRUPT&serializable=true",
    "livez?verbose",
    "livez/serializable_read",
    "readyz/data_corruption",
    "readyz/non_learner",
  ];
  for (const path of paths) assertEquals((await get(`${node.url}/${path}`))[0], 200, path);
  assertEquals((await get(`${node.url}/readyz?verbos`))[0], 400);
});

Deno.test("a node without a leader passes only the health checks that do not need a leader", async () => {
  await using site = new InProcessCluster();
  const { url } = await site.startAt("n1", { cluster: site.list(["n1", "n2"]) });
  const statuses = {
    "health?serializable=true": 200,
    "health?serializable=false": 503,
    "readyz?exclude=linearizable_read&exclude=serializable_read": 200,
    "readyz/linearizable_read": 503,
    "readyz/data_corruption": 200,
  };
  for (const [path, status] of Object.entries(statuses)) {
    assertEquals((await get(`${url}/${path}`))[0], status, path);
  }
  assertStringIncludes(
    (await get(`${url}/readyz?verbose`))[1],
    "[-]linearizable_read failed: no_leader",
  );
});
