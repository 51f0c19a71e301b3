// The mounted API requires authentication, unless the app says that it protects it.

import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { KvError } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { ConfigError } from "@raftkv/server";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";

const directory = ":memory:";

async function statusOf(handle: (request: Request) => Promise<Response>, token?: string) {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const response = await handle(new Request("http://app.test/v1/kv", { headers }));
  await response.body?.cancel();
  return response.status;
}

Deno.test("a store without authentication cannot be mounted, even with allowUnauthenticated, and goes on serving its program", async () => {
  await using kv = await RaftKV.open({ directory, allowUnauthenticated: ["*"] });
  assertThrows(() => kv.node.app, ConfigError, "`rootToken`, or `appProtectsApi: true`");
  assertThrows(() => kv.node.handler(), ConfigError, "appProtectsApi");
  await kv.put("a", 1);
});

Deno.test("appProtectsApi mounts an open store under any host name, and opens no port", async () => {
  await using kv = await RaftKV.open({ directory, appProtectsApi: true });
  assertEquals(await statusOf(kv.node.handler()), 200);
  const exposed = { listen: "192.0.2.1:0", secret: "a secret that all the members share" };
  const open = (options: object) => () => RaftKV.open({ directory, ...options });
  await assertRejects(open({ appProtectsApi: true, ...exposed }), ConfigError, "Other machines");
  await assertRejects(open({ appProtectsApi: "false" }), ConfigError, "Expected true or false");
});

Deno.test("a mounted store requires tokens, and refuses to disable them", async () => {
  await using site = new InProcessCluster();
  const node = await site.start();
  const { token } = await site.connect(node).auth.createToken("root", { roles: ["root"] });
  const { auth } = site.connect(node, { token });
  await auth.configure({ enabled: true });
  const handler = node.handler();
  await assertRejects(() => auth.configure({ enabled: false }), KvError, "appProtectsApi");
  assertEquals([await statusOf(handler), await statusOf(handler, token)], [401, 200]);
});
