// Accepted peers with TLS, whose WebSocket runs on the socket of `node:tls`.

import { assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { Credentials } from "../../../server/auth/credentials.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { listen } from "../../../server/listener/listener.ts";
import { LISTENER_LIMITS } from "../../../server/listener/options.ts";
import { dialWs } from "../../../transport/open_mesh.ts";
import { IGNORE_EVENTS, PEER_PATH, type PeerSocket } from "../../../transport/peer_socket.ts";
import { connectTls } from "../../../transport/tls/connect.ts";
import { loadSignatureLibraries } from "../../../transport/tls/signature.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { ok } from "../../support/harness/protocols/raw_http.ts";
import { until } from "../../support/harness/until.ts";

const UPGRADE = Buffer.from(
  `GET ${PEER_PATH} HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n` +
    `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${"A".repeat(22)}==\r\n\r\n`,
);
/** A binary frame of one byte, with a mask of zeros. */
const FRAME = Uint8Array.of(0x82, 0x81, 0, 0, 0, 0, 42);

type OnMessage = (socket: PeerSocket, bytes: Uint8Array) => void;

/** Opens a port that counts the sockets of its peers. */
async function serve(onMessage: OnMessage = () => {}) {
  await loadSignatureLibraries();
  const site = new InProcessCluster();
  const file = (name: string) => ({ path: site.path(name), source: name });
  const credentials = new Credentials({
    secret: null,
    tls: { cert: file("n1.crt"), key: file("n1.key"), ca: file("ca.crt"), mode: "mutual" },
  }, { clock: systemHost.clock });
  const peers = { opened: 0, closed: 0 };
  const listener = listen({
    host: systemHost,
    address: { host: "127.0.0.1", port: 0 },
    credentials,
    limits: { ...LISTENER_LIMITS, closeMsMax: 1 },
    handle: () => ok("ok"),
    onClientSocket: (socket) => socket.terminate(),
    onPeerSocket: (socket) => {
      peers.opened++;
      socket.listen({
        ...IGNORE_EVENTS,
        onMessage: (bytes) => onMessage(socket, bytes),
        onClose: () => peers.closed++,
      });
    },
  });
  const url = `wss://127.0.0.1:${listener.port}${PEER_PATH}`;
  const tls = site.certificates("n1");
  const { signal } = new AbortController();
  return {
    listener,
    peers,
    dial: () => dialWs(url, tls),
    connect: async () => (await connectTls(url, { ...tls, protocol: "http/1.1", signal })).resume(),
    async [Symbol.asyncDispose]() {
      await listener.close();
      credentials[Symbol.dispose]();
      await site[Symbol.asyncDispose]();
    },
  };
}

Deno.test("peer frames from 1 byte to 1 MiB are echoed intact over TLS", async () => {
  await using port = await serve((socket, bytes) => socket.send(bytes.slice()));
  const sizes = [1, 2 ** 20, 300, 16_384, 2 ** 20, 2 ** 20, 65_536, 2];
  const sent = sizes.map((sizeBytes) => new Uint8Array(randomBytes(sizeBytes)));
  const echoed: Uint8Array[] = [];
  const socket = port.dial();
  socket.listen({
    ...IGNORE_EVENTS,
    onOpen: () => sent.forEach((bytes) => socket.send(bytes)),
    onMessage: (bytes) => echoed.push(bytes),
  });
  await until("the echoes", () => echoed.length === sent.length);
  socket.close();
  assertEquals(Buffer.concat(echoed).compare(Buffer.concat(sent)), 0);
  await until("the close", () => port.peers.closed === 1);
});

Deno.test("frames sent in the same write as the upgrade request are delivered", async () => {
  let count = 0;
  await using port = await serve(() => count++);
  const client = await port.connect();
  client.write(Buffer.concat([UPGRADE, ...Array(2_000).fill(FRAME)]));
  await until("the frames", () => count === 2_000);
  client.destroy();
});

const ENDINGS: Readonly<Record<string, OnMessage>> = {
  "is terminated": (socket) => socket.terminate(),
  "ignores a close": (socket) => socket.close(),
  "makes its handler throw": () => {
    throw new Error("A fault of the handler");
  },
};

for (const [name, onMessage] of Object.entries(ENDINGS)) {
  Deno.test(`the connection is released for a TLS peer that ${name}`, async () => {
    await using port = await serve(onMessage);
    const client = await port.connect();
    client.once("data", () => client.write(FRAME)).write(UPGRADE);
    await until("both ends", () => client.destroyed && port.listener.connections === 0);
  });
}

Deno.test("the connection is released when a TLS peer disconnects at any stage of the upgrade or a frame", async () => {
  await using port = await serve();
  const bytes = Buffer.concat([UPGRADE, FRAME, Buffer.from("no frame")]);
  for (const beyond of [-1, 0, 3, FRAME.length, Infinity]) {
    for (const leave of ["end", "destroy"] as const) {
      const client = await port.connect();
      client.write(bytes.subarray(0, UPGRADE.length + beyond), () => client[leave]());
      await until("both ends", () => client.destroyed && port.listener.connections === 0);
    }
  }
  await until("each close", () => port.peers.closed === port.peers.opened);
});

Deno.test("a TLS peer counts as a connection and is disconnected when the listener closes", async () => {
  await using owned = new AsyncDisposableStack();
  const port = owned.use(await serve());
  const client = await port.connect();
  client.write(UPGRADE);
  await until("the peer", () => port.peers.opened === 1);
  assertEquals(port.listener.connections, 1);
  await owned.disposeAsync();
  await until("both ends", () => client.destroyed && port.peers.closed === 1);
});
