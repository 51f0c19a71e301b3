// What the bench sends to etcd, without an etcd.

import { assertEquals, assertRejects } from "@std/assert";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { putAllCall, putCall, rangeCall, send } from "../../bench/compare/grpc.ts";
import { GrpcClient } from "../support/harness/protocols/grpc_client.ts";

Deno.test("the benchmark encodes etcd calls as length-prefixed gRPC protobuf messages", () => {
  const put = [0x0a, 1, 0x6b, 0x12, 2, 0x76, 0x76];
  assertEquals([...putCall("k", "vv").body], [0, 0, 0, 0, 7, ...put]);
  assertEquals([...rangeCall("k").body], [0, 0, 0, 0, 3, 0x0a, 1, 0x6b]);
  const txn = [0x12, 9, 0x12, 7, ...put];
  assertEquals([...putAllCall([["k", "vv"], ["k", "vv"]]).body], [0, 0, 0, 0, 22, ...txn, ...txn]);
  // A length from 128 on takes two bytes.
  assertEquals([...putCall("k", "v".repeat(256)).body.subarray(8, 11)], [0x12, 0x80, 0x02]);
});

Deno.test("the benchmark's etcd call rejects unless grpc-status is 0", async () => {
  const statuses = ["0", "14"];
  const server = createServer();
  server.on("stream", (stream) => {
    stream.resume();
    stream.respond({ ":status": 200 }, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": statuses.shift() }));
    stream.end();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const client = new GrpcClient(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  try {
    await send(client, putCall("k", "v"));
    await assertRejects(() => send(client, putCall("k", "v")), Error, "grpc-status 14");
  } finally {
    await client[Symbol.asyncDispose]();
    await new Promise((resolve) => server.close(resolve));
  }
});
