// The client under a test runner such as Jest, which replaces globals and runs a program in another realm.

import { runInNewContext } from "node:vm";
import { assertEquals } from "@std/assert";
import { classifyNetworkError } from "../../../client/wire/network_failure.ts";
import { SocketConnection } from "../../../client/connection/subchannel.ts";
import { appendCause } from "../../../client/kv_error.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

Deno.test("a socket sends a request although queueMicrotask is replaced", async () => {
  const timers = new VirtualTime();
  const sent: string[] = [];
  const open = () => ({
    send: (text: string) => sent.push(text),
    close() {},
    addEventListener() {},
  });
  const context = { open, timers, onAnnounced() {}, onPart() {}, onChange() {} };
  const { socket } = new SocketConnection("http://n1.test", context);
  const { queueMicrotask } = globalThis;
  globalThis.queueMicrotask = () => {};
  try {
    socket.request({ op: "ping" });
  } finally {
    globalThis.queueMicrotask = queueMicrotask;
  }
  await timers.settle();
  assertEquals(sent, ['{"id":1,"op":"ping"}']);
});

Deno.test("a fetch error from another JavaScript realm keeps its cause and is classified as connection refused", () => {
  const refused = 'Object.assign(new Error("ECONNREFUSED"), { syscall: "connect" })';
  for (const cause of [refused, `new AggregateError([${refused}], "ECONNREFUSED")`]) {
    const error = runInNewContext(`new TypeError("fetch failed", { cause: ${cause} })`);
    assertEquals(classifyNetworkError(error), { kind: "refused", message: "ECONNREFUSED" });
    assertEquals(appendCause(new Error("Lost"), error).message, "Lost (fetch failed)");
  }
});
