// Faults of Deno's client of HTTP/2.

import { once } from "node:events";
import { connect } from "node:http2";
import { assert } from "@std/assert";
import { ScriptedNode } from "../server/etcd/protocol/scripted_node.ts";
import { assertFault } from "./fault.ts";

Deno.test("a node:http2 client stream is never destroyed if it is reset while a write is blocked by flow control", async () => {
  await using node = new ScriptedNode({});
  using owned = new DisposableStack();
  const session = owned.adopt(connect(node.url), (each) => each.destroy());
  const headers = { ":method": "POST", ":path": "/unknown", "content-type": "application/grpc" };
  const send = (sizeBytes: number) =>
    session.request(headers).resume().end(new Uint8Array(sizeBytes));
  const blocked = send(1_000_000);
  await once(blocked, "end");
  // A later stream takes a whole round trip to close.
  await once(send(0), "close");
  assert(blocked.closed, "the reset has arrived");
  assertFault(!blocked.destroyed, {
    "server/etcd/protocol/client.ts": "the rejection in onHeaders",
    "server/listener/http2/call_stream.ts": "#discard, once no supported client has the fault",
  });
});
