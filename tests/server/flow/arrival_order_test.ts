// Writes of all sizes on one HTTP/2 connection to a real node.

import { assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { messageTypeNamed } from "../../../server/etcd/protocol/message_type.ts";
import { encodeInChunks } from "../../../server/etcd/protocol/protobuf.ts";
import { Semaphore } from "../../../server/flow/mod.ts";
import { PAYLOAD_BYTES_MAX } from "../../../server/listener/http2/frames.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { rawConnect, writeAll } from "../../support/harness/protocols/raw_http.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";
import * as h2 from "../listener/raw_http2.ts";

const SIZES = [1, 8_000, 1, 20_000, 1, 8_000, 300_000, 20_000, 1, 8_000, 8_000, 1];
const jsonOf = (body: object) => Buffer.from(JSON.stringify(body));

interface Put {
  readonly head: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

const PUTS: Readonly<Record<string, (key: string, value: string) => Put>> = {
  "the HTTP API": (key, value) => ({
    head: { ":method": "PUT", ":path": `/v1/kv/${key}?timeout=60s` },
    body: jsonOf({ value }),
  }),
  "etcd's gateway": (key, value) => ({
    head: { ":method": "POST", ":path": "/v3/kv/put" },
    body: jsonOf({ key: btoa(key), value: btoa(value) }),
  }),
  gRPC: (key, value) => {
    const request = { key: Buffer.from(key), value: Buffer.from(value) };
    const pieces = encodeInChunks(messageTypeNamed("PutRequest"), request);
    return {
      head: {
        ":method": "POST",
        ":path": "/etcdserverpb.KV/Put",
        "content-type": "application/grpc",
      },
      body: Buffer.concat(Array.from(pieces, (piece) => Buffer.from(piece ?? []))),
    };
  },
};

function framesOf(stream: number, { head, body }: Put): number[] {
  const fields = Object.entries({ ":scheme": "http", ":authority": "localhost", ...head })
    .flatMap((field) => [0, ...field.flatMap((text) => [text.length, ...Buffer.from(text)])]);
  const frames = [h2.frame(h2.HEADERS, h2.END_HEADERS, stream, fields)];
  for (let at = 0; at < body.length; at += PAYLOAD_BYTES_MAX) {
    frames.push(h2.frame(h2.DATA, 0, stream, [...body.subarray(at, at + PAYLOAD_BYTES_MAX)]));
  }
  return [...frames, h2.frame(h2.DATA, h2.END_STREAM, stream, [])].flat();
}

for (const [name, putOf] of Object.entries(PUTS)) {
  Deno.test(
    `writes over ${name} on one HTTP/2 connection commit in order, even around rejected and unfinished ones`,
    heavy,
    async () => {
      await using site = new InProcessCluster();
      const node = await site.start();
      const kv = site.connect(node);
      await kv.put("ready", true);
      const keys = SIZES.map((_, at) => `k${10 + at}`);
      const puts = keys.map((key, at) => putOf(key, "v".repeat(SIZES[at]!)));
      const refused = {
        ...putOf("refused", ""),
        body: putOf("", "v".repeat(20_000)).body.fill(7, 5),
      };
      const unfinished = framesOf(1, putOf("unfinished", "v".repeat(20_000))).slice(0, -9);
      const frames = puts.toSpliced(4, 0, refused).flatMap((put, at) => framesOf(2 * at + 3, put));
      using client = await rawConnect(Number(new URL(node.url).port));
      await writeAll(client, Uint8Array.from([h2.PREFACE, unfinished, frames].flat()));

      const read = () =>
        Promise.all(keys.map(async (key) => (await kv.get(key))?.modRevision ?? 0));
      await until("all writes", async () => !(await read()).includes(0));
      const revisions = await read();
      assertEquals(revisions, revisions.toSorted((a, b) => a - b));
    },
  );
}

Deno.test("canceling a queued Semaphore reservation wakes it without letting a later reservation overtake", async () => {
  const decoding = new Semaphore(1);
  const [first, cancelled, last] = [decoding.reserve(), decoding.reserve(), decoding.reserve()];
  cancelled.end();
  await cancelled.ready;
  assertEquals(await Promise.race([last.ready, "waits"]), "waits");
  first.end();
  await last.ready;
  last.end();
  assertEquals(decoding.free, 1);
});
