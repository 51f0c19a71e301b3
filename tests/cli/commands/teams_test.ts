// Teams that share a cluster: their namespaces, and the accidents between them.

import {
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { type Client, KvError } from "@raftkv/client";
import { namespacePrefix } from "@raftkv/client/namespace";
import { openKv } from "@raftkv/denokv";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { heavy } from "../../support/heavy.ts";
import { raftkv } from "../fake_surroundings.ts";

/** Starts a node, and returns clients and command lines of its root and of the tenant of `own/`. */
async function share(site: InProcessCluster) {
  const { node, root, token } = await site.withTenant();
  const shell = (token: string) => (line: string) =>
    raftkv(line.split(" "), { env: { RAFTKV_ENDPOINTS: node.url, RAFTKV_TOKEN: token } });
  const tenant = site.connect(node, { token }) as Client;
  return { node, root, token, tenant, asRoot: shell(site.root), asTenant: shell(token) };
}

Deno.test("role put --namespace grants that namespace's keys, database, locks and elections, and no other's", async () => {
  await using site = new InProcessCluster();
  const { node, token, tenant, asRoot } = await share(site);
  const { code, stderr } = await asRoot("role put own --namespace own --namespace b.c");
  assertEquals([code, stderr], [0, ""]);
  const setIn = async (database: string) => {
    await using kv = await openKv({ endpoints: [node.url], token, database, timeoutMs: 60_000 });
    await kv.set(["a"], 1);
  };
  const outcomes = { own: "ok", "b.c": "ok", "own-staging": "permission_denied" };
  for (const [name, expected] of Object.entries(outcomes)) {
    const key = `${name}/a`;
    const uses = [tenant.put(key, 1), tenant.lock(key), tenant.elect(key), setIn(name)];
    assertEquals(await Promise.all(uses.map(outcomeOf)), uses.map(() => expected), name);
  }
});

Deno.test("a namespace name must be a single plain path segment and not reserved", async () => {
  await using site = new InProcessCluster();
  const { root, asRoot } = await share(site);
  const before = await root.auth.roles();
  for (
    const name of ["", "deno", "raftkv", "a/", "a/b", "*", "..", "a%2F", "a\n", "a".repeat(65)]
  ) {
    assertThrows(() => namespacePrefix(name), TypeError, "Cannot use the namespace");
    assertEquals((await asRoot(`role put own --namespace=${name}`)).code, 2, name);
  }
  assertThrows(() => namespacePrefix(undefined as never), TypeError);
  assertEquals(await root.auth.roles(), before);
});

Deno.test("role put warns of removed permissions and of a prefix without a trailing slash", async () => {
  await using site = new InProcessCluster();
  const { asRoot } = await share(site);
  const put = (flags: string) => asRoot(`role put own ${flags}`);
  assertEquals((await put("--read * --write own/ --right audit")).stderr, "");
  assertEquals(JSON.parse((await put("--readwrite own/a/ --json")).stdout).warnings, [
    "the role has lost --read '*'",
    "the role has lost --write own/",
    "the role has lost --right audit",
  ]);
  assertMatch((await put("--readwrite own")).stderr, /^note: own does not end with a slash.*\n$/);
  assertMatch((await put('--read deno/a/["b"]')).stderr, /lost --write own\n.* no key of Deno KV/);
});

Deno.test("rollback skips keys whose lease the token may not use, restores the rest, and exits 1", async () => {
  await using site = new InProcessCluster();
  const { root, tenant, asTenant } = await share(site);
  const lease = await root.lease({ ttl: 600 });
  for (const key of ["other", "own/b", "own/c"]) await root.put(key, 1, { lease });
  await root.put("own/d", 1, { lease: await root.lease({ ttl: 600 }) });
  const { revision: to } = await root.put("own/a", 1);
  const line = `rollback own/ --to ${to} --yes`;
  const rollBack = async () =>
    tenant.applyRollback(await tenant.planRollback({ prefix: "own/", to }));
  // A token that may read the whole lease is refused only when it writes.
  for (const read of ["", "own/"]) {
    await root.auth.putRole("own", { read: [read], write: ["own/"] });
    await root.deleteRange({ prefix: "own/" });
    const { code, stdout } = await asTenant(line);
    assertMatch(`${code} ${stdout}`, /^1 skip own\/b: the token may not use its lease/);
    assertStringIncludes(stdout, "rolled back 2 keys and skipped 2");
    const skipped = ["own/b", "own/c"].map((key) => ({ key, reason: "lease_forbidden" as const }));
    assertEquals((await rollBack()).skipped, skipped);
    assertEquals((await asTenant(line)).code, 1);
  }
  assertEquals((await asTenant(`${line} --dry-run`)).code, 1);
  await root.auth.putRole("own", { read: [""], write: ["other"] });
  await assertRejects(rollBack, KvError, 'may not write the key "own/b"');
});

Deno.test(
  "put errors, health, du and status point to leases when leases have filled the quota",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start({ data: ":memory:", "quota-bytes": "1MiB" });
    const request = { method: "POST", body: '{"ttl": 86400}' };
    const grant = async () =>
      (await node.fetch(new Request(`${node.url}/v1/leases`, request))).text();
    const kv = site.connect(node) as Client;
    await kv.put("a", "v".repeat(800_000));
    while ((await kv.status()).memory!.level !== "full") {
      await Promise.all(Array.from({ length: 50 }, grant));
    }
    await assertRejects(() => kv.put("b", 1), KvError, "revoke leases");
    const said = { health: /leases \(they take 0\.2 MiB/, du: /leases take \d/, status: /leases/ };
    for (const [command, expected] of Object.entries(said)) {
      const { stdout, stderr } = await raftkv([command, "--node", node.url]);
      assertMatch(stdout + stderr, expected);
    }
  },
);
