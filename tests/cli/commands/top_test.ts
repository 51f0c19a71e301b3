// `raftkv top`, against nodes in this process.

import {
  assert,
  assertEquals,
  assertFalse,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { FAILURES, type TypeOf } from "@raftkv/core/api";
import { issue } from "../../../transport/issue/x509.ts";
import { IDS, InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { connect, resultOf } from "../../server/ws_client.ts";
import { raftkv } from "../fake_surroundings.ts";
import { heavy } from "../../support/heavy.ts";

interface Report {
  readonly nodes: readonly string[];
  readonly missing: readonly { readonly endpoint: string; readonly error: string }[];
  readonly clients: readonly TypeOf<"ClientLoad">[];
}

Deno.test(
  "top sums client counts over all members, counts each member once, and works without a leader",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const nodes = await site.startMembers(IDS, site.closed);
    const { url } = nodes[0]!;
    const { auth } = site.connect({ url }, { token: site.root });
    const { token } = await auth.createToken("greedy", { roles: ["root"] });
    await using sockets = new AsyncDisposableStack();
    for (const node of nodes) {
      const socket = sockets.use(await connect(node.url));
      resultOf(await socket.ask({ op: "authenticate", token }));
      resultOf(await socket.ask({ op: "watch", key: "a" }));
    }
    const operator = await auth.createToken("operator", { roles: ["root"] });
    const env = { RAFTKV_ENDPOINTS: `${url},${url}/`, RAFTKV_TOKEN: operator.token };
    const top = (...flags: string[]) => raftkv(["top", ...flags], { env });
    const summary = async (...flags: string[]) => {
      const { nodes, missing, clients }: Report = JSON.parse(
        (await top("--json", ...flags)).stdout,
      );
      const { connections, watches } = clients.find(({ name }) => name === "greedy")!;
      return [nodes.join(), missing.map(({ endpoint }) => endpoint).join(), connections, watches];
    };
    assertEquals(await summary("--timeout", "1m"), ["n1,n2,n3", "", 3, 3]);
    assertEquals(await summary("--timeout", "1m", "--node", nodes[1]!.url), ["n2", "", 1, 1]);

    const others = nodes.slice(1);
    for (const node of others) await node.close();
    const alone = site.connect({ url }, { token: site.root });
    await until("the leader to be lost", async () => (await alone.health()).leaderId === null);
    const expected = ["n1", others.map((node) => node.url).join(), 1, 1];
    await until(
      "the counts",
      async () => `${await summary("--timeout", "500ms")}` === `${expected}`,
    );
  },
);

Deno.test("top sorts clients by request rate, and reports a node that does not count clients", async () => {
  await using site = new InProcessCluster();
  const { node, token } = await site.withTenant();
  const error = { code: "route_not_found", message: FAILURES.route_not_found.meaning };
  await using custom = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () =>
      Response.json({ error: { ...error, retryable: false, outcome: "not_applied" } }, {
        status: 404,
      }),
  );
  const customUrl = `http://127.0.0.1:${custom.addr.port}`;
  const top = (endpoints: string) =>
    raftkv(["top", "--endpoints", endpoints, "--timeout", "1m"], {
      env: { RAFTKV_TOKEN: site.root },
    });
  const tenant = site.connect(node, { token });
  const { code, stdout } = await until("the tenant to come first", async () => {
    await Promise.all(Array.from({ length: 200 }, () => tenant.get("own/a")));
    const ran = await top(`${customUrl},${node.url}`);
    return ran.stdout.split("\n")[2]?.startsWith("tenant") && ran;
  });
  const lines = stdout.trimEnd().split("\n");
  assertEquals([code, lines[0]], [0, "clients of n1"]);
  assertMatch(lines[1]!, /^CLIENT +KIND +REQUESTS\/S +CONNECTIONS +WATCHES$/);
  assertMatch(lines[2]!, /^tenant +token +\d+\.\d +\d+ +0$/);
  assertStringIncludes(lines.at(-1)!, `not counted: ${customUrl}: It does not count clients`);
  const failed = await top(customUrl);
  assertEquals([failed.code, failed.stdout], [1, ""]);
  assertStringIncludes(failed.stderr, "its own state machine");
});

Deno.test("top fails if the token lacks the tokens right", async () => {
  await using site = new InProcessCluster();
  const { node, token } = await site.withTenant();
  const { code, stderr } = await raftkv(["top", "--node", node.url, "--timeout", "1m"], {
    env: { RAFTKV_TOKEN: token },
  });
  assertEquals(code, 1);
  assertStringIncludes(stderr, 'lacks the right "tokens"');
});

Deno.test("top escapes terminal control characters in client names", async () => {
  await using site = new InProcessCluster();
  const node = await site.start(site.tls);
  const name = "a\x1b[2J\n\x9b\u202eb";
  const tls = {
    ca: site.read("ca.crt"),
    ...issue(site.read("ca.key"), { name, hosts: [], days: 1 }),
  };
  assertEquals(await outcomeOf(site.connect(node, { tls }).get("a")), "ok");
  const line = ["top", "--node", node.url, "--cacert", site.path("ca.crt"), "--timeout", "1m"];
  for (const flags of [[], ["--json"]]) {
    const given = { isTerminal: true, env: { NO_COLOR: "1" } };
    const { stdout } = await raftkv([...line, ...flags], given);
    assert(stdout.includes(String.raw`"a\u001b[2J\n\u009b\u202eb"`), stdout);
    assertFalse(["\x1b", "\x9b", "\u202e"].some((control) => stdout.includes(control)));
  }
});

Deno.test("top, status and /metrics work at the connection limit, and still require authentication", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ ...site.closed, "connections-max": "1" });
  const { url } = node;
  await until(
    "the id of the store",
    async () => (await node.fetch(new Request(`${url}/health`))).headers.has("raftkv-store"),
  );
  await using socket = await connect(url);
  resultOf(await socket.ask({ op: "authenticate", token: site.root }));
  await assertRejects(() => fetch(`${url}/v1/kv/a`));
  const env = { RAFTKV_ENDPOINTS: url, RAFTKV_TOKEN: site.root };
  assertStringIncludes((await raftkv(["top"], { env })).stdout, "root");
  assertStringIncludes((await raftkv(["status"], { env })).stdout, "leader");
  const statusOf = async (path: string, headers: HeadersInit) => {
    const response = await fetch(url + path, { headers });
    await response.text();
    return response.status;
  };
  for (const path of ["/metrics", "/cluster/status", "/v1/node/clients"]) {
    assertEquals(await statusOf(path, { authorization: `Bearer ${site.root}` }), 200);
    assertEquals(await statusOf(path, {}), 401);
  }
});
