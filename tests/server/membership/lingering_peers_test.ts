// A removed member stays a peer for a moment.

import { assertEquals } from "@std/assert";
import type { Member, NodeId } from "@raftkv/core/raft";
import { CurrentAndLingeringPeers } from "../../../server/membership/lingering_peers.ts";
import { ManualClock } from "../../support/host.ts";

const [A, B] = ["a", "b"].map((id): Member => ({ id: id as NodeId, url: `http://${id}.test` }));

/** Returns peers from which `B` has just been removed. */
function afterRemoval() {
  const clock = new ManualClock();
  const dropped: NodeId[] = [];
  const peers = new CurrentAndLingeringPeers(clock, (peer) => dropped.push(peer));
  peers.setWanted([A!, B!]);
  peers.setWanted([A!]);
  return { clock, dropped, peers };
}

Deno.test("CurrentAndLingeringPeers drops a removed peer one second after its removal", () => {
  const { clock, dropped, peers } = afterRemoval();
  clock.advance(999);
  peers.setWanted([A!]);
  assertEquals([peers.all, dropped], [[A, B], []]);
  clock.advance(1);
  assertEquals([peers.all, dropped], [[A], [B!.id]]);
});

Deno.test("CurrentAndLingeringPeers keeps a removed peer that is added again", () => {
  const { clock, dropped, peers } = afterRemoval();
  clock.advance(500);
  peers.setWanted([A!, B!]);
  clock.advance(10_000);
  assertEquals([peers.all, dropped], [[A, B], []]);
});

Deno.test("CurrentAndLingeringPeers gives a peer that is removed again a whole new second", () => {
  const { clock, dropped, peers } = afterRemoval();
  clock.advance(500);
  peers.setWanted([A!, B!]);
  peers.setWanted([A!]);
  clock.advance(999);
  assertEquals(dropped, []);
  clock.advance(1);
  assertEquals(dropped, [B!.id]);
});

Deno.test("CurrentAndLingeringPeers.close cancels the pending drops", () => {
  const { clock, dropped, peers } = afterRemoval();
  peers.close();
  clock.advance(10_000);
  assertEquals(dropped, []);
});
