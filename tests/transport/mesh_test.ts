import { assertEquals } from "@std/assert";
import { MESH_LIMITS, openMesh } from "@raftkv/transport";
import { EventLog } from "../support/transport/transport_cases.ts";
import {
  encodeHandshake,
  type HandshakeFrame,
  parseHandshake,
} from "../../transport/handshake_frame.ts";
import { PROTOCOL_VERSIONS } from "../../transport/handshake.ts";
import { A, B, closeAll, linkedPair } from "./linked_pair.ts";
import { memberOf, nodeId, settle, VirtualNet } from "./virtual.ts";

const C = nodeId("c");

function helloOf(fields: Partial<HandshakeFrame>): Uint8Array<ArrayBuffer> {
  return encodeHandshake({
    kind: "hello",
    versionMin: PROTOCOL_VERSIONS.min,
    versionMax: PROTOCOL_VERSIONS.max,
    refusal: null,
    clusterId: "test",
    from: A,
    to: B,
    nonce: new Uint8Array(32),
    proof: new Uint8Array(32),
    incarnation: null,
    ...fields,
  });
}

function answersOf(sent: readonly Uint8Array[]): string[] {
  return sent.map((bytes) => {
    const parsed = parseHandshake(bytes);
    return parsed.ok
      ? `${parsed.frame.kind} ${parsed.frame.refusal ?? ""}`.trimEnd()
      : parsed.reason;
  });
}

Deno.test("of each pair only the node with the smaller id dials, so there is one link", async () => {
  const { net, a, b } = await linkedPair();
  await net.timers.advance(60_000);
  assertEquals(net.dials.map(({ url }) => url), ["ws://b.test/peer/v1"]);
  assertEquals([a.log.changes, b.log.changes], [["up b"], ["up a"]]);
  await closeAll(net, a, b);
});

Deno.test("a peer whose data directory was replaced gets no link, whether it dials or is dialed", async () => {
  const [first, second] = ["1a".repeat(16), "2b".repeat(16)];
  for (const [wiped, other] of [[A, B], [B, A]] as const) {
    const net = new VirtualNet();
    const witness = net.start(other);
    const before = net.start(wiped, { incarnation: first });
    const known = { ...memberOf(wiped), incarnation: first };
    witness.mesh.setPeers([known]);
    before.mesh.setPeers([memberOf(other)]);
    await net.timers.advance(0);
    assertEquals(witness.log.changes, [`up ${wiped}`]);
    assertEquals(witness.log.incarnations, [first]);
    const closing = before.mesh.close();
    await net.timers.advance(MESH_LIMITS.closeMsMax);
    await closing;
    const after = net.start(wiped, { incarnation: second });
    after.mesh.setPeers([memberOf(other)]);
    await net.timers.advance(10_000);
    const told = wiped === A ? "Peer refused: other_incarnation" : "";
    assertEquals(after.log.changes, told === "" ? [] : [`down ${other}: ${told}`]);
    assertEquals([witness.mesh.isUp(wiped), after.mesh.isUp(other)], [false, false]);
    await closeAll(net, witness, after);
  }
});

// [M-10]
Deno.test("a node pins the first incarnation id it sees for a peer until setPeers gives another", async () => {
  const [first, second] = ["1a".repeat(16), "2b".repeat(16)];
  for (const [wiped, other] of [[A, B], [B, A]] as const) {
    const net = new VirtualNet();
    const witness = net.start(other);
    witness.mesh.setPeers([memberOf(wiped)]);
    const getsLink = async (incarnation: string) => {
      const { mesh } = net.start(wiped, { incarnation });
      mesh.setPeers([memberOf(other)]);
      await net.timers.advance(10_000);
      const isUp = witness.mesh.isUp(wiped);
      await Promise.all([mesh.close(), net.timers.advance(MESH_LIMITS.closeMsMax)]);
      return isUp;
    };
    assertEquals(await getsLink(first), true);
    assertEquals(await getsLink(second), false);
    assertEquals(await getsLink(first), true);
    witness.mesh.setPeers([{ ...memberOf(wiped), incarnation: second }]);
    assertEquals(await getsLink(second), true);
    await closeAll(net, witness);
  }
});

Deno.test("an open link closes when setPeers gives a different incarnation id for the peer", async () => {
  const net = new VirtualNet();
  const a = net.start(A);
  const b = net.start(B, { incarnation: "2b".repeat(16) });
  a.mesh.setPeers([memberOf(B)]);
  b.mesh.setPeers([memberOf(A)]);
  await net.timers.advance(0);
  a.mesh.setPeers([{ ...memberOf(B), incarnation: "2b".repeat(16) }]);
  assertEquals(a.mesh.isUp(B), true);
  a.mesh.setPeers([{ ...memberOf(B), incarnation: "1a".repeat(16) }]);
  assertEquals(a.log.changes, ["up b", "down b: Refused the peer: other_incarnation"]);
  await net.timers.advance(10_000);
  assertEquals([a.mesh.isUp(B), b.mesh.isUp(A)], [false, false]);
  await closeAll(net, a, b);
});

Deno.test("an unreachable peer is dialed with growing delays, and reported once", async () => {
  const net = new VirtualNet();
  const a = net.start(A);
  a.mesh.setPeers([memberOf(B)]);
  // Half of 50, 100, 200, 200, 200: the generator always draws the middle.
  const countAt: [ms: number, dials: number][] = [];
  for (const ms of [0, 25, 50, 100, 100, 100]) {
    await net.timers.advance(ms);
    countAt.push([ms, net.dials.length]);
  }
  assertEquals(countAt.map(([, dials]) => dials), [1, 2, 3, 4, 5, 6]);
  assertEquals(a.log.changes, ["down b: Connection failed: refused"]);
  await closeAll(net, a);
});

Deno.test("an invalid peer URL is reported as a failed dial instead of throwing", async () => {
  const timers = new VirtualNet().timers;
  const log = new EventLog();
  const mesh = openMesh({ clusterId: "test", nodeId: A, events: log, random: () => 0.5, timers });
  mesh.setPeers([{ id: B, url: "no address" }]);
  assertEquals(log.changes.length, 1);
  assertEquals(mesh.links()[0]?.phase, "waiting");
  mesh.setPeers([]);
  await mesh.close();
  assertEquals(timers.pending, 0);
});

Deno.test("the reconnect backoff resets only after a link has stayed open for a while", async () => {
  const { net, a, b } = await linkedPair();
  const breakAfter = async (openMs: number) => {
    await net.timers.advance(openMs);
    net.dials.at(-1)?.near.terminate();
    await settle();
    const before = net.dials.length;
    await net.timers.advance(26);
    return net.dials.length - before;
  };
  assertEquals(await breakAfter(0), 1); // After 25 ms: the first failure.
  assertEquals(await breakAfter(0), 0); // After 50 ms: the second.
  await net.timers.advance(100);
  assertEquals(await breakAfter(MESH_LIMITS.keepaliveMs * MESH_LIMITS.stableTicks), 1);
  await closeAll(net, a, b);
});

Deno.test("an idle link between two live peers stays up for an hour", async () => {
  const { net, a, b } = await linkedPair();
  await net.timers.advance(3_600_000);
  assertEquals([a.log.changes, b.log.changes], [["up b"], ["up a"]]);
  await closeAll(net, a, b);
});

Deno.test("both ends close a link after 3 s without any frame from the peer", async () => {
  const { net, a, b } = await linkedPair();
  const [link] = net.dials;
  if (link === undefined) throw new Error("A link was expected");
  net.blackHoles.add(B);
  link.near.isSilent = true;
  link.far.isSilent = true;
  await net.timers.advance(MESH_LIMITS.keepaliveMs * MESH_LIMITS.silentTicksMax);
  assertEquals([a.log.changes, b.log.changes], [["up b"], ["up a"]]);
  await net.timers.advance(MESH_LIMITS.keepaliveMs);
  assertEquals(a.log.changes, ["up b", "down b: Peer was silent for 3000 ms"]);
  assertEquals(b.log.changes, ["up a", "down a: Peer was silent for 3000 ms"]);
  await closeAll(net, a, b);
});

Deno.test("a peer that connects again replaces its old link", async () => {
  const { net, a, b } = await linkedPair();
  const [old] = net.dials;
  if (old === undefined) throw new Error("A link was expected");
  // A firewall has reset the dialer's end: the acceptor's end knows nothing of it.
  old.far.isSilent = true;
  old.near.end("Connection reset");
  await net.timers.advance(MESH_LIMITS.delayMsMax);
  assertEquals(b.log.changes, ["up a", "down a: Peer opened a newer link", "up a"]);
  b.mesh.send(A, Uint8Array.of(1));
  await settle();
  assertEquals(a.log.messages.length, 1);
  old.far.receive(Uint8Array.of(0x11, 9));
  assertEquals(b.log.messages.length, 0);
  await net.timers.advance(MESH_LIMITS.closeMsMax);
  assertEquals(old.far.isClosed, true);
  await closeAll(net, a, b);
});

Deno.test("an older handshake that finishes late does not replace a newer link", async () => {
  const net = new VirtualNet();
  const b = net.start(B);
  b.mesh.setPeers([memberOf(A)]);
  const [late, prompt] = [net.dialRaw(B), net.dialRaw(B)];
  for (const socket of [late, prompt]) socket.send(helloOf({}));
  await settle();
  for (const socket of [prompt, late]) {
    socket.send(helloOf({ kind: "confirm" }));
    await settle();
  }
  assertEquals(b.log.changes, ["up a"]);
  assertEquals([late.isClosed, prompt.isClosed], [true, false]);
  await closeAll(net, b);
});

Deno.test("removing a peer inside onPeerDown suppresses further events for that peer", async () => {
  const { net, a, b } = await linkedPair();
  const { onPeerDown } = b.log;
  b.log.onPeerDown = (peer, reason) => {
    onPeerDown(peer, reason);
    b.mesh.setPeers([]);
  };
  net.dials[0]!.near.end("Connection reset");
  await net.timers.advance(MESH_LIMITS.delayMsMax);
  assertEquals(b.log.changes, ["up a", "down a: Peer opened a newer link"]);
  await closeAll(net, a, b);
});

Deno.test("a repeated handshake rejection is reported once, and again when its reason changes", async () => {
  const net = new VirtualNet();
  const a = net.start(A);
  let b = net.start(B, { clusterId: "other" });
  a.mesh.setPeers([memberOf(B)]);
  await net.timers.advance(10_000);
  assertEquals(a.log.changes, ["down b: Peer refused: wrong_cluster"]);
  await b.mesh.close();
  b = net.start(B);
  await net.timers.advance(10_000);
  assertEquals(a.log.changes.slice(1), ["down b: Peer refused: not_a_member"]);
  await closeAll(net, a, b);
});

Deno.test("a rejected dialer is sent the reason, and the acceptor emits no peer event", async () => {
  const net = new VirtualNet();
  const [b, c] = [net.start(B), net.start(C)];
  c.mesh.setPeers([memberOf(B)]);
  b.mesh.setPeers([memberOf(A), memberOf(C)]);
  await net.timers.advance(0);
  const cases: readonly (readonly [Partial<HandshakeFrame>, string])[] = [
    [{ clusterId: "other" }, "refuse wrong_cluster"],
    [{ to: C }, "refuse wrong_node"],
    [{ from: "d" }, "refuse not_a_member"],
    [{ from: B }, "refuse not_a_member"],
    [{ from: C }, "refuse wrong_direction"],
    [
      { versionMin: PROTOCOL_VERSIONS.max + 1, versionMax: PROTOCOL_VERSIONS.max + 1 },
      "refuse protocol_unsupported",
    ],
    // Before the answers to questions for a read index named what they rest on.
    [{ versionMin: 1, versionMax: 1 }, "refuse protocol_unsupported"],
  ];
  for (const [fields, answer] of cases) {
    const received: Uint8Array[] = [];
    const socket = net.dialRaw(B);
    socket.listen({ onOpen() {}, onMessage: (bytes) => received.push(bytes), onClose() {} });
    socket.send(helloOf(fields));
    await settle();
    assertEquals([answersOf(received), socket.isClosed], [[answer], true]);
  }
  assertEquals(b.log.changes, ["up c"]);
  await closeAll(net, b, c);
});

Deno.test("a dialer that sends a truncated hello is disconnected at once, and a stalled one at the handshake timeout", async () => {
  const net = new VirtualNet();
  const b = net.start(B);
  b.mesh.setPeers([memberOf(A)]);
  const [mute, short, slow] = [net.dialRaw(B), net.dialRaw(B), net.dialRaw(B)];
  short.send(helloOf({}).slice(0, 100));
  slow.send(helloOf({}));
  await settle();
  assertEquals([mute.isClosed, short.isClosed, slow.isClosed], [false, true, false]);
  await net.timers.advance(MESH_LIMITS.handshakeMsMax);
  assertEquals([mute.isClosed, slow.isClosed], [true, true]);
  await closeAll(net, b);
});

Deno.test("a peer that accepts and then sends nothing is dialed again after the time limit", async () => {
  const net = new VirtualNet();
  const a = net.start(A);
  net.blackHoles.add(B);
  a.mesh.setPeers([memberOf(B)]);
  await net.timers.advance(MESH_LIMITS.handshakeMsMax - 1);
  assertEquals([net.dials.length, a.log.changes.length], [1, 0]);
  await net.timers.advance(26);
  assertEquals(net.dials.length, 2);
  assertEquals(a.log.changes, ["down b: Peer did not respond within 3000 ms"]);
  await closeAll(net, a);
});

Deno.test("1,000 idle inbound sockets do not prevent a real peer from connecting", async () => {
  const net = new VirtualNet();
  const b = net.start(B);
  b.mesh.setPeers([memberOf(A)]);
  const flood = Array.from({ length: 1_000 }, () => net.dialRaw(B));
  await settle();
  assertEquals(flood.filter((socket) => !socket.isClosed).length, MESH_LIMITS.pendingHandshakesMax);
  const a = net.start(A);
  a.mesh.setPeers([memberOf(B)]);
  await net.timers.advance(0);
  assertEquals(b.log.changes, ["up a"]);
  await closeAll(net, a, b);
  assertEquals(flood.filter((socket) => !socket.isClosed).length, 0);
});

Deno.test("a malformed frame closes the link with a reason, and the link reconnects", async () => {
  const { net, a, b } = await linkedPair();
  net.dials[0]?.near.send(Uint8Array.of(0x99, 1));
  await net.timers.advance(1_000);
  assertEquals(b.log.changes, ["up a", "down a: Frame has unknown version 9", "up a"]);
  assertEquals(a.log.count("up b"), 2);
  await closeAll(net, a, b);
});

Deno.test("a message that overflows the send buffer is dropped and counted, and the link stays open", async () => {
  const { net, a, b } = await linkedPair();
  const socket = net.dials[0]?.near;
  if (socket === undefined) throw new Error("A link was expected");
  socket.bufferedBytes = MESH_LIMITS.sendBufferBytesMax - 10;
  assertEquals(a.mesh.send(B, new Uint8Array(11)), false);
  assertEquals(a.mesh.send(B, new Uint8Array(10)), true);
  assertEquals(a.mesh.links(), [{ peer: B, phase: "open", droppedCount: 1, lastFailure: null }]);
  await closeAll(net, a, b);
});

Deno.test("a peer that moved is dialed at its new address once the old link breaks", async () => {
  const { net, a, b } = await linkedPair();
  a.mesh.setPeers([{ id: B, url: "https://new.test" }]);
  assertEquals(a.mesh.isUp(B), true);
  net.dials[0]?.near.terminate();
  await net.timers.advance(1_000);
  assertEquals(net.dials[1]?.url, "wss://new.test/peer/v1");
  await closeAll(net, a, b);
});

Deno.test("closing a mesh at any stage of connecting closes all its sockets and emits no more events", async () => {
  for (const steps of [0, 1, 2, 3, 4, 5, 6, 8, 12]) {
    const net = new VirtualNet();
    const [a, b] = [net.start(A), net.start(B)];
    b.mesh.setPeers([memberOf(A)]);
    a.mesh.setPeers([memberOf(B), memberOf(C)]);
    for (let i = 0; i < steps; i++) await Promise.resolve();
    const heard = a.log.changes.length;
    const closing = a.mesh.close();
    net.dialRaw(A);
    await net.timers.advance(MESH_LIMITS.closeMsMax);
    await closing;
    assertEquals(a.log.changes.length, heard);
    assertEquals(net.dials.every(({ near }) => near.isClosed), true);
    await closeAll(net, b);
  }
});

Deno.test("mesh.close finishes after its timeout if the peer ignores the closing handshake", async () => {
  const { net, a, b } = await linkedPair();
  for (const { near, far } of net.dials) {
    near.isSilent = true;
    far.isSilent = true;
  }
  let closed = false;
  const closing = a.mesh.close().then(() => closed = true);
  await net.timers.advance(MESH_LIMITS.closeMsMax - 1);
  assertEquals(closed, false);
  await net.timers.advance(1);
  await closing;
  assertEquals(net.dials[0]?.near.isClosed, true);
  await closeAll(net, b);
});

Deno.test("openMesh and setPeers throw RangeError for an empty or over-long id", () => {
  const options = { clusterId: "test", nodeId: A, events: new EventLog(), random: () => 0.5 };
  const complaint = (body: () => void): string => {
    try {
      body();
      return "none";
    } catch (error) {
      return error instanceof RangeError ? "RangeError" : String(error);
    }
  };
  const tooLong = nodeId("x".repeat(65));
  assertEquals(complaint(() => openMesh({ ...options, clusterId: "" })), "RangeError");
  assertEquals(complaint(() => openMesh({ ...options, nodeId: tooLong })), "RangeError");
  const mesh = openMesh(options);
  assertEquals(complaint(() => mesh.setPeers([memberOf(tooLong)])), "RangeError");
  assertEquals(mesh.links(), []);
});
