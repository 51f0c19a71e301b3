// What the bench sends to etcd and to Redis, without either.

import { assertEquals, assertRejects } from "@std/assert";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { putAllCall, putCall, rangeCall, send } from "../../bench/compare/grpc.ts";
import { ask, exchangeOf, RespClient, setCommand, waitCommand } from "../../bench/compare/resp.ts";
import { GrpcClient } from "../support/harness/protocols/grpc_client.ts";

Deno.test("A call of etcd is a framed message of protocol buffers", () => {
  const put = [0x0a, 1, 0x6b, 0x12, 2, 0x76, 0x76];
  assertEquals([...putCall("k", "vv").body], [0, 0, 0, 0, 7, ...put]);
  assertEquals([...rangeCall("k").body], [0, 0, 0, 0, 3, 0x0a, 1, 0x6b]);
  const txn = [0x12, 9, 0x12, 7, ...put];
  assertEquals([...putAllCall([["k", "vv"], ["k", "vv"]]).body], [0, 0, 0, 0, 22, ...txn, ...txn]);
  // A length from 128 on takes two bytes.
  assertEquals([...putCall("k", "v".repeat(256)).body.subarray(8, 11)], [0x12, 0x80, 0x02]);
});

Deno.test("A call of etcd fails unless its status is that of success", async () => {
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

/** Answers the first bytes of each connection with the next reply, and then closes it. */
function mockRedis(replies: string[]) {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const requests: string[] = [];
  const served = (async () => {
    for await (const connection of listener) {
      const buffer = new Uint8Array(1_000);
      const count = await connection.read(buffer) ?? 0;
      requests.push(new TextDecoder().decode(buffer.subarray(0, count)));
      await connection.write(new TextEncoder().encode(replies.shift()));
      connection.close();
    }
  })();
  return {
    port: listener.addr.port,
    requests,
    async [Symbol.asyncDispose]() {
      listener.close();
      await served;
    },
  };
}

Deno.test("A write to Redis counts once WAIT has confirmed it on all replicas", async () => {
  await using redis = mockRedis([
    "+OK\r\n:2\r\n",
    "+OK\r\n:1\r\n",
    "-READONLY You can't write\r\n",
  ]);
  const client = new RespClient(redis.port);
  const write = exchangeOf([setCommand("k", "vv"), waitCommand(2)]);
  await client.send(write);
  client.close();
  assertEquals(redis.requests, [
    "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\nvv\r\n*3\r\n$4\r\nWAIT\r\n$1\r\n2\r\n$1\r\n0\r\n",
  ]);
  await assertRejects(() => client.send(write), Error, "Cannot use a reply");
  await assertRejects(() => client.send(write), Error, "READONLY");
});

Deno.test("A question to Redis is answered with the whole reply", async () => {
  const reply = `$600\r\n${"x".repeat(600)}\r\n`;
  await using redis = mockRedis([reply]);
  assertEquals(await ask(redis.port, ["INFO"]), reply);
});
