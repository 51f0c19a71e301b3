import { assertEquals } from "@std/assert";
import { SocketCloserWithDeadline } from "../../transport/closing_sockets.ts";
import type { PeerSocket } from "../../transport/peer_socket.ts";
import { VirtualTimers } from "./virtual.ts";

Deno.test("a socket that does not close is terminated after the grace period", async () => {
  const calls: string[] = [];
  const stubborn: PeerSocket = {
    bufferedBytes: 0,
    listen: () => {},
    send: () => {},
    close: () => void calls.push("close"),
    terminate: () => void calls.push("terminate"),
  };
  const timers = new VirtualTimers();
  const closing = new SocketCloserWithDeadline(timers, 1_000);
  closing.close(stubborn);
  let gone = false;
  const waiting = closing.allClosed().then(() => gone = true);
  await timers.advance(999);
  assertEquals([calls, gone], [["close"], false]);
  await timers.advance(1);
  await waiting;
  assertEquals([calls, timers.pending], [["close", "terminate"], 0]);
});
