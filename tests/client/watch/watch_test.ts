import { assertEquals, assertRejects } from "@std/assert";
import { connect, type StandardSchema } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { FakeCluster } from "../../support/client/fake_cluster.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

Deno.test("a loop over a watch ends when its client is closed, and nothing is thrown", async () => {
  const kv = await RaftKV.open({ directory: ":memory:" });
  const loop = async () => {
    for await (const _ of kv.watch({ prefix: "a/" }));
    return "ended";
  };
  const [listening, unheard] = [loop(), kv.watch({ prefix: "z/" })];
  await kv.put("b", 1);
  await kv.close();
  assertEquals([await listening, (await unheard.next()).done], ["ended", true]);
});

Deno.test("return() ends a watch even while next() is pending", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  const watch = kv.watch({ prefix: "a/" });
  const next = watch.next();
  await watch.return();
  assertEquals((await next).done, true);
});

const anything: StandardSchema<unknown, unknown> = {
  "~standard": { version: 1, vendor: "tests", validate: (value) => ({ value }) },
};

Deno.test("a collection's watch starts when it is called, and can resume after one of its events", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  const things = kv.collection("things/", anything);
  const events = things.watch();
  await kv.txn().then(...["a", "b"].map((name) => ({
    json: { put: { key: `things/${name}`, value: name } },
    read: () => null,
  }))).commit();
  const { value: first } = await events.next();
  const { value: second } = await things.watch({ after: first ?? null }).next();
  assertEquals([first, second].map((event) => event?.type === "put" && event.entry.key), [
    "a",
    "b",
  ]);
  await events.return();
});

/** Returns a node whose watch sends these lines, one list for each connection. */
function telling(connections: readonly { readonly cluster: string; readonly lines: unknown[] }[]) {
  const asked: (string | null)[] = [];
  const left = [...connections];
  const fetch = (address: string): Promise<Response> => {
    const { pathname, searchParams } = new URL(address);
    if (pathname !== "/v1/watch") {
      return Promise.resolve(Response.json({ revision: 2, items: [], cursor: null }));
    }
    asked.push(searchParams.get("revision"));
    const { cluster, lines } = left.shift()!;
    const body = lines.map((line) => `${JSON.stringify(line)}\n`).join("");
    return Promise.resolve(new Response(body, { headers: { "RaftKV-Cluster": cluster } }));
  };
  return { asked, fetch };
}

Deno.test("a watch emits reset when the cluster id changes, as after a restore from a backup", async () => {
  const time = new VirtualTime();
  const bookmark = (revision: number) => ({ type: "bookmark" as const, revision });
  const { asked, fetch } = telling([
    { cluster: "before", lines: [bookmark(900)] },
    { cluster: "before", lines: [] },
    { cluster: "restored", lines: [bookmark(2)] },
    { cluster: "restored", lines: [bookmark(2), bookmark(3)] },
  ]);
  await using kv = connect({
    endpoints: ["http://n1.test"],
    discover: false,
    timers: time,
    fetch,
  });
  const events = kv.watch({ bookmarks: true });
  const seen = [];
  for (let count = 0; count < 4; count++) seen.push((await time.run(events.next())).value);
  assertEquals(seen, [
    bookmark(900),
    { type: "reset", revision: 2, entries: [] },
    bookmark(2),
    bookmark(3),
  ]);
  assertEquals(asked, [null, "901", "901", "3"]);
  await events.return();
});

Deno.test("a write waits until the client's earlier watch() call has been established", async () => {
  const time = new VirtualTime();
  const cluster = new FakeCluster();
  const order: string[] = [];
  const kv = connect({
    endpoints: cluster.urls,
    timers: time,
    fetch: async (url, init) => {
      if (!url.includes("/v1/watch")) {
        if (init.method === "PUT") order.push("written");
        return await cluster.fetch(url, init);
      }
      await new Promise<void>((resolve) => void time.after(300, resolve));
      order.push("begun");
      return new Response('{"type":"bookmark","revision":1}\n');
    },
  });
  const events = kv.watch();
  await time.run(kv.put("a", 1));
  assertEquals(order.slice(0, 2), ["begun", "written"]);
  await events.return();
  await time.run(kv.close());
});

Deno.test("a watch with both after and revision rejects with a TypeError", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  const events = kv.watch({ after: { revision: 1 }, revision: 2 });
  await assertRejects(() => events.next(), TypeError);
});

Deno.test("a watch that a slow node accepts late is reopened from the client's own earlier write", async () => {
  const time = new VirtualTime();
  const cluster = new FakeCluster();
  const asked: number[] = [];
  const kv = connect({
    endpoints: cluster.urls,
    timers: time,
    fetch: async (url, init) => {
      if (!url.includes("/v1/watch")) return await cluster.fetch(url, init);
      // The watch began so late that other clients have written, too.
      const revision = Number(new URL(url).searchParams.get("revision") ?? 101);
      if (asked.push(revision) === 1) {
        await new Promise<void>((resolve) => void time.after(5_000, resolve));
      }
      return new Response(`{"type":"bookmark","revision":${revision - 1}}\n`);
    },
  });
  const events = kv.watch({ bookmarks: true });
  const { revision } = await time.run(kv.put("a", 1));
  const begun = (await time.run(events.next())).value?.revision;
  assertEquals([begun, ...asked], [revision - 1, 101, revision]);
  await events.return();
  await time.run(kv.close());
});

/** Returns nodes that send `lines` to each watch, one every five seconds, and then end it. */
function idleNodes(time: VirtualTime, linesOf: (hostname: string) => readonly string[]) {
  const asked: string[] = [];
  const kv = connect({
    endpoints: ["http://n1.test", "http://n2.test", "http://n3.test"],
    discover: false,
    timers: time,
    random: () => 0,
    fetch: (url) => {
      const { hostname } = new URL(url);
      asked.push(hostname);
      const lines = [...linesOf(hostname)];
      const pull = async (controller: ReadableStreamDefaultController<Uint8Array>) => {
        await new Promise<void>((resolve) => void time.after(5_000, resolve));
        const line = lines.shift();
        if (line === undefined) controller.close();
        else controller.enqueue(new TextEncoder().encode(`${line}\n`));
      };
      return Promise.resolve(new Response(new ReadableStream({ pull })));
    },
  });
  return { kv, asked };
}

const DELETED = '{"type":"events","revision":6,"events":[{"type":"delete","key":"a"}]}';

Deno.test("an idle watch stays on a node whose bookmarks name a leader until the node closes the stream", async () => {
  const time = new VirtualTime();
  const bookmark = '{"type":"bookmark","revision":5,"leaderId":"n1"}';
  const bookmarks = Array.from({ length: 100 }, () => bookmark);
  const { kv, asked } = idleNodes(time, (node) => node === "n2.test" ? [DELETED] : bookmarks);
  const events = kv.watch({ revision: 6 });
  assertEquals((await time.run(events.next())).value?.type, "delete");
  assertEquals([asked, time.nowMs() > 500_000], [["n1.test", "n2.test"], true]);
  await events.return();
  await time.run(kv.close());
});
