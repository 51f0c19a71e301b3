import { assertEquals } from "@std/assert";
import { Keepalive } from "../../transport/channel.ts";

Deno.test("Keepalive asks for a ping only if nothing was sent since the last tick", () => {
  const keepalive = new Keepalive(10);
  assertEquals(keepalive.onTick(), "ping");
  keepalive.onSent();
  assertEquals(keepalive.onTick(), "fine");
  assertEquals(keepalive.onTick(), "ping");
});

Deno.test("a peer is dead after too many ticks without a received frame", () => {
  const keepalive = new Keepalive(3);
  const verdicts = Array.from({ length: 4 }, () => {
    keepalive.onSent();
    return keepalive.onTick();
  });
  assertEquals(verdicts, ["fine", "fine", "fine", "dead"]);
});

Deno.test("each received frame resets Keepalive's count of silent ticks", () => {
  const keepalive = new Keepalive(1);
  for (let i = 0; i < 5; i++) {
    assertEquals(keepalive.onTick(), "ping");
    keepalive.onReceived();
  }
});
