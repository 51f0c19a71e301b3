// deploy/nginx.conf in front of three nodes with TLS and tokens.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { read } from "../../tools/harness/checkout.ts";
import { Ports } from "../../tools/harness/ports.ts";
import { Program } from "../../tools/harness/program.ts";
import { until } from "../../tools/harness/until.ts";
import { raftkv } from "../cli/fake_surroundings.ts";
import { BrowserPage } from "../process/browser_page.ts";
import { Hosts, IDS } from "../server/membership/hosts.ts";
import { needs } from "../support/needs.ts";
import { ask } from "./ask.ts";

/** Starts nginx with the file, in which only addresses and paths differ. */
function startNginx(hosts: Hosts, port: number): Program {
  const { site } = hosts;
  const server = read("deploy/nginx.conf")
    .replaceAll(/10\.0\.0\.(\d):8001/g, (_, n) => `127.0.0.1:${hosts.port(`n${n}`)}`)
    .replace("listen 443", `listen 127.0.0.1:${port}`)
    .replaceAll("/etc/nginx/kv.", site.path("n1."))
    .replace("/etc/nginx/raftkv-", site.path(""));
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
    .map((name) => `${name}_temp_path nginx;`).join(" ");
  const main = `daemon off; master_process off; pid pid; events {}
    http { access_log off; ${temporary}\n${server} }`;
  const file = site.files.write("nginx.conf", main);
  return new Program("nginx", ["-e", "stderr", "-p", site.files.path, "-c", file]);
}

const DENO_KV = `
  const kv = await Deno.openKv(Deno.args[0]);
  const changes = kv.watch([["url"]]).getReader();
  await changes.read();
  await kv.set(["url"], Deno.args[0]);
  console.log((await changes.read()).value[0].value);
  Deno.exit();`;

needs("nginx").test("everything works behind nginx, under a path", async (t) => {
  await using hosts = new Hosts();
  using ports = new Ports();
  await hosts.found("greeting", IDS);
  const { site } = hosts;
  const url = `https://localhost:${ports.numbers[0]}/store`;
  const [ca, token] = [site.read("ca.crt"), site.root];
  await using nginx = startNginx(hosts, ports.numbers[0]!);
  await until("nginx", async () => nginx.hasEnded || await ask(`${url}/livez`, { ca }));
  assert(!nginx.hasEnded, nginx.stderr);
  const options = { token, tls: { ca } };

  for (const [name, way] of [["a WebSocket", {}], ["HTTP", { webSocket: false }]] as const) {
    await t.step(`keys and watches over ${name}`, async () => {
      const kv = site.connect({ url }, { ...options, ...way });
      const { revision } = await kv.put("start", 0);
      const keys = ["w/a//b/../c", "w/%2F ?#ü", `w/${"ü".repeat(1_000)}`];
      const value = "v".repeat(1_000_000);
      const events = kv.watch({ prefix: "w/", revision: revision + 1 });
      for (const key of keys) {
        await kv.put(key, value);
        const { value: event } = await events.next();
        assertEquals(event?.type === "put" && event.entry.key, key);
        assert((await hosts.client("n1").get(key))?.value === value);
      }
      await events.return();
    });
  }

  await t.step("a backup, and health", async () => {
    const flags = [
      "--node",
      url,
      "--cacert",
      site.path("ca.crt"),
      "--token-file",
      site.path("root.token"),
    ];
    assertMatch(
      (await raftkv(["snapshot", "save", site.path("backup"), ...flags])).stdout,
      /^saved/,
    );
    assertEquals((await raftkv(["health", ...flags])).code, 0);
  });

  await t.step("Deno.openKv", async () => {
    for (const database of [url, `${url}/`, `${url}/deno/app`, `${url}/deno/app/`]) {
      const args = ["eval", "--unstable-kv", "--cert", site.path("ca.crt"), DENO_KV, database];
      const env = { DENO_KV_ACCESS_TOKEN: token, NO_PROXY: "*", no_proxy: "*" };
      await using program = new Program(Deno.execPath(), args, { env });
      await program.ended;
      assertEquals(program.stdout.trim(), database, program.stderr);
    }
  });

  await needs("chromium").step(t, "the dashboard", async () => {
    await using page = await BrowserPage.open(url, { ignoreHTTPSErrors: true });
    await page.fill("Token", token);
    await page.click("Sign in");
    await page.shows("#nodes", /leader/);
    for (const name of ["Keys", "greeting", "Edit"]) await page.click(name);
    await page.fill("Value", "2");
    await page.click("Save");
    await until("the write", async () => (await hosts.client("n1").get("greeting"))?.value === 2);
  });

  await t.step("writes while a node is down", async () => {
    await hosts.stop("n2");
    const kv = site.connect({ url }, { ...options, webSocket: false });
    for (let count = 0; count < 6; count++) await kv.increment("count");
    assertEquals((await kv.get("count"))?.value, 6);
  });
});
