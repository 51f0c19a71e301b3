import { assertEquals } from "@std/assert";
import { ByteSlab } from "@raftkv/core/codec";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { Places, SECRET } from "../machine/releases.ts";

Deno.test("a node does not free the buffers that a custom machine's snapshot returns", async () => {
  await using places = new Places();
  // A node could free memory of this kind.
  const kept = new ByteSlab().reserve(100_000);
  const machine = defineStateMachine({
    initial: () => kept,
    apply: (bytes, byte: number) => ({ state: bytes.fill(byte), result: null }),
    query: (bytes) => bytes.at(-1),
    snapshot: (bytes) => bytes,
    restore: (bytes) => bytes,
  });
  await using group = await RaftKV.openMachine(machine, places.listening());
  await group.propose(1);
  const response = await fetch(`${group.node.url}/v1/snapshot?timeout=60s`, {
    method: "POST",
    headers: { authorization: `Bearer ${SECRET}` },
  });
  assertEquals(response.status, 200, await response.text());
  assertEquals([kept.length, await group.query()], [100_000, 1]);
});
