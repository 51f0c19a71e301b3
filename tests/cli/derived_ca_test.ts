// The CA of the cluster secret on the command line, and the slips that would send a token in clear text.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { deriveCa } from "@raftkv/embed";
import { endpointsOf } from "../../cli/connect/connection.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { heavy } from "../support/heavy.ts";
import { raftkv } from "./fake_surroundings.ts";

const SECRET = "a secret that has 32 characters.";

Deno.test("ca prints the CA of the secret from its flag or a variable", heavy, async () => {
  await using site = new InProcessCluster();
  const file = site.path("secret");
  const ca = deriveCa(site.read("secret"));
  const env = { RAFTKV_SECRET: SECRET };
  assertEquals((await raftkv(["ca"], { env })).stdout, deriveCa(SECRET));
  assertEquals((await raftkv(["ca", "--secret-file", file], { env })).stdout, ca);
  const json = await raftkv(["ca", "--json"], { env: { RAFTKV_SECRET_FILE: file } });
  assertEquals(JSON.parse(json.stdout), { ca });
});

Deno.test("ca prints nothing without a secret that has a CA", async () => {
  const refusals = [
    [{}, "No cluster secret is given"],
    [{ RAFTKV_SECRET: SECRET.slice(1) }, "at least 32"],
    [{ RAFTKV_SECRET_FILE: "/missing" }, "Cannot read the secret"],
  ] as const;
  for (const [env, problem] of refusals) {
    const { code, stdout, stderr } = await raftkv(["ca"], { env });
    assertEquals([code, stdout], [2, ""]);
    assertStringIncludes(stderr, problem);
  }
});

Deno.test(
  "a command with the secret needs no CA file, unless its node has files",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ "tls-mode": "required" });
    const put = (env: Record<string, string>) =>
      raftkv(["put", "a", "1", "--node", url, "--timeout", "1m"], { env });
    const secret = { RAFTKV_SECRET_FILE: site.path("secret") };
    assertEquals((await put(secret)).code, 0);
    const others = [{ RAFTKV_TLS_CERT: site.path("n1.crt") }, {
      RAFTKV_CACERT: site.path("ca.crt"),
    }];
    for (
      const env of [
        {},
        { RAFTKV_SECRET: SECRET },
        ...others.map((each) => ({ ...secret, ...each })),
      ]
    ) {
      assertMatch((await put(env)).stderr, /unknown CA.*raftkv ca/);
    }
  },
);

Deno.test("a command does not read the secret for plain endpoints", heavy, async () => {
  await using site = new InProcessCluster();
  const { url } = await site.start();
  const env = { RAFTKV_SECRET_FILE: "/missing", RAFTKV_ENDPOINTS: url };
  assertEquals((await raftkv(["put", "a", "1", "--timeout", "1m"], { env })).code, 0);
});

Deno.test("with a CA file, commands refuse an http endpoint beyond loopback", async () => {
  await using site = new InProcessCluster();
  const env = {
    RAFTKV_CACERT: site.path("ca.crt"),
    RAFTKV_ENDPOINTS: "https://a.invalid,HTTP://b.invalid",
  };
  for (const line of ["get a", "status", "health", "top", "proxy", "member list"]) {
    const { code, stderr } = await raftkv(line.split(" "), { env });
    assertEquals(code, 2, line);
    assertMatch(stderr, /b\.invalid.* with a CA certificate: Use https/);
  }
});

Deno.test("an address without a scheme means https if a token would cross the network", () => {
  const urlsOf = (env: Record<string, string>, options = {}) => {
    const flags = { get() {}, all: () => ["10.0.0.1:1,127.0.0.2:1,[::1]:1,http://kv.test"] };
    const invocation = { flags, context: { env: (name: string) => env[name] } };
    return [...new Set(endpointsOf(invocation as never, options))];
  };
  const rest = ["http://127.0.0.2:1", "http://[::1]:1", "http://kv.test"];
  assertEquals(urlsOf({ RAFTKV_SECRET: SECRET }), ["http://10.0.0.1:1", ...rest]);
  assertEquals(urlsOf({}, { sendsToken: true }), ["https://10.0.0.1:1", ...rest]);
  for (const name of ["RAFTKV_TOKEN", "RAFTKV_TOKEN_FILE"]) {
    assertEquals(urlsOf({ [name]: "rkv_token" }), ["https://10.0.0.1:1", ...rest]);
  }
});
