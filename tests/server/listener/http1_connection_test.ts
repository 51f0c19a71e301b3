// One connection over a stream that never has to wait.

import { assert, assertEquals } from "@std/assert";
import type { HttpHandler } from "../../../server/listener/message.ts";
import { OpenConnections } from "../../../server/listener/connection.ts";
import { Http1Connection } from "../../../server/listener/http1/connection.ts";
import { LISTENER_LIMITS } from "../../../server/listener/options.ts";
import {
  ADMITTED_COST_PER_SLICE_MAX,
  REQUEST_COST,
  UNQUEUED_COST_PER_POLL_MAX,
} from "../../../server/flow/limits.ts";
import { Admission } from "../../../server/flow/mod.ts";
import { AdmissionControlledStream } from "../../../server/listener/admitted_stream.ts";
import { until } from "../../support/harness/until.ts";
import { ok } from "../../support/harness/protocols/raw_http.ts";
import type { ByteStream } from "../../../server/host/host.ts";
import { systemHost } from "../../../server/host/system_host.ts";

const request = (line: string) => `${line} HTTP/1.1\r\nHost: h\r\n\r\n`;

/** Returns what a connection writes after these reads. */
async function writesAfter(reads: string[], handle: HttpHandler): Promise<readonly string[]> {
  const writes: string[] = [];
  const stream: ByteStream = {
    read: (space) =>
      Promise.resolve(new TextEncoder().encodeInto(reads.shift() ?? "", space).written || null),
    write: (bytes) => Promise.resolve(writes.push(new TextDecoder().decode(bytes)) && bytes.length),
    closeWrite: () => Promise.resolve(),
    close: () => {},
  };
  const clock = { nowMs: 0, dateText: "today" };
  const admission = new Admission(systemHost);
  const admit = (cost: number) => admission.admit({ credential: "", address: "" }, cost);
  const options = { host: systemHost, handle, limits: LISTENER_LIMITS, clock, admit };
  await new Http1Connection(new AdmissionControlledStream(stream, admit), options).serve();
  admission.close();
  return writes;
}

Deno.test("pipelined requests from one socket read get their responses in order, in a single write", async () => {
  const reads = [["PUT /a", "GET /b", "PUT /c"].map(request).join(""), request("GET /d")];
  const writes = await writesAfter(reads, ({ path }) => Promise.resolve(ok(`<${path}>`)));
  assertEquals(writes.map((text) => text.match(/<.*?>/g)?.join("")), ["</a></b></c>", "</d>"]);
});

Deno.test("a client that pipelines requests without pause does not starve other scheduled work", async () => {
  let handled = 0;
  let handledBefore = Infinity;
  systemHost.scheduler.defer(() => handledBefore = handled, "prompt");
  await writesAfter(Array(20).fill(request("GET /").repeat(100)), () => ok(`${handled++}`));
  assert(handledBefore <= UNQUEUED_COST_PER_POLL_MAX / REQUEST_COST, `${handledBefore}`);
});

Deno.test("headers of one response do not leak into the next response on the connection", async () => {
  const all = [{ a: "1", b: "1" }, { a: "2" }, { a: "2", b: "1" }, { b: "1" }, {}];
  const left: Partial<Record<string, string>>[] = [...all];
  const writes = await writesAfter(
    all.map(() => request("GET /")),
    () => ({ status: 200, headers: left.shift() as Record<string, string>, body: "" }),
  );
  const headersIn = (text: string) =>
    [...text.matchAll(/^(\w): (\d)/gm)].map((all) => all.slice(1));
  assertEquals(writes.map(headersIn), all.map(Object.entries));
});

Deno.test("when unread responses exceed 256 MiB in total, the longest-stalled connections are terminated", async () => {
  const connections = new OpenConnections(systemHost, { limitMsMin: 4 });
  const ended = new Set<number>();
  for (const order of [2, 0, 3, 1]) {
    connections.add({
      waitingSinceMs: Infinity,
      heldBytes: 100 * 2 ** 20,
      deadlineMs: 1e12 + order,
      expire: () => {},
      close: () => {},
      terminate: () => void ended.add(order),
    });
  }
  await until("a client to be let go", () => ended.size > 0);
  assertEquals(ended, new Set([0, 1]));
  await connections.close(0);
});

Deno.test("time during which the process is suspended does not count toward connection timeouts", async () => {
  const limitMs = 40;
  const connections = new OpenConnections(systemHost, { limitMsMin: limitMs });
  const ticked = Promise.withResolvers<void>();
  const idle = { waitingSinceMs: 0, heldBytes: 0, close: () => {}, terminate: () => {} };
  let isExpired = false;
  connections.add({
    ...idle,
    deadlineMs: connections.nowMs + limitMs,
    expire: () => isExpired = true,
  });
  connections.add({ ...idle, deadlineMs: -1, expire: ticked.resolve });
  // Stops the event loop as SIGSTOP would.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2 * limitMs);
  await ticked.promise;
  assertEquals(isExpired, false);
  await until("the limit to end the connection", () => isExpired);
  await connections.close(0);
});

Deno.test("connections that time out together are expired over several event loop turns", async () => {
  const connections = new OpenConnections(systemHost, { limitMsMin: 4 });
  const expired = new Set<number>();
  const inFirstTurn = Promise.withResolvers<number>();
  for (let client = 0; client < 20; client++) {
    const expire = () =>
      expired.add(client) && queueMicrotask(() => inFirstTurn.resolve(expired.size));
    connections.add({
      waitingSinceMs: 0,
      heldBytes: 0,
      deadlineMs: -1,
      expire,
      close() {},
      terminate() {},
    });
  }
  assertEquals(await inFirstTurn.promise, 2);
  await until("all to be let go", () => expired.size === 20);
  await connections.close(0);
});

Deno.test("pipelined large responses yield to other scheduled work after one admission round", async () => {
  let handled = 0;
  let handledBefore = Infinity;
  systemHost.scheduler.defer(() => handledBefore = handled, "prompt");
  await writesAfter([request("GET /").repeat(20)], () => ok(`${handled++}`.repeat(70_000)));
  assertEquals([handledBefore, handled], [
    1 + UNQUEUED_COST_PER_POLL_MAX / ADMITTED_COST_PER_SLICE_MAX,
    20,
  ]);
});
