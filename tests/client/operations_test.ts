// The methods that browse the store and operate its nodes, and the checks of responses.

import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { type Client, connect, KvError } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { hasShape } from "../../client/wire/response_checks.ts";
import { InProcessCluster, outcomeOf } from "../support/harness/in_process_cluster.ts";

async function useEachMethod(kv: Client): Promise<void> {
  await kv.auth.configure({ audit: true });
  const { revision: from } = await kv.put("app/db/host", "pg");
  const { revision } = await kv.put("app/name", "shop");
  const changes = [{ key: "app/name", before: 0, after: revision }];
  const { folders, items } = await kv.folder({ prefix: "app/", timeoutMs: 60_000 });
  assertEquals([folders, items.length], [[{ prefix: "app/db/", count: 1 }], 1]);
  assertEquals((await kv.search({ contains: "sho", values: true })).items, items);
  const { count, sizeBytes } = await kv.sizes({ prefix: "app/" });
  assertEquals([count, sizeBytes], [2, "pgshop".length]);
  const { revisions } = await kv.changes({ limit: 1 });
  assertEquals(revisions.map(({ timeMs: _, ...rest }) => rest), [{ changes, count: 1, revision }]);
  assertEquals((await kv.history({ key: "app/name" })).versions[0]?.kv?.value, "shop");
  assertEquals((await kv.revisionAt({ agoMs: 0 })).revision, revision);
  assertEquals((await kv.diff({ from })).changes, changes);
  await assertRejects(() => kv.diff({ from: revision + 1 }), KvError, "The store is at revision");
  assertEquals((await kv.describeNode()).revision, revision);
  assert(Array.isArray((await kv.samples()).samples));
  assert((await kv.takeSnapshot()).sizeBytes > 0);
  assertStringIncludes(await kv.metrics(), "# TYPE raftkv_");
  assertStringIncludes(await new Response(await kv.backup()).text(), "shop");
  assertStringIncludes(await new Response(await kv.auditLog()).text(), "app/name");
}

for (const [way, options] of [["a WebSocket", {}], ["HTTP", { webSocket: false }]] as const) {
  Deno.test(`the client's browsing and node admin methods work over ${way}`, async () => {
    await using site = new InProcessCluster();
    await using kv = connect({ endpoints: [(await site.start()).url], ...options });
    await useEachMethod(kv);
    assertEquals((await kv.clients()).clients[0]?.kind, "address");
  });
}

Deno.test("the browsing and node admin methods work on an embedded store", async () => {
  await using site = new InProcessCluster();
  await using kv = await RaftKV.open({ directory: site.path("embedded") });
  await useEachMethod(kv);
});

Deno.test("every request keeps the path prefix of the endpoint's URL", async () => {
  await using site = new InProcessCluster();
  const node = await site.start();
  const endpoint = "http://localhost/apps/store";
  const urls: string[] = [];
  await using kv = connect({
    endpoints: [`${endpoint}/`],
    fetch: (url, init) => {
      urls.push(url);
      return node.fetch(new Request(url.replace(endpoint, node.url), init));
    },
  });
  await useEachMethod(kv);
  const { revision } = await kv.put("..", 1);
  assertEquals((await kv.watch({ revision }).next()).value?.revision, revision);
  assertEquals(urls.filter((url) => !url.startsWith(`${endpoint}/`)), []);
});

Deno.test("aborting the signal or closing the client fails a backup stream and cancels its response", async () => {
  for (const how of ["abort", "close"]) {
    const { promise: cancelled, resolve: cancel } = Promise.withResolvers<void>();
    const headers = { "content-type": "application/octet-stream" };
    const fetch = () => Promise.resolve(new Response(new ReadableStream({ cancel }), { headers }));
    await using kv = connect({ endpoints: ["http://localhost"], fetch, discover: false });
    const caller = new AbortController();
    const backup = await kv.backup({ signal: caller.signal });
    await (how === "abort" ? caller.abort() : kv.close());
    await cancelled;
    await assertRejects(() => backup.getReader().read(), DOMException);
  }
});

Deno.test("ifUnchanged with modRevision 0 requires a missing key, for binary and JSON values", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  for (const [key, value] of Object.entries({ bytes: new Uint8Array([255]), json: 1 })) {
    const put = () => outcomeOf(kv.put(key, value, { ifUnchanged: { modRevision: 0 } }));
    assertEquals([await put(), await put()], ["ok", "precondition_failed"]);
  }
});

Deno.test("hasShape accepts unknown response fields and enum values, but no missing or mistyped fields", () => {
  const member = { id: "n1", url: "", role: "voter" };
  assert(hasShape([member, { ...member, role: "witness", zone: "a" }], "Member[]"));
  for (const wrong of [{ id: undefined }, { id: 1 }, { role: null }, { replaces: null }]) {
    assert(!hasShape([member, { ...member, ...wrong }], "Member[]"), JSON.stringify(wrong));
  }
  const nested = (kv: unknown) => ({ txn: { succeeded: true, responses: [{ get: { kv } }] } });
  assert(hasShape(nested(null), "OperationResponse"));
  assert(!hasShape(nested({ key: "a" }), "OperationResponse"));
  assert(!hasShape({ type: "other", revision: 1 }, "WatchMessage"));
});

Deno.test("folder() rejects startAfter: null with a TypeError", async () => {
  const fetch = () => Promise.resolve(Response.json({}));
  await using kv = connect({ endpoints: ["http://n1.test"], fetch });
  await assertRejects(() => kv.folder({ startAfter: null as never }), TypeError, "startAfter");
});

Deno.test("a 401 of middleware in front of a node is reported as refused credentials", async () => {
  const fetch = () => Promise.resolve(new Response("Unauthorized", { status: 401 }));
  await using kv = connect({ endpoints: ["http://n1.test"], fetch });
  await assertRejects(() => kv.get("a"), KvError, "refused the credentials");
});
