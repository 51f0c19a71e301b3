// Client certificates that are bound to roles, and the login of etcd's clients.

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { certificateCredential, commonNameOf } from "@raftkv/core/kv";
import { issue } from "../../../transport/issue/x509.ts";
import { GrpcClient } from "../../support/harness/protocols/grpc_client.ts";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { heavy } from "../../support/heavy.ts";

const statusOf = (call: Promise<unknown>) => call.then(() => "ok", ({ message }) => message);

Deno.test(
  "a client certificate bound to roles authenticates over HTTP, WebSocket, gRPC and the gateway until revoked",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start({ ...site.tls, ...site.closed });
    const tls = site.certificates("client");
    const root = site.connect(node, { tls, token: site.root });
    const clients = [site.connect(node, { tls }), site.connect(node, { tls, webSocket: false })];
    await using grpc = new GrpcClient(node.url, tls);
    using client = Deno.createHttpClient({ caCerts: [tls.ca], ...tls });
    const outcomes = async (key: string) => [
      ...await Promise.all(clients.map((kv) => outcomeOf(kv.put(key, "1")))),
      await statusOf(grpc.call("authStatus", {})),
      (await (await fetch(`${node.url}/v3/auth/status`, { method: "POST", client })).json()).code,
    ];
    const refused = ["unauthenticated", "unauthenticated", "7 etcdserver: permission denied", 7];
    assertEquals(await outcomes("own/a"), refused);

    await root.auth.configure({ audit: true });
    await root.auth.putRole("own", { write: ["own/"] });
    await root.auth.bindCertificate("shop", { roles: ["own"], commonName: "client" });
    assertEquals(await outcomes("own/a"), ["ok", "ok", "ok", undefined]);
    assertEquals((await outcomes("other")).slice(0, 2), ["permission_denied", "permission_denied"]);
    assertEquals((await root.auth.lastChange("own/a")).author?.token, "shop");
    // A token that is sent decides alone.
    const mistaken = site.connect(node, { tls, token: "wrong", webSocket: false });
    assertEquals(await outcomeOf(mistaken.put("own/a", "1")), "unauthenticated");

    await root.auth.revokeToken("shop");
    assertEquals(await outcomes("own/a"), refused);
  },
);

Deno.test(
  "a bound common name authenticates only with an unexpired certificate signed by the node's CA",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    await using other = new InProcessCluster();
    const node = await site.start({ ...site.tls, ...site.closed });
    const ca = site.read("ca.crt");
    const root = site.connect(node, { tls: { ca }, token: site.root });
    const [commonName, days] = ["system:Zoë 100%", 1];
    await root.auth.bindCertificate("zoe", { roles: ["root"], commonName });
    const signed = (by: InProcessCluster, more = {}) => ({
      tls: { ca, ...issue(by.read("ca.key"), { name: commonName, hosts: [], days, ...more }) },
    });
    const cases = [
      [signed(site), "ok"],
      [signed(other), "unauthenticated"],
      [signed(site, { days: -0.5 }), "unauthenticated"],
      [signed(site, { name: "system:Zoe 100%" }), "unauthenticated"],
      [{ tls: { ca }, token: certificateCredential(commonName)! }, "unauthenticated"],
    ] as const;
    for (const [options, outcome] of cases) {
      const kv = site.connect(node, { ...options, webSocket: false });
      assertEquals(await outcomeOf(kv.get("a")), outcome);
    }
    assertEquals(commonNameOf(certificateCredential(commonName)!), commonName);
    const bind = (commonName: string) =>
      outcomeOf(root.auth.bindCertificate("second", { roles: [], commonName }));
    assertEquals(
      [await bind(commonName), await bind(""), await bind("é".repeat(43))],
      ["token_exists", "invalid_argument", "invalid_argument"],
    );
  },
);

Deno.test(
  "raftkv token bind grants roles to a client certificate, and a restored backup keeps the binding",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const env: Record<string, string> = {
      RAFTKV_ENDPOINTS: (await site.start({ ...site.tls, ...site.closed })).url,
      RAFTKV_CACERT: site.path("ca.crt"),
      RAFTKV_CLIENT_CERT: site.path("client.crt"),
      RAFTKV_CLIENT_KEY: site.path("client.key"),
    };
    const run = async (line: string, more = {}) => {
      const { stdout, stderr } = await raftkv(line.split(" "), { env: { ...env, ...more } });
      return stdout + stderr;
    };
    assertMatch(await run("get a"), /needs a bearer token, or roles for the certificate "client"/);
    await run("token bind client --role root", { RAFTKV_TOKEN: site.root });
    await run(`snapshot save ${site.path("backup")}`);
    const data = site.path("restored");
    await run(
      `snapshot restore ${
        site.path("backup")
      } --data ${data} --id n1 --cluster n1=https://localhost:1`,
    );
    env.RAFTKV_ENDPOINTS = (await site.start({ ...site.tls, data })).url;
    assertMatch(await run("token list"), /EXPIRES +CERTIFICATE\nclient +root +never +client\n/);
  },
);

Deno.test("etcd's Authenticate accepts a token's name as the user and its secret as the password", async () => {
  await using site = new InProcessCluster();
  const { node, root, token } = await site.withTenant();
  await using grpc = new GrpcClient(node.url);
  const login = (name: string, password: string) => grpc.call("authenticate", { name, password });
  assertEquals((await login("tenant", token)).token, token);
  assertEquals((await login("root", site.root)).token, site.root);
  for (const [name, password] of [["root", token], ["tenant", "wrong"], ["", ""]] as const) {
    await assertRejects(() => login(name, password), Error, "3 etcdserver: authentication failed");
  }
  const status = (metadata = {}) => statusOf(grpc.call("authStatus", {}, metadata));
  for (
    const metadata of [{ token }, { authorization: token }, { authorization: `Bearer ${token}` }]
  ) {
    assertEquals(await status(metadata), "ok");
  }
  assertEquals(await status(), "3 etcdserver: user name is empty");
  await root.auth.revokeToken("tenant");
  assertEquals(await status({ token }), "16 etcdserver: invalid auth token");

  // The refusal of a large message does not wait for its bytes.
  const large = grpc.open("authenticate", { token });
  large.stream.write(Uint8Array.of(0, 0, 16, 0, 0));
  assertEquals(await large.status(), "16 etcdserver: invalid auth token");
});

Deno.test("with auth disabled, etcd's Authenticate fails with 'authentication is not enabled'", async () => {
  await using site = new InProcessCluster();
  await using grpc = new GrpcClient((await site.start()).url);
  assertEquals(
    await statusOf(grpc.call("authenticate", { name: "a", password: "b" })),
    "9 etcdserver: authentication is not enabled",
  );
  assertEquals((await grpc.call("authStatus", {})).enabled, false);
  assertEquals((await grpc.call("healthCheck", {})).status, 1);
});

Deno.test("under mutual TLS, a gRPC call without a client certificate gets UNAUTHENTICATED and the reason", async () => {
  await using site = new InProcessCluster();
  const { url } = await site.start({ ...site.tls, "tls-mode": "mutual" });
  await using grpc = new GrpcClient(url, { ca: site.read("ca.crt") });
  assertMatch(await statusOf(grpc.call("healthCheck", {})), /^16 .*needs a client certificate/);
});
