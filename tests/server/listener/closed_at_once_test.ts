// Sockets that the node does not want, and closes in the turn in which it gets them: one of the two
// runtimes' sockets forgets a close that comes before it is open, and whoever dialed would wait.

import { assert } from "@std/assert";
import { dialWs } from "../../../transport/open_mesh.ts";
import { IGNORE_EVENTS, PEER_PATH } from "../../../transport/peer_socket.ts";
import { listen } from "../../../server/listener/listener.ts";
import { LISTENER_LIMITS, type ListenerOptions } from "../../../server/listener/options.ts";
import type { ClientSocket } from "../../../server/listener/client_socket.ts";
import { ok } from "../../support/harness/protocols/raw_http.ts";
import { open as openClient } from "../ws_client.ts";
import { systemHost } from "../../../server/host/system_host.ts";

/** The longest time until a dialer must learn of the close: far less than its own timeout. */
const CLOSED_MS_MAX = 10_000;

const OPTIONS: ListenerOptions = {
  host: systemHost,
  address: { host: "127.0.0.1", port: 0 },
  handle: () => ok("ok"),
  onPeerSocket: (socket) => socket.terminate(),
  onClientSocket: (socket) => socket.close(1013, "Not yet"),
  limits: LISTENER_LIMITS,
};

async function soon(closed: Promise<unknown>): Promise<boolean> {
  const late = Promise.withResolvers<false>();
  const timer = setTimeout(() => late.resolve(false), CLOSED_MS_MAX);
  const isClosed = await Promise.race([closed.then(() => true), late.promise]);
  clearTimeout(timer);
  return isClosed;
}

Deno.test("a dialing peer promptly sees the close if the node terminates its WebSocket on accept", async () => {
  const listener = listen(OPTIONS);
  const closed = Promise.withResolvers<string>();
  const socket = dialWs(`ws://127.0.0.1:${listener.port}${PEER_PATH}`);
  socket.listen({ ...IGNORE_EVENTS, onClose: closed.resolve });
  assert(await soon(closed.promise));
  await listener.close();
});

for (const end of ["close", "terminate"] as const) {
  Deno.test(`a WebSocket client promptly sees the close if the node calls ${end} on accept`, async () => {
    const onClientSocket = (socket: ClientSocket) =>
      end === "close" ? socket.close(1013, "Not yet") : socket.terminate();
    const listener = listen({ ...OPTIONS, onClientSocket });
    const client = openClient(`http://127.0.0.1:${listener.port}`);
    assert(await soon(client.closed));
    await listener.close();
  });
}
