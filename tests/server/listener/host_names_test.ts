// While authentication is off, a node responds only under its own host names.

import { assertEquals } from "@std/assert";
import { request } from "node:http";
import { request as secureRequest } from "node:https";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { loadNodeConfig } from "@raftkv/server";
import type { NodeId } from "@raftkv/core/raft";
import { deriveMemberToken } from "../../../server/auth/tokens.ts";
import { HostNames } from "../../../server/config/host_names.ts";
import { Origins } from "../../../server/config/origins.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { heavy } from "../../support/heavy.ts";

const IN_MEMORY = { directory: ":memory:", listen: "127.0.0.1:0" };
const FOREIGN = "page.test:8001";
const UPGRADE = {
  connection: "upgrade",
  upgrade: "websocket",
  "sec-websocket-version": "13",
  "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==",
};

/** Returns the status of a GET. `fetch` would not send the `Host` header. */
function statusOf(url: string, headers: Record<string, string>, tls?: object): Promise<number> {
  return new Promise((resolve, reject) => {
    const send = tls === undefined ? request : secureRequest;
    send(url, { headers, agent: false, ...tls }, (response) => {
      response.resume().on("end", () => resolve(response.statusCode!));
    }).on("upgrade", (_, socket) => {
      socket.on("close", () => resolve(101)).destroy();
    }).on("error", reject).end();
  });
}

Deno.test(
  "a foreign host name gets no data and no WebSocket from an open node, but its probes",
  heavy,
  async () => {
    await using kv = await RaftKV.open({
      ...IN_MEMORY,
      corsOrigin: ["https://app.test"],
      allowUnauthenticated: ["alias.test"],
    });
    await kv.put("a", 1);
    const { url } = kv.node;
    for (const path of ["/v1/kv/a", "/v1/snapshot", "/cluster/status", "/metrics"]) {
      assertEquals(await statusOf(url + path, { host: FOREIGN }), 403, path);
    }
    for (const path of ["/livez", "/readyz", "/health"]) {
      assertEquals(await statusOf(url + path, { host: FOREIGN }), 200, path);
    }
    for (const host of ["localhost:1", "10.0.0.1", "[::1]:1", "app.test", "Alias.test.:1"]) {
      assertEquals(await statusOf(`${url}/v1/kv/a`, { host }), 200, host);
    }
    assertEquals(await statusOf(`${url}/v1/ws`, { ...UPGRADE, host: FOREIGN }), 403);
    assertEquals(await statusOf(`${url}/v1/ws`, { ...UPGRADE, host: "alias.test" }), 101);
  },
);

Deno.test("* allows every host name, and still refuses the WebSocket of a page under one", async () => {
  await using kv = await RaftKV.open({ ...IN_MEMORY, allowUnauthenticated: ["*"] });
  assertEquals(await statusOf(`${kv.node.url}/v1/kv`, { host: FOREIGN }), 200);
  const page = { ...UPGRADE, host: FOREIGN, origin: `http://${FOREIGN}` };
  assertEquals(await statusOf(`${kv.node.url}/v1/ws`, page), 403);
});

Deno.test("the host name counts only while authentication is off", async () => {
  await using site = new InProcessCluster();
  const node = await site.start();
  const { token } = await site.connect(node).auth.createToken("root", { roles: ["root"] });
  const headers = { host: FOREIGN, authorization: `Bearer ${token}` };
  for (const enabled of [true, false]) {
    await site.connect(node, { token }).auth.configure({ enabled });
    assertEquals(await statusOf(`${node.url}/v1/kv`, headers), enabled ? 200 : 403);
  }
});

Deno.test("an open node serves any host name over TLS", heavy, async () => {
  await using site = new InProcessCluster();
  const { url } = await site.start(site.tls);
  const tls = { ca: site.read("ca.crt"), servername: "localhost" };
  assertEquals(await statusOf(`${url}/v1/kv`, { host: FOREIGN }, tls), 200);
});

Deno.test("a state machine without a secret lists its members only under its own names", async () => {
  const machine = defineStateMachine({
    initial: () => 0,
    apply: (state: number) => ({ state, result: null }),
    query: (state: number) => state,
  });
  await using group = await RaftKV.openMachine(machine, IN_MEMORY);
  const url = `${group.node.url}/cluster/members`;
  const authorization = `Bearer ${deriveMemberToken()}`;
  assertEquals(await statusOf(url, { authorization, host: "localhost" }), 200);
  assertEquals(await statusOf(url, { authorization, host: FOREIGN }), 403);
});

Deno.test("the host of a member is allowed only while it is one", () => {
  const names = new HostNames(loadNodeConfig({ flags: {}, env: {}, file: null }), new Origins());
  const members = [{ id: "n2" as NodeId, url: "http://n2.test:8002" }];
  assertEquals(names.denialOf("n2.test:8001", members), null);
  assertEquals(names.denialOf("n2.test:8001", [])?.code, "forbidden_origin");
});
