import { assertEquals, assertGreater } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import { DEFAULT_FLOW_CONTROL } from "@raftkv/core/raft";
import { MESH_LIMITS, type PeerSocket } from "@raftkv/transport";
import { Channel, PARTIAL_FRAME_RECEIPT_DELAY_MS } from "../../transport/channel.ts";
import { encodePingFrame } from "../../transport/frame.ts";
import { IGNORE_EVENTS } from "../../transport/peer_socket.ts";
import { VirtualTimers } from "./virtual.ts";

function openChannel() {
  const timers = new VirtualTimers();
  const log: string[] = [];
  const note = (what: string) => void log.push(what);
  let handlers = IGNORE_EVENTS;
  const socket: PeerSocket = {
    bufferedBytes: 0,
    listen: (given) => handlers = given,
    sendReceipt: () => note("receipt"),
    send() {},
    close() {},
    terminate() {},
  };
  const events = {
    onMessage() {},
    onStable() {},
    onPartArrived: note,
    onBroke: note,
    onGone: note,
  };
  const channel = new Channel(socket, events, { timers, limits: MESH_LIMITS });
  // The read that has ended the handshake.
  handlers.onRead!();
  return { channel, handlers, timers, log };
}

//
Deno.test("a channel stays open while parts of a large frame keep arriving, and times out when they stop", async () => {
  const { handlers, timers, log } = openChannel();
  for (let part = 0; part < 10; part++) {
    handlers.onRead!();
    handlers.onRead!();
    await timers.advance(2_000);
    assertEquals(log.splice(0), ["receipt", "inbound"]);
  }
  await timers.advance(1_500);
  assertEquals(log, ["Peer was silent for 3000 ms"]);
});

Deno.test("a channel sends no progress receipt for a frame that completes quickly, or in reply to a receipt", async () => {
  const { handlers, timers, log } = openChannel();
  handlers.onRead!();
  await timers.advance(PARTIAL_FRAME_RECEIPT_DELAY_MS - 1);
  handlers.onMessage(encodePingFrame());
  handlers.onRead!();
  await timers.advance(1_000);
  handlers.onReceipt!();
  handlers.onRead!();
  await timers.advance(1_000);
  assertEquals(log, ["outbound"]);
});

Deno.test("releasing a channel in the middle of a frame leaves no pending timer", () => {
  const { channel, handlers, timers } = openChannel();
  handlers.onRead!();
  channel.release();
  assertEquals(timers.pending, 0);
});

Deno.test("the send buffer limit exceeds two full flow-control windows of appends", () => {
  const windowBytes = DEFAULT_FLOW_CONTROL.inFlightBytesMax + LIMITS.requestBytesMax;
  assertGreater(MESH_LIMITS.sendBufferBytesMax, 2 * windowBytes);
});
