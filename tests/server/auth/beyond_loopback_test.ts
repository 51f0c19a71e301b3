// A node that listens beyond loopback requires tokens, unless a setting says otherwise.

import { assertEquals, assertMatch, assertRejects, assertThrows } from "@std/assert";
import { existsSync } from "@std/fs/exists";
import { KvError } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { ConfigError, loadNodeConfig, type RunningNode, startNodeOn } from "@raftkv/server";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";
import { EXPOSED_HOST } from "./exposed_host.ts";

const OPEN = { "allow-unauthenticated": "localhost" };
const REMEDIES = /RAFTKV_ROOT_TOKEN or --root-token-file.*locks out.*--allow-unauthenticated/;

/** Starts a node that believes that it listens on all addresses. */
async function startExposed(
  site: InProcessCluster,
  name: string,
  given: Record<string, string> = {},
): Promise<RunningNode & AsyncDisposable> {
  const flags = {
    listen: `0.0.0.0:${site.port(name)}`,
    advertise: site.url(name),
    data: site.path(name),
    "secret-file": site.path("secret"),
    "tls-mode": "off",
    ...given,
  };
  const node = await startNodeOn(EXPOSED_HOST, loadNodeConfig({ flags, env: {}, file: null }));
  return Object.assign(node, { [Symbol.asyncDispose]: () => node.close() });
}

async function assertRefused(starting: Promise<AsyncDisposable>, problem: string): Promise<void> {
  const started = starting.then((node) => node[Symbol.asyncDispose]());
  assertMatch((await assertRejects(() => started, ConfigError, problem)).message, REMEDIES);
}

/** Enables authentication as `raftkv auth enable` does, and returns the root token. */
async function enableAuth(site: InProcessCluster, node: RunningNode): Promise<string> {
  const { token } = await site.connect(node).auth.createToken("root", { roles: ["root"] });
  await site.connect(node, { token }).auth.configure({ enabled: true });
  return token;
}

Deno.test("a node beyond loopback founds no store without a root token, and creates no directory", async () => {
  await using site = new InProcessCluster();
  await assertRefused(startExposed(site, "n1"), "the new store");
  await assertRefused(startExposed(site, "n1", { cluster: site.list() }), "the new store");
  await assertRefused(startExposed(site, "n1", { data: ":memory:" }), "the new store");
  assertEquals(existsSync(site.path("n1")), false);
});

Deno.test("an embedded node beyond loopback names its options as the remedies", async () => {
  const options = {
    directory: ":memory:",
    listen: "192.0.2.1:0",
    secret: "a secret that all the members share",
  };
  const { message } = await assertRejects(() => RaftKV.open(options), ConfigError);
  assertMatch(message, /^listen: .*`rootToken` or `rootTokenFile`.*`allowUnauthenticated`/);
});

for (const place of ["log", "snapshot"]) {
  Deno.test(
    `a node beyond loopback restarts only if its ${place} has authentication on`,
    heavy,
    async () => {
      await using site = new InProcessCluster();
      const save = async (node: RunningNode, token: string) => {
        if (place === "log") return;
        const init = { method: "POST", headers: { authorization: `Bearer ${token}` } };
        assertEquals((await node.fetch(new Request(`${node.url}/v1/snapshot`, init))).status, 200);
      };
      const first = await site.startAt("n1");
      await site.connect(first).put("a", 1);
      await first.close();
      await assertRefused(startExposed(site, "n1"), "its store has authentication off");

      let token: string;
      {
        await using open = await startExposed(site, "n1", OPEN);
        assertEquals((await site.connect(open).get("a"))?.value, 1);
        token = await enableAuth(site, open);
        await save(open, token);
      }
      {
        await using closed = await startExposed(site, "n1");
        const root = site.connect(closed, { token });
        assertEquals((await root.get("a"))?.value, 1);
        const disable = () => root.auth.configure({ enabled: false });
        await assertRejects(disable, KvError, "--allow-unauthenticated");
      }
      {
        await using open = await startExposed(site, "n1", OPEN);
        await site.connect(open, { token }).auth.configure({ enabled: false });
      }
      await assertRefused(startExposed(site, "n1"), "its store has authentication off");
    },
  );
}

Deno.test(
  "a node beyond loopback joins only a cluster with tokens, and stays closed if another node disables them",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const first = await site.start();
    await site.connect(first).put("a", 1);
    const join = { join: first.url };
    await assertRefused(startExposed(site, "n2", join), "its cluster has authentication off");
    assertEquals((await site.connect(first).members()).members.length, 1);

    const token = await enableAuth(site, first);
    await using second = await startExposed(site, "n2", join);
    const root = site.connect(first, { token });
    await until(
      "the promotion",
      async () => (await root.members()).members.every(({ role }) => role === "voter"),
    );
    await root.auth.configure({ enabled: false });
    // This linearizable read makes the second node apply the change.
    assertEquals((await site.connect(second, { token }).get("a"))?.value, 1);
    assertEquals((await site.connect(first).get("a"))?.value, 1);
    const error = await assertRejects(() => site.connect(second).get("a"), KvError);
    assertEquals(error.code, "unauthenticated");
    assertMatch(error.message, /beyond loopback/);
  },
);

Deno.test("--allow-unauthenticated takes host names, and no value that looks like a switch", () => {
  const load = (value: string) =>
    loadNodeConfig({ flags: { "allow-unauthenticated": value }, env: {}, file: null });
  assertEquals(load("KV.test, 10.0.0.1,*").allowUnauthenticated, ["kv.test", "10.0.0.1", "*"]);
  for (const value of ["", "off", "false", "0", "true", "a,", "a:8001", "http://a", "*.test"]) {
    assertThrows(() => load(value), ConfigError, "Expected host names");
  }
});
