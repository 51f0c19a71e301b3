// Answers that are made while they are sent: whole, at the client's pace, and never cut off in a way
// that looks like their end.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import { BackupReader } from "@raftkv/storage/backup";
import { KvStateMachine } from "@raftkv/core/kv";
import { listenerHandler } from "../../../server/http/adapter.ts";
import { createApp } from "../../../server/http/app.ts";
import { listen as listenWith } from "../../../server/listener/listener.ts";
import { type Listener, LISTENER_LIMITS } from "../../../server/listener/options.ts";
import { FakeService } from "../fake_service.ts";
import type { HttpHandler } from "../../../server/listener/message.ts";
import { ok } from "../../support/harness/protocols/raw_http.ts";
import { until } from "../../support/harness/until.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { heavy } from "../../support/heavy.ts";

const PIECE_BYTES = 65_536;

/** A body of equal pieces, and how many of them were asked for. */
class Pieces {
  made = 0;
  isCancelled = false;
  readonly body: ReadableStream<Uint8Array>;

  constructor(count: number, failAt = Infinity) {
    this.body = new ReadableStream({
      pull: (controller) => {
        if (this.made === failAt) throw new Error("The source broke");
        if (this.made === count) return controller.close();
        controller.enqueue(new Uint8Array(PIECE_BYTES).fill(this.made++));
      },
      cancel: () => void (this.isCancelled = true),
    }, { highWaterMark: 0 });
  }
}

const listen = (handle: HttpHandler): Listener =>
  listenWith({
    host: systemHost,
    address: { host: "127.0.0.1", port: 0 },
    handle,
    onPeerSocket: () => {},
    onClientSocket: () => {},
    limits: { ...LISTENER_LIMITS, closeMsMax: 300 },
  });
const urlOf = ({ port }: Listener) => `http://127.0.0.1:${port}/`;

Deno.test("a streamed response body arrives complete and in order", heavy, async () => {
  const listener = listen(() => ok(new Pieces(300).body));
  const bytes = await (await fetch(urlOf(listener))).bytes();
  await listener.close();
  assertEquals(bytes.length, 300 * PIECE_BYTES);
  assert(bytes.every((byte, at) => byte === (Math.floor(at / PIECE_BYTES) & 0xff)));
});

Deno.test("the client gets an error, not a truncated body, if a streamed response's source fails", async () => {
  const listener = listen(() => ok(new Pieces(300, 100).body));
  await assertRejects(async () => await (await fetch(urlOf(listener))).bytes());
  await listener.close();
});

Deno.test("a slow client applies backpressure to a streamed response, and closing the listener cancels the source", async () => {
  const pieces = new Pieces(2_000);
  const listener = listen(() => ok(pieces.body));
  const response = await fetch(urlOf(listener));
  const reader = response.body!.getReader();
  await reader.read();
  let made = -1;
  // It stops by itself once every buffer on the way is full.
  await until("the source to pause", () => {
    const isStill = made === pieces.made;
    made = pieces.made;
    return isStill && made > 1;
  });
  assert(pieces.made < 2_000);
  // Timers fire in the order of their deadlines, however late.
  const early = delay(100).then(() => pieces.isCancelled);
  await listener.close();
  assert(!await early, "a request under way is waited for");
  await until("the source to be cancelled", () => pieces.isCancelled);
  await assertRejects(async () => {
    while (!(await reader.read()).done);
  });
});

Deno.test("GET /v1/snapshot streams a linearizable backup that restores the node's keys and revision", async () => {
  const port = new FakeService();
  const app = createApp(port, { onInternalError: (error) => Promise.reject(error) });
  const listener = listen(listenerHandler(app));
  for (let at = 0; at < 300; at++) {
    const body = JSON.stringify({ value: `${at}`.repeat(1_000) });
    const request = new Request(`http://node.test/kv/key${at}`, { method: "PUT", body });
    await (await app.fetch(request)).text();
  }
  const response = await fetch(`${urlOf(listener)}v1/snapshot`);
  assertEquals(response.headers.get("raftkv-revision"), "301");
  assertEquals(response.headers.get("content-type"), "application/octet-stream");
  const machine = new KvStateMachine();
  const restorer = machine.restorer();
  const backup = new BackupReader("answer", (bytes) => restorer.push(bytes));
  for await (const bytes of response.body!) backup.push(bytes);
  const { header } = backup.finish();
  restorer.finish();
  await listener.close();
  assertEquals([machine.size, machine.revision, header.revision], [300, 301, 301]);
  assertEquals(Number(header.point.last.index), 300);
  assertEquals(header.identity.clusterId, port.clusterId);
  assertEquals(port.reads.at(-1)?.consistency, "linearizable");
});
