// Much data on one connection harms neither its other requests nor the node.

import { assert, assertEquals } from "@std/assert";
import { once } from "node:events";
import { connect } from "node:http2";
import { SNAPSHOT_READ, WATCH } from "@raftkv/core/kv-connect";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { spendBudget } from "../../support/probes/spent_budget.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { heavy } from "../../support/heavy.ts";

const LARGE = new Uint8Array(60_000);

Deno.test(
  "unread Deno KV watches do not block writes and lists on the same connection",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    using kv = await openRemote((await site.start({ data: ":memory:" })).url);
    const readers = Array.from({ length: 4 }, () => kv.watch([["large"]]).getReader());
    await Promise.all(readers.map((reader) => reader.read()));
    for (let round = 0; round < 50; round++) {
      await kv.atomic().set(["large"], LARGE).set([round], LARGE).commit();
    }
    const lists = await Promise.all(
      Array.from({ length: 6 }, () => Array.fromAsync(kv.list({ prefix: [] }))),
    );
    assertEquals(lists.map(({ length }) => length), Array(6).fill(51));
    await Promise.all(readers.map((reader) => reader.cancel()));
  },
);

Deno.test("large list responses that clients do not read do not block other lists", async () => {
  await using site = new InProcessCluster();
  const { url } = await site.start({ data: ":memory:", "memory-bytes": "512MiB" });
  using kv = await openRemote(url);
  await Promise.all(Array.from({ length: 50 }, (_, at) => kv.set([at], LARGE)));
  using sessions = new DisposableStack();
  const unread = await Promise.all([1, 2].map(async () => {
    const session = sessions.adopt(connect(url), (session) => session.destroy());
    const stream = session.request({ ":method": "POST", ":path": "/deno/default/snapshot_read" });
    stream.end(SNAPSHOT_READ.encode({ ranges: [{ end: "\xff", limit: 50 }] }));
    await once(stream, "response");
    return stream;
  }));
  const page = await (await fetch(`${url}/v1/kv`)).json();
  assert(page.items.length > 0);
  assertEquals((await Array.fromAsync(kv.list({ prefix: [] }))).length, 50);
  await Promise.all(unread.map((stream) => once(stream.resume(), "end")));
});

Deno.test("watches share one encoded buffer for a large value, and 100 reads of it are spread over scheduler slices", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ data: ":memory:" });
  await site.connect(node).put("deno/app/true", LARGE);
  const post = (path: string, body: Uint8Array) =>
    node.fetch(
      new Request(`${node.url}/deno/app/${path}`, { method: "POST", body: body as BodyInit }),
    );
  const [first, second] = await Promise.all([1, 2].map(async () => {
    for await (
      const part of (await post("watch", WATCH.encode({ keys: [{ key: "\x27" }] }))).body!
    ) if (part.length > LARGE.length) return part;
  }));
  assert(first !== undefined && first === second);
  const read = SNAPSHOT_READ.encode({ ranges: [{ end: "\xff", limit: 1 }] });
  using _ = spendBudget();
  let inSlice = 0;
  const counts = await Promise.all(Array.from({ length: 100 }, async () => {
    await post("snapshot_read", read);
    systemHost.scheduler.defer(() => inSlice = 0, "prompt");
    return ++inSlice;
  }));
  assert(Math.max(...counts) <= 12, counts.join());
});
