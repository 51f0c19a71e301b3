// Each proxy of deploy/ in front of three nodes with TLS and tokens.

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { ConnectOptions, Kv } from "@raftkv/client";
import { electionTimeout, IDS, InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { raftkv } from "../cli/fake_surroundings.ts";
import { BrowserPage } from "../process/browser_page.ts";
import { Etcdctl, printed } from "../server/etcd/programs/etcdctl.ts";
import { clientOf } from "../server/membership/volumes.ts";
import { startSteady, STEADY } from "../server/steady_cluster.ts";
import { ETCDCTL } from "../support/etcd/servers.ts";
import { needs } from "../support/needs.ts";
import { ask } from "./ask.ts";
import { PROXIES, untilServing } from "./proxies.ts";

/** The nodes, and the URL of their proxy. */
interface Front {
  readonly site: InProcessCluster;
  readonly url: string;
}

function connect({ site, url }: Front, options: Partial<ConnectOptions>): Kv {
  return site.connect({ url }, { token: site.root, tls: { ca: site.read("ca.crt") }, ...options });
}

async function useKeysAndWatches(front: Front, options: Partial<ConnectOptions>): Promise<void> {
  const kv = connect(front, options);
  const { revision } = await kv.put("start", 0);
  const keys = ["w/a//b/../c", "w/%2F ?#ü", `w/${"ü".repeat(1_000)}`];
  const value = "v".repeat(1_000_000);
  const events = kv.watch({ prefix: "w/", revision: revision + 1 });
  for (const key of keys) {
    await kv.put(key, value);
    const { value: event } = await events.next();
    assertEquals(event?.type === "put" && event.entry.key, key);
    assert((await clientOf(front.site, "n1").get(key))?.value === value);
  }
  await events.return();
}

async function useGrpc({ site, url }: Front): Promise<void> {
  const flags = [`--cacert=${site.path("ca.crt")}`, `--user=root:${site.root}`];
  const etcdctl = new Etcdctl([new URL(url).origin], flags);
  const value = "v".repeat(1_400_000);
  const { header } = JSON.parse(await etcdctl.run("put grpc/small first -w json"));
  await using watch = etcdctl.start(`watch grpc/ --prefix --rev ${header.revision}`);
  await printed(watch, "first");
  assertEquals(await etcdctl.run("put grpc/large", value), "OK");
  await printed(watch, value);
  assertEquals(await etcdctl.run("lock job echo ran"), "ran");
  assertStringIncludes(await etcdctl.fail("get grpc/small --rev 999999"), "future revision");
}

async function saveBackup({ site, url }: Front): Promise<void> {
  const flags = [
    ...["--node", url, "--cacert", site.path("ca.crt")],
    ...["--token-file", site.path("root.token")],
  ];
  assertMatch((await raftkv(["snapshot", "save", site.path("backup"), ...flags])).stdout, /^saved/);
  assertEquals((await raftkv(["health", ...flags])).code, 0);
}

const DENO_KV = `
  const kv = await Deno.openKv(Deno.args[0]);
  const changes = kv.watch([["url"]]).getReader();
  await changes.read();
  await kv.set(["url"], Deno.args[0]);
  console.log((await changes.read()).value[0].value);
  Deno.exit();`;

async function useDenoKv({ site, url }: Front): Promise<void> {
  for (const database of [url, `${url}/`, `${url}/deno/app`, `${url}/deno/app/`]) {
    const args = ["eval", "--unstable-kv", "--cert", site.path("ca.crt"), DENO_KV, database];
    const env = { DENO_KV_ACCESS_TOKEN: site.root, NO_PROXY: "*", no_proxy: "*" };
    await using program = new Program(Deno.execPath(), args, { env });
    await program.ended;
    assertEquals(program.stdout.trim(), database, program.stderr);
  }
}

async function useDashboard({ site, url }: Front): Promise<void> {
  await using page = await BrowserPage.open(url, { ignoreHTTPSErrors: true });
  await page.fill("Token", site.root);
  await page.click("Sign in");
  await page.shows("#nodes", /leader/);
  for (const name of ["Keys", "greeting", "Edit"]) await page.click(name);
  await page.fill("Value", "2");
  await page.click("Save");
  await until("the write", async () => (await clientOf(site, "n1").get("greeting"))?.value === 2);
}

async function writeWithoutNode(front: Front): Promise<void> {
  await front.site.stop("n2");
  const kv = connect(front, { webSocket: false });
  for (let count = 0; count < 6; count++) await kv.increment("count");
  assertEquals((await kv.get("count"))?.value, 6);
}

/** nginx has no health check, so it avoids a node for a fixed time after a failed request. */
async function writeAfterRestarts(front: Front): Promise<void> {
  const { site, url } = front;
  await Promise.all([site.stop("n1"), site.stop("n3")]);
  for (const _id of IDS) {
    assertEquals((await ask(`${url}/livez`, { ca: site.read("ca.crt") })).status, 502);
  }
  await site.startMembers(IDS, electionTimeout(400, 800));
  await clientOf(site, "n1").put("restarted", 1);
  // A lease of 10 s has this time left when it is renewed.
  await connect(front, { timeoutMs: 6_666 }).put("restarted", 2);
}

for (const [name, { program, path, start }] of Object.entries(PROXIES)) {
  Deno.test(
    `[system] the client, etcdctl, backups, Deno KV and the dashboard work behind ${name}`,
    needs(program),
    async (t) => {
      // Traefik responds with 503 after a health check during an election, and etcdctl repeats no write.
      await using site = new InProcessCluster({ ...STEADY, security: "tls" });
      await startSteady(site);
      await clientOf(site, "n1").put("greeting", 1);
      const front = { site, url: `${site.url("proxy")}${path}` };
      const ca = site.read("ca.crt");
      await using proxy = start({ site, port: (id) => site.port(id) }, site.port("proxy"));
      await untilServing(proxy, { url: front.url, ca });

      await t.step("writes and watches work over a WebSocket", () => useKeysAndWatches(front, {}));
      await t.step(
        "writes and watches work over HTTP",
        () => useKeysAndWatches(front, { webSocket: false }),
      );
      await t.step({
        ...needs(ETCDCTL).step("etcdctl put, watch and lock work over gRPC"),
        fn: () => useGrpc(front),
      });
      await t.step("raftkv snapshot save and raftkv health succeed", () => saveBackup(front));
      await t.step("Deno.openKv", () => useDenoKv(front));
      await t.step({
        ...needs("chromium").step("the dashboard signs in and edits a key"),
        fn: () => useDashboard(front),
      });
      await t.step("writes succeed while a node is down", () => writeWithoutNode(front));
      if (program === "nginx") {
        await t.step("writes after restarts", () => writeAfterRestarts(front));
      }
    },
  );
}
