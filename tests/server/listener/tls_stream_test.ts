import { assertEquals, assertLess, assertRejects, assertThrows } from "@std/assert";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { getDefaultHighWaterMark, setDefaultHighWaterMark } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { createSecureContext } from "node:tls";
import { writeAll } from "../../../server/listener/connection.ts";
import {
  type ChooseHandshakeRestartOptions,
  TlsStream,
} from "../../../server/listener/tls_stream.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { HEAP_MEASURING_FLAGS } from "../../support/probes/heap.ts";
import { runOrThrow } from "../../../tools/run.ts";
import type { ByteStream } from "../../../server/host/host.ts";
import { heavy } from "../../support/heavy.ts";

/** Connects a client to a stream that reads at most `pieceBytes` of the connection at a time. */
async function connected(
  site: InProcessCluster,
  pieceBytes: number,
  review?: ChooseHandshakeRestartOptions,
) {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  const client = await Deno.connectTls({
    hostname: "127.0.0.1",
    port,
    caCerts: [site.read("ca.crt")],
  });
  const accepted = await listener.accept();
  const counted = { readBytes: 0, isDamaged: false, trailingReads: 0 };
  const raw: ByteStream = {
    read: async (space) => {
      const sizeBytes = await accepted.read(space.subarray(0, pieceBytes));
      if (sizeBytes === null && counted.trailingReads-- > 0) return await setImmediate(1);
      counted.readBytes += sizeBytes ?? 0;
      if (counted.isDamaged && sizeBytes !== null) space[sizeBytes - 1]! ^= 1;
      return sizeBytes;
    },
    write: (bytes) => accepted.write(bytes),
    closeWrite: () => accepted.closeWrite(),
    close: () => accepted.close(),
  };
  const stream = new TlsStream(raw);
  const first = new Uint8Array(1);
  const secureContext = createSecureContext(site.certificates("n1"));
  const [, socket] = await Promise.all([
    client.handshake(),
    raw.read(first).then(() => stream.handshake({ secureContext }, first, review)),
  ]);
  return { client, stream, socket, counted };
}

Deno.test("handshake rejects a malformed ClientHello that is already buffered", async () => {
  await using site = new InProcessCluster();
  const pieces = [Uint8Array.of(3, 1, 0, 4, 1, 0, 0, 0)];
  const stream = new TlsStream({
    read: (space) => {
      const piece = pieces.shift();
      if (piece === undefined) return new Promise(() => {});
      space.set(piece);
      return Promise.resolve(piece.length);
    },
    write: (bytes) => Promise.resolve(bytes.length),
    closeWrite: () => Promise.resolve(),
    close() {},
  });
  const secureContext = createSecureContext(site.certificates("n1"));
  await assertRejects(
    () => stream.handshake({ secureContext }, Uint8Array.of(22)),
    Error,
    "failed",
  );
});

Deno.test("a handshake can restart with another TLS context when the ClientHello arrives byte by byte", async () => {
  await using site = new InProcessCluster();
  const secureContext = createSecureContext({ ...site.certificates("n1"), maxVersion: "TLSv1.2" });
  const review: ChooseHandshakeRestartOptions = (first) =>
    first.getProtocol() === "TLSv1.3" ? [{ secureContext }] : [];
  const { client, stream, socket } = await connected(site, 1, review);
  const protocol = socket.getProtocol();
  client.close();
  stream.close();
  assertEquals(protocol, "TLSv1.2");
});

Deno.test("read returns all bytes and then EOF for any chunk and buffer size, and write works after a half-close", async () => {
  await using site = new InProcessCluster();
  for (const [pieceBytes, spaceBytes] of [[7, 65_536], [65_536, 100]] as const) {
    const { client, stream } = await connected(site, pieceBytes);
    const sent = crypto.getRandomValues(new Uint8Array(40_000));
    const sending = writeAll(client, sent).then(() => client.closeWrite());
    const [space, received] = [new Uint8Array(spaceBytes), [] as number[]];
    for (let size; (size = await stream.read(space)) !== null;) {
      received.push(...space.subarray(0, size));
    }
    assertEquals(Uint8Array.from(received).toHex(), sent.toHex());
    // A client that has closed its own half still gets its response.
    await stream.write(Uint8Array.of(42));
    assertEquals([await client.read(space), space[0]], [1, 42]);
    await sending;
    stream.close();
    client.close();
  }
});

Deno.test("TlsStream applies backpressure to a client that sends faster than it is read", async () => {
  await using site = new InProcessCluster();
  const { client, stream, counted } = await connected(site, Infinity);
  const flood = writeAll(client, new Uint8Array(2 ** 25)).catch(() => {});
  const space = new Uint8Array(1_000);
  for (let round = 0; round < 100; round++) {
    await stream.read(space);
    // A round trip in the other direction gives the connection time to deliver.
    await Promise.all([stream.write(Uint8Array.of(1)), client.read(new Uint8Array(1))]);
  }
  assertLess(counted.readBytes, 100 * space.length + 2 * 65_536);
  stream.close();
  client.close();
  await flood;
  await assertRejects(() => stream.write(Uint8Array.of(1)));
});

Deno.test("a corrupted TLS record closes the connection", async () => {
  await using site = new InProcessCluster();
  const { client, stream, counted } = await connected(site, 65_536);
  using _ = client;
  counted.isDamaged = true;
  await writeAll(client, new Uint8Array(100));
  assertEquals(await stream.read(new Uint8Array(100)), null);
  await assertRejects(() => stream.write(Uint8Array.of(1)), Error, "closed");
});

Deno.test("the socket from handOver emits each byte once and in order, with or without pauses", async () => {
  await using site = new InProcessCluster();
  for (const [pieceBytes, pauses] of [[7, true], [65_536, true], [65_536, false]] as const) {
    const { client, stream } = await connected(site, pieceBytes);
    using _ = client;
    const sent = crypto.getRandomValues(new Uint8Array(60_000));
    const sending = writeAll(client, sent).then(() => client.closeWrite());
    const first = new Uint8Array(100);
    await stream.read(first);
    const socket = stream.handOver(first);
    const received: Uint8Array[] = [];
    socket.on("data", (bytes) => {
      received.push(bytes);
      if (pauses) socket.pause().write(Uint8Array.of(1), () => socket.resume());
    });
    await Promise.all([sending, once(socket, "end")]);
    stream.close();
    assertEquals(Buffer.concat(received).toHex(), sent.toHex());
  }
});

Deno.test("the socket from handOver emits end even if it is paused on a last chunk above the high-water mark", async () => {
  await using site = new InProcessCluster();
  const defaultBytes = getDefaultHighWaterMark(false);
  // The default of Windows, which the last read exceeds.
  setDefaultHighWaterMark(false, 16_384);
  const { client, stream } = await connected(site, Infinity)
    .finally(() => setDefaultHighWaterMark(false, defaultBytes));
  using _ = client;
  await writeAll(client, new Uint8Array(60_000));
  await client.closeWrite();
  const first = new Uint8Array(100);
  await stream.read(first);
  const socket = stream.handOver(first);
  socket.on("data", () => socket.pause().write(Uint8Array.of(1), () => socket.resume()));
  await until("the end", () => socket.readableEnded);
  stream.close();
});

Deno.test("the socket from handOver applies backpressure to the client while paused", async () => {
  await using site = new InProcessCluster();
  const { client, stream, counted } = await connected(site, Infinity);
  using _ = client;
  const socket = stream.handOver(new Uint8Array());
  let receivedBytes = 0;
  socket.on("data", ({ length }) => receivedBytes += length).once("data", () => socket.pause());
  const flood = writeAll(client, new Uint8Array(2 ** 22));
  for (let round = 0; round < 100; round++) {
    socket.write(Uint8Array.of(1));
    await client.read(new Uint8Array(1));
  }
  assertLess(counted.readBytes, 2 * 65_536);
  socket.resume();
  await Promise.all([flood, until("all bytes", () => receivedBytes === 2 ** 22)]);
  stream.close();
});

Deno.test("the socket from handOver stops reading the connection after the client closes its side of TLS", async () => {
  await using site = new InProcessCluster();
  const { client, stream, counted } = await connected(site, Infinity);
  using _ = client;
  const socket = stream.handOver(new Uint8Array());
  counted.trailingReads = 100;
  await Promise.all([client.closeWrite(), once(socket, "end")]);
  for (let round = 0; round < 100; round++) await setImmediate();
  stream.close();
  assertLess(90, counted.trailingReads);
});

Deno.test("handOver throws on a closed stream", async () => {
  await using site = new InProcessCluster();
  const { client, stream } = await connected(site, Infinity);
  using _ = client;
  stream.close();
  assertThrows(() => stream.handOver(new Uint8Array()), Error, "closed");
});

Deno.test("the socket from handOver keeps reading after data arrived during a pause", async () => {
  await using site = new InProcessCluster();
  const { client, stream, counted } = await connected(site, Infinity);
  using _ = client;
  const received: number[] = [];
  const socket = stream.handOver(Uint8Array.of(1)).on("data", (bytes) => received.push(...bytes));
  socket.pause();
  await setImmediate();
  await once(socket.resume(), "data");
  socket.pause();
  counted.readBytes = 0;
  await client.write(Uint8Array.of(2));
  await until("the read", () => counted.readBytes > 0);
  socket.resume();
  await client.write(Uint8Array.of(3));
  await until("all bytes", () => received.length === 3);
  stream.close();
  assertEquals(received, [1, 2, 3]);
});

Deno.test(
  "a client that disconnects before its TLS handshake starts leaks no memory",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const script = new URL("./abandoned_handshakes.ts", import.meta.url).href;
    const args = [
      "run",
      "-A",
      HEAP_MEASURING_FLAGS,
      script,
      site.path("n1.crt"),
      site.path("n1.key"),
    ];
    assertEquals((await runOrThrow(Deno.execPath(), args)).trim(), "0");
  },
);
