// The reads and receipts of real connections, by which a slow link differs from a dead one.

import { assertEquals, assertGreater } from "@std/assert";
import { FRAME_BYTES_MAX, PEER_PATH, type PeerSocket } from "@raftkv/transport";
import { IGNORE_EVENTS } from "@raftkv/transport/links";
import { Credentials } from "../../../server/auth/credentials.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { listen } from "../../../server/listener/listener.ts";
import { PeerDialerAndAcceptor } from "../../../server/node/peer_sockets.ts";
import { ok } from "../../support/harness/protocols/raw_http.ts";
import { LISTENER_LIMITS } from "../../../server/listener/options.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";

async function checkLargestFrame(sender: PeerSocket, receiver: PeerSocket): Promise<void> {
  const events: string[] = [];
  let hasReceipt = false;
  sender.listen({ ...IGNORE_EVENTS, onReceipt: () => hasReceipt = true });
  receiver.listen({
    ...IGNORE_EVENTS,
    onRead: () => events.push("read"),
    onMessage: () => events.push("frame"),
  });
  sender.send(new Uint8Array(FRAME_BYTES_MAX));
  await until("the frame", () => events.includes("frame"));
  assertGreater(events.indexOf("frame"), 1);
  assertEquals(events.slice(-2), ["frame", "read"]);
  receiver.sendReceipt!();
  await until("the receipt", () => hasReceipt);
}

for (const scheme of ["ws", "wss"]) {
  Deno.test(`both ends of a ${scheme} peer link call onRead for partial frames and onReceipt for acknowledgements`, async () => {
    await using site = new InProcessCluster();
    const file = (name: string) => ({ path: site.path(name), source: name });
    const files = { cert: file("n1.crt"), key: file("n1.key"), ca: file("ca.crt") };
    using credentials = new Credentials({
      secret: null,
      ...scheme === "wss" && { tls: { ...files, mode: "mutual" } },
    }, { clock: systemHost.clock });
    const sockets = new PeerDialerAndAcceptor(credentials, systemHost);
    const accepted = Promise.withResolvers<PeerSocket>();
    const listener = listen({
      host: systemHost,
      address: { host: "127.0.0.1", port: 0 },
      credentials,
      limits: LISTENER_LIMITS,
      handle: () => ok(""),
      onPeerSocket: (socket, request) => accepted.resolve(sockets.accept(socket, request)!),
      onClientSocket() {},
    });
    const dialer = sockets.dial(`${scheme}://localhost:${listener.port}${PEER_PATH}`);
    try {
      await new Promise<void>((onOpen, onClose) =>
        dialer.listen({ ...IGNORE_EVENTS, onOpen, onClose })
      );
      await checkLargestFrame(dialer, await accepted.promise);
      await checkLargestFrame(await accepted.promise, dialer);
    } finally {
      dialer.terminate();
      await listener.close();
    }
  });
}
