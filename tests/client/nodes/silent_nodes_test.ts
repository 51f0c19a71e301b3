import { assertEquals, assertLess } from "@std/assert";
import { connect } from "@raftkv/client";
import { waitForAnyAbort } from "../../../cli/stop_signal.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

/** Three nodes, of which only the last responds after the first watch has begun. A watch gets one bookmark. */
function twoFallSilent() {
  const time = new VirtualTime();
  const watched: string[] = [];
  const bookmark = new TextEncoder().encode('{"type":"bookmark","revision":1}\n');
  const fetch = async (address: string, { signal }: RequestInit): Promise<Response> => {
    const { hostname, pathname } = new URL(address);
    if (pathname === "/v1/watch") watched.push(hostname);
    const isLater = watched.length > 1 || time.nowMs() > 0;
    if (isLater && hostname !== "n3.test") await waitForAnyAbort(signal!);
    signal!.throwIfAborted();
    const body = pathname === "/health"
      ? '{"status":"ok"}'
      : new ReadableStream({ start: (stream) => stream.enqueue(bookmark) });
    return new Response(body, { headers: { "RaftKV-Cluster": "c" } });
  };
  const endpoints = ["http://n1.test", "http://n2.test", "http://n3.test"];
  const options = { endpoints, discover: false, timers: time, random: () => 0, fetch };
  return { time, watched, options };
}

Deno.test("a new watch whose node does not respond skips the other unresponsive nodes", async () => {
  const { time, watched, options } = twoFallSilent();
  await using kv = connect(options);
  // A first watch lets the client hear from all nodes.
  for (let count = 0; count < 2; count++) {
    await time.settle();
    const events = kv.watch({ bookmarks: true });
    await time.run(events.next());
    await events.return();
  }
  assertEquals(watched, ["n1.test", "n1.test", "n3.test"]);
});

Deno.test("a watch whose open stream goes silent reconnects past the other unresponsive nodes", async () => {
  const { time, watched, options } = twoFallSilent();
  await using kv = connect(options);
  const events = kv.watch({ bookmarks: true });
  await time.run(events.next());
  await time.run(events.next());
  await events.return();
  assertEquals(watched, ["n1.test", "n3.test"]);
});

Deno.test("status() with a short timeout succeeds although the node waits for an unresponsive member", async () => {
  const time = new VirtualTime();
  const status = { clusterId: "c", nodeId: "n1", leaderId: "n1", term: 1, nodes: [] };
  const fetch = async (address: string, { signal }: RequestInit): Promise<Response> => {
    const waitMs = parseInt(new URL(address).searchParams.get("timeout") ?? "1000");
    await new Promise<void>((resolve) => time.after(waitMs + 1, resolve));
    signal!.throwIfAborted();
    return Response.json(status);
  };
  await using kv = connect({ endpoints: ["http://n1.test"], discover: false, timers: time, fetch });
  assertEquals(await time.run(kv.status({ timeoutMs: 2_000 })), status);
});

Deno.test("an HTTP watch emits reset when a replaced store gets its store id only after accepting the watch", async () => {
  const time = new VirtualTime();
  const streams: ReadableStreamDefaultController[] = [];
  let storeId: string | null = "old";
  const fetch = (address: string): Promise<Response> => {
    const headers = { "RaftKV-Cluster": "c", "RaftKV-Node": "n1", "RaftKV-Members-Index": "1" };
    const body = new URL(address).pathname === "/v1/watch"
      ? new ReadableStream({ start: (stream) => void streams.push(stream) })
      : '{"status":"ok","revision":2,"items":[],"cursor":null}';
    const store = storeId === null ? {} : { "RaftKV-Store": storeId };
    return Promise.resolve(new Response(body, { headers: { ...headers, ...store } }));
  };
  await using kv = connect({ endpoints: ["http://n1.test"], discover: false, timers: time, fetch });
  const events = kv.watch({ revision: 100 });
  const first = events.next();
  await time.settle();
  storeId = null;
  streams[0]!.close();
  await time.pass(200);
  assertEquals(streams.length, 2);
  storeId = "new";
  assertEquals((await time.run(first)).value?.type, "reset");
  assertLess(time.nowMs(), 1_000);
  await events.return();
});

Deno.test("a client that only watches still probes /health of a failed node", async () => {
  const time = new VirtualTime();
  const asked: string[] = [];
  const fetch = (address: string): Promise<Response> => {
    const { hostname, pathname } = new URL(address);
    asked.push(hostname + pathname);
    if (asked.length === 1) return Promise.reject(new TypeError("Refused"));
    const pull = async (stream: ReadableStreamDefaultController) => {
      await new Promise<void>((resolve) => time.after(5_000, resolve));
      stream.enqueue(
        new TextEncoder().encode('{"type":"bookmark","revision":1,"leaderId":"n2"}\n'),
      );
    };
    const body = pathname === "/health" ? '{"status":"ok"}' : new ReadableStream({ pull });
    return Promise.resolve(new Response(body, { headers: { "RaftKV-Cluster": "c" } }));
  };
  const endpoints = ["http://n1.test", "http://n2.test"];
  await using kv = connect({ endpoints, discover: false, timers: time, random: () => 0, fetch });
  const events = kv.watch({ bookmarks: true });
  await time.run(events.next());
  await events.return();
  assertEquals(asked.slice(0, 3), ["n1.test/v1/watch", "n2.test/v1/watch", "n1.test/health"]);
});
