import { assertEquals } from "@std/assert";
import type { ClientSocket } from "../../../server/listener/client_socket.ts";
import { WEBSOCKET_LIMITS } from "../../../server/websocket/limits.ts";
import { OutgoingMessages } from "../../../server/websocket/outgoing.ts";
import { systemHost } from "../../../server/host/system_host.ts";

/** A socket whose client takes nothing until it is told to. */
class IdleSocket implements Pick<ClientSocket, "bufferedBytes" | "send"> {
  bufferedBytes = 0;

  send(text: string): void {
    this.bufferedBytes += text.length;
  }
}

Deno.test("Outgoing calls onDrained by itself after onCongested once the socket's buffer empties", async () => {
  const socket = new IdleSocket();
  const told: string[] = [];
  const drained = Promise.withResolvers<void>();
  const outgoing = new OutgoingMessages(socket, {
    host: systemHost,
    limits: WEBSOCKET_LIMITS,
    onCongested: () => void told.push("congested"),
    onDrained: () => {
      told.push("drained");
      drained.resolve();
    },
    onOverrun: () => drained.reject(new Error("overrun")),
  });
  for (let round = 1; round <= 2; round++) {
    outgoing.send("v".repeat(2_000_000));
    assertEquals(told.length, 2 * round - 1);
    socket.bufferedBytes = 0;
    if (round === 1) await drained.promise;
  }
  outgoing.end();
  assertEquals(told, ["congested", "drained", "congested"]);
});
