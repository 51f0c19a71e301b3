// Commands that are given only the https URL of a gateway, in front of members without TLS.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { IDS, InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { heavy } from "../support/heavy.ts";
import { raftkv } from "./fake_surroundings.ts";

/** Serves `handle` over TLS, and returns the variables with which a command reaches it. */
async function startGateway(handle: (request: Request) => Response | Promise<Response>) {
  const pki = new TemporaryDirectory();
  assertEquals((await raftkv(["certs", pki.path])).code, 0);
  const [cert = "", key = ""] = ["crt", "key"].map((kind) =>
    Deno.readTextFileSync(`${pki.path}/n1.${kind}`)
  );
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, cert, key, onListen() {} },
    (request) =>
      request.headers.has("upgrade") ? new Response(null, { status: 400 }) : handle(request),
  );
  const url = `https://127.0.0.1:${server.addr.port}`;
  return {
    url,
    env: { RAFTKV_ENDPOINTS: url, RAFTKV_CACERT: `${pki.path}/ca.crt` },
    async [Symbol.asyncDispose]() {
      await server.shutdown();
      pki[Symbol.dispose]();
    },
  };
}

Deno.test("top with only https endpoints asks no member at an http URL", heavy, async () => {
  await using site = new InProcessCluster();
  const [node] = await site.startMembers(IDS);
  await site.connect(node!).put("a", 1);
  await using gateway = await startGateway((request) => node!.fetch(request));
  const { stdout } = await raftkv(["top", "--json", "--timeout", "1m"], { env: gateway.env });
  assertEquals(JSON.parse(stdout).nodes, ["n1"]);
});

Deno.test(
  "a member command with only https endpoints does not confirm a change at an http URL",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start();
    await site.connect(node).put("a", 1);
    let isGone = false;
    await using gateway = await startGateway(async (request) => {
      if (!isGone && request.method === "GET") return await node.fetch(request);
      if (!isGone) await (await node.fetch(request)).body?.cancel();
      isGone = true;
      return new Response(null, { status: 504 });
    });
    const add = ["member", "add", "http://127.0.0.1:1", "--learner", "--timeout", "3s"];
    const { code, stderr } = await raftkv(add, { env: gateway.env });
    assertEquals(code, 3, stderr);
  },
);

Deno.test(
  "import from an https server of KV Connect refuses an http endpoint that it names",
  heavy,
  async () => {
    await using gateway = await startGateway(() =>
      Response.json({
        version: 3,
        databaseId: crypto.randomUUID(),
        endpoints: [{ url: "http://127.0.0.1:1/v3", consistency: "strong" }],
        token: "token",
        expiresAt: "2999-01-01T00:00:00Z",
      })
    );
    const env = { ...gateway.env, DENO_KV_ACCESS_TOKEN: "token" };
    const { stderr } = await raftkv(["import", gateway.url, "--dry-run"], { env });
    assertStringIncludes(stderr, "http://127.0.0.1:1/v3, which has no TLS");
  },
);
