// A call that is refused while most of its request is still at the client.

import { once } from "node:events";
import { connect } from "node:http2";
import { assertEquals, assertRejects } from "@std/assert";
import { EtcdClient } from "@raftkv/server/etcd-client";
import { ScriptedNode } from "./scripted_node.ts";

const TIMEOUT_MS = 60_000;

Deno.test("an oversized gRPC message gets an error status, and the client can finish sending so the stream closes", async () => {
  await using node = new ScriptedNode({ put: () => Promise.resolve({}) });
  using owned = new DisposableStack();
  const session = owned.adopt(connect(node.url), (each) => each.destroy());
  for (const [sizeBytes, status] of [[1_600_000, "3"], [5_000_000, "8"]] as const) {
    const message = new Uint8Array(5 + sizeBytes);
    new DataView(message.buffer).setUint32(1, sizeBytes);
    const stream = session.request({
      ":method": "POST",
      ":path": "/etcdserverpb.KV/Put",
      "content-type": "application/grpc",
    });
    stream.resume().end(message);
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const [[headers]] = await Promise.all([
      once(stream, "response"),
      once(stream, "close", { signal }),
    ]);
    assertEquals(headers["grpc-status"], status);
  }
});

Deno.test("EtcdClient reports the gRPC status of a call that the server resets before the request is fully sent", async () => {
  await using node = new ScriptedNode({});
  const { signal } = new AbortController();
  using client = new EtcdClient(node.url, { timeoutMs: TIMEOUT_MS, signal });
  const pair = {
    key: Uint8Array.of(1),
    value: new Uint8Array(1_000_000),
    createRevision: 0,
    lease: 0,
  };
  await assertRejects(() => client.put([pair]), Error, "is not implemented");
});
