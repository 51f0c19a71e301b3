// A proxy that listens beyond loopback requires tokens, as a node does.

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { ApiError } from "@raftkv/core/api";
import { TokenRequirement } from "../../../../cli/commands/proxy/token_requirement.ts";
import { runOrThrow } from "../../../../tools/run.ts";
import { NETWORK_NAMESPACES } from "../../../deploy/namespaces.ts";
import { IN_MEMORY, InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { MAIN } from "../../../support/harness/processes/served_node.ts";
import { Program } from "../../../support/harness/program.ts";
import { until } from "../../../support/harness/until.ts";
import { needs } from "../../../support/needs.ts";

const REQUEST = { token: "any", host: "proxy.test:8000" };

Deno.test("a request passes only with a token, and only while the cluster checks tokens", async () => {
  await using site = new InProcessCluster(IN_MEMORY);
  const node = await site.start();
  let nowMs = 0;
  const anonymous = site.connect(node);
  const requirement = new TokenRequirement(anonymous.auth, {
    openHosts: undefined,
    nowMs: () => nowMs += 1_001,
  });
  const { token } = await anonymous.auth.createToken("root", { roles: ["root"] });
  const root = site.connect(node, { token });
  await root.auth.configure({ enabled: true });
  await requirement.check(REQUEST);
  await assertRejects(
    () => requirement.check({ ...REQUEST, token: undefined }),
    ApiError,
    "bearer",
  );
  await root.auth.configure({ enabled: false });
  await assertRejects(() => requirement.check(REQUEST), ApiError, "authentication off");
});

Deno.test("no request passes while the cluster does not respond, and a burst asks it once", async () => {
  await using site = new InProcessCluster(IN_MEMORY);
  const node = await site.start();
  const { auth } = site.connect(node);
  await node.close();
  let questions = 0;
  const status = () => (questions++, auth.status({ timeoutMs: 1 }));
  const requirement = new TokenRequirement({ status }, { openHosts: undefined, nowMs: () => 0 });
  await Promise.all([1, 2, 3].map(() => assertRejects(() => requirement.check(REQUEST), KvError)));
  assertEquals(questions, 1);
});

Deno.test("--allow-unauthenticated lets requests in under its host names and under addresses", async () => {
  const status = () => Promise.reject(new Error("It must not be asked"));
  const passes = (openHosts: string[], host: string) =>
    new TokenRequirement({ status }, { openHosts }).check({ token: undefined, host })
      .then(() => true, () => false);
  const hosts = ["kv.test:8000", "10.0.0.1:8000", "other.test"];
  assertEquals(await Promise.all(hosts.map((host) => passes(["kv.test"], host))), [
    true,
    true,
    false,
  ]);
  assertEquals(await passes(["*"], "other.test"), true);
});

Deno.test(
  "[system] a proxy on all addresses exposes no cluster without authentication, unless it is told to",
  needs(NETWORK_NAMESPACES),
  async () => {
    const raftkv = [Deno.execPath(), "run", "--allow-all", MAIN];
    const proxy = (port: number) => [...raftkv, "proxy", `--listen=0.0.0.0:${port}`];
    const env = { NO_PROXY: "*" };
    const isolated = ["--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
    await using early = new Program("unshare", [...isolated, ...proxy(9001)], { env });
    await until("the proxy to start without its cluster", () => early.stdout !== "");
    const network = `--net=/proc/${early.pid}/ns/net`;
    const start = (line: readonly string[]) => new Program("nsenter", [network, ...line], { env });
    const open = (port: number) =>
      runOrThrow("nsenter", [
        ...[network, "curl", "--silent", "--noproxy", "*", "--oauth2-bearer", "any"],
        ...["--data", '{"supportedVersions":[3]}', `http://127.0.0.1:${port}/`],
      ]);
    await using node = start([...raftkv, "serve", "--data=:memory:"]);
    await until("the node to lead", () => node.stdout.includes("leads in term"));
    assertMatch(await open(9001), /authentication off/);

    await using late = start(proxy(9002));
    assertEquals((await late.ended).code, 2);
    assertMatch(late.stderr, /--listen: .*raftkv auth enable.*--allow-unauthenticated/);

    await using allowed = start([...proxy(9003), "--allow-unauthenticated=localhost"]);
    await until("the proxy to listen", () => allowed.stdout !== "");
    assertMatch(await open(9003), /"databaseId"/);
  },
);
