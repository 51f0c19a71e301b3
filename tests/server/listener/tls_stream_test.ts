import { assertEquals, assertLess, assertRejects } from "@std/assert";
import { createSecureContext } from "node:tls";
import { writeAll } from "../../../server/listener/connection.ts";
import { type Review, TlsStream } from "../../../server/listener/tls_stream.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import type { ByteStream } from "../../../server/host/host.ts";

/** Connects a client to a stream that reads at most `pieceBytes` of the connection at a time. */
async function connected(site: InProcessCluster, pieceBytes: number, review?: Review) {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  const client = await Deno.connectTls({
    hostname: "127.0.0.1",
    port,
    caCerts: [site.read("ca.crt")],
  });
  const accepted = await listener.accept();
  const counted = { readBytes: 0, isDamaged: false };
  const raw: ByteStream = {
    read: async (space) => {
      const sizeBytes = await accepted.read(space.subarray(0, pieceBytes));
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

Deno.test("a malformed hello that is there at once fails only its handshake", async () => {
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

Deno.test("a handshake can begin again although its hello arrives byte by byte", async () => {
  await using site = new InProcessCluster();
  const secureContext = createSecureContext({ ...site.certificates("n1"), maxVersion: "TLSv1.2" });
  const review: Review = (first) => first.getProtocol() === "TLSv1.3" ? [{ secureContext }] : [];
  const { client, stream, socket } = await connected(site, 1, review);
  const protocol = socket.getProtocol();
  client.close();
  stream.close();
  assertEquals(protocol, "TLSv1.2");
});

Deno.test("bytes arrive whole and then end, however the connection and the reader cut them", async () => {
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

Deno.test("the stream takes no more from a client than its reader asks for", async () => {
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

Deno.test("a damaged record ends the connection", async () => {
  await using site = new InProcessCluster();
  const { client, stream, counted } = await connected(site, 65_536);
  using _ = client;
  counted.isDamaged = true;
  await writeAll(client, new Uint8Array(100));
  assertEquals(await stream.read(new Uint8Array(100)), null);
  await assertRejects(() => stream.write(Uint8Array.of(1)), Error, "closed");
});
