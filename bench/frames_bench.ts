// The cost to a node of sending 512 responses, in one frame or in many, to a client in another
// process.
//
// `deno bench --allow-net=127.0.0.1 --allow-read --allow-run bench/frames_bench.ts`

import { listen } from "../server/listener/listener.ts";
import { LISTENER_LIMITS } from "../server/listener/options.ts";
import type { ClientSocket } from "../server/listener/client_socket.ts";
import { systemHost } from "../server/host/system_host.ts";

const MESSAGES = 512;
const MESSAGE = '{"id":123,"result":{"key":"key-00001234","createRevision":123456,' +
  '"modRevision":1234567,"version":17,"revision":1234567}}';

async function openSocket(): Promise<ClientSocket> {
  const { promise, resolve } = Promise.withResolvers<ClientSocket>();
  const { port } = listen({
    host: systemHost,
    address: { host: "127.0.0.1", port: 0 },
    handle: () => ({ status: 200, headers: {}, body: null }),
    onPeerSocket: (socket) => socket.terminate(),
    onClientSocket: (socket) =>
      socket.listen({ onOpen: () => resolve(socket), onMessage: () => {}, onClose: () => {} }),
    limits: LISTENER_LIMITS,
  });
  const client = `new WebSocket("ws://127.0.0.1:${port}/v1/ws").onmessage = () => {};`;
  const child = new Deno.Command(Deno.execPath(), { args: ["eval", client], stdin: "null" })
    .spawn();
  globalThis.addEventListener("unload", () => child.kill());
  return await promise;
}

const socket = await openSocket();
for (const size of [1, 8, 64, 512]) {
  const frame = size === 1 ? MESSAGE : `[${Array(size).fill(MESSAGE).join(",")}]`;
  Deno.bench(`512 messages, ${size} in a frame`, async (bench) => {
    bench.start();
    for (let said = 0; said < MESSAGES; said += size) socket.send(frame);
    bench.end();
    // Outside of the measurement: the next round begins with an empty socket.
    while (socket.bufferedBytes > 0) await new Promise((resolve) => setTimeout(resolve, 1));
  });
}
