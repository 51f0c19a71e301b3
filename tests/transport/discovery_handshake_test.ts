// Introductions between nodes that need not know each other.

import { assertEquals } from "@std/assert";
import { configurationOf, type LogPosition, type NodeId } from "@raftkv/core/raft";
import {
  type AuthenticatedDiscoveryMessage,
  type DiscoveryRoundPlanner,
  MESH_LIMITS,
} from "@raftkv/transport";
import { acceptHandshake, peerAuthenticatorOf, PROTOCOL_VERSIONS } from "@raftkv/transport/links";
import { HANDSHAKE_FRAME_BYTES } from "../../transport/handshake_frame.ts";
import { dialDiscovery } from "../../transport/discovery_handshake.ts";
import { A, B, closeAll } from "./linked_pair.ts";
import { memberOf, nodeId, settle, VirtualNet, type VirtualNode } from "./virtual.ts";

const PAUSE_MS = 500;
const C = nodeId("c");

/** A node's part of the introductions, which keeps what it hears. */
class Rounds implements DiscoveryRoundPlanner {
  readonly pauseMs = PAUSE_MS;
  readonly heard: AuthenticatedDiscoveryMessage[] = [];
  readonly discoveryMessage;
  readonly #urls: readonly string[];

  constructor(id: NodeId, urls: readonly string[] = []) {
    this.#urls = urls;
    this.discoveryMessage = {
      configuration: configurationOf([memberOf(id), memberOf(C)]),
      position: { index: 7, term: 2 } as LogPosition,
      url: memberOf(id).url,
      memberUrls: [memberOf(C).url],
    };
  }

  nextRound(): readonly string[] {
    return this.#urls;
  }

  onDiscoveryMessage(discoveryMessage: AuthenticatedDiscoveryMessage): void {
    this.heard.push(discoveryMessage);
  }
}

function introduce({ mesh }: VirtualNode, rounds: Rounds): Rounds {
  mesh.startDiscovery(rounds);
  return rounds;
}

// [L-1]
Deno.test("two nodes that are not peers exchange introductions (URL and membership) without opening a link", async () => {
  const net = new VirtualNet();
  const [first, second] = ["1a".repeat(16), "2b".repeat(16)];
  const a = net.start(A, { secret: "s", incarnation: first });
  const b = net.start(B, { secret: "s", incarnation: second });
  const atA = introduce(a, new Rounds(A));
  const atB = introduce(b, new Rounds(B, [memberOf(A).url]));
  await net.timers.advance(PAUSE_MS);
  assertEquals(atA.heard, [{ ...atB.discoveryMessage, from: B, incarnation: second }]);
  assertEquals(atB.heard, [{ ...atA.discoveryMessage, from: A, incarnation: first }]);
  assertEquals([a.log.changes, b.log.changes], [[], []]);
  assertEquals(net.dials.map(({ near, far }) => near.isClosed && far.isClosed), [true]);
  await closeAll(net, a, b);
});

// [L-1]
Deno.test("no introduction is exchanged with a node that has another secret, cluster id or protocol version", async () => {
  const strangers = [
    { secret: "other" },
    {},
    { secret: "s", clusterId: "other" },
    { secret: "s", versionMin: () => PROTOCOL_VERSIONS.max + 1 },
  ];
  for (const options of strangers) {
    const net = new VirtualNet();
    const [a, b] = [net.start(A, { secret: "s" }), net.start(B, options)];
    const atA = introduce(a, new Rounds(A, [memberOf(B).url]));
    const atB = introduce(b, new Rounds(B, [memberOf(A).url]));
    await net.timers.advance(PAUSE_MS);
    assertEquals([net.dials.length, atA.heard, atB.heard], [2, [], []]);
    const frames = net.dials.flatMap(({ near, far }) => [...near.sent, ...far.sent]);
    assertEquals(frames.filter(({ length }) => length > HANDSHAKE_FRAME_BYTES), []);
    await closeAll(net, a, b);
  }
});

/** Returns a dialer of introductions that takes any proof, and makes its own with `secret`. */
function credulous(secret: string) {
  const prover = { ...peerAuthenticatorOf(secret), verify: () => Promise.resolve(true) };
  const run = "c0".repeat(16);
  return {
    clusterId: "test",
    nodeId: B,
    incarnation: null,
    run,
    versions: PROTOCOL_VERSIONS,
    prover,
  };
}

/** Introduces `b` to `a`. `alter` changes its frames. Returns how many introductions each has heard. */
async function converse(secret: string, alter = (bytes: Uint8Array) => bytes) {
  const net = new VirtualNet();
  const a = net.start(A, { secret: "s" });
  const [atA, atB] = [introduce(a, new Rounds(A)), new Rounds(B)];
  const socket = net.dialRaw(A);
  const io = { send: (bytes: Uint8Array) => socket.send(alter(bytes)), onEnd: () => {} };
  const dialer = dialDiscovery(credulous(secret), atB, io);
  socket.listen({
    onOpen: () => {},
    onMessage: (bytes) => dialer.onFrame(bytes),
    onClose: () => {},
  });
  await settle();
  assertEquals(socket.isClosed, true);
  await closeAll(net, a);
  return [atA.heard.length, atB.heard.length];
}

// [L-1]
Deno.test("an acceptor verifies the dialer's proof before it accepts or sends an introduction", async () => {
  assertEquals(await converse("s"), [1, 1]);
  assertEquals(await converse("other"), [0, 0]);
});

Deno.test("a truncated or missing introduction payload is ignored", async () => {
  for (const kept of [0, 3, 30]) {
    const [heard] = await converse("s", (bytes) => bytes.subarray(0, HANDSHAKE_FRAME_BYTES + kept));
    assertEquals(heard, 0);
  }
});

Deno.test("an introduction's proof cannot be reused in a hello to open a link", async () => {
  const self = { ...credulous("s"), nodeId: A, prover: peerAuthenticatorOf("s") };
  const end = Promise.withResolvers<unknown>();
  const acceptor = acceptHandshake(self, () => null, {
    send: (bytes) => queueMicrotask(() => dialer.onFrame(bytes)),
    onEnd: end.resolve,
  });
  // The step becomes a hello, and its receiver "a".
  const asHello = (bytes: Uint8Array) => bytes[4] === 6 ? bytes.with(4, 1).with(139, 0x61) : bytes;
  const dialer = dialDiscovery(credulous("s"), new Rounds(B), {
    send: (bytes) => queueMicrotask(() => acceptor.onFrame(asHello(bytes))),
    onEnd: () => {},
  });
  assertEquals(await end.promise, { kind: "refused_peer", refusal: "bad_proof", peer: "b" });
});

Deno.test("introductions to the node itself or to a peer without introductions are ignored and keep the link up", async () => {
  const net = new VirtualNet();
  const [a, b] = [net.start(A), net.start(B)];
  b.mesh.setPeers([memberOf(A)]);
  a.mesh.setPeers([memberOf(B)]);
  const atA = introduce(a, new Rounds(A, [memberOf(A).url, memberOf(B).url]));
  await net.timers.advance(10 * PAUSE_MS);
  assertEquals([atA.heard, a.log.changes, b.log.changes], [[], ["up b"], ["up a"]]);
  await closeAll(net, a, b);
});

Deno.test("an unresponsive URL gets one introduction attempt at a time and does not delay other URLs", async () => {
  const net = new VirtualNet();
  net.blackHoles.add(C);
  const [a, b] = [net.start(A), net.start(B)];
  const atA = introduce(a, new Rounds(A, [memberOf(C).url, memberOf(B).url]));
  introduce(b, new Rounds(B));
  const silent = () => net.dials.filter(({ url }) => url.includes("c.test")).length;
  await net.timers.advance(MESH_LIMITS.handshakeMsMax);
  assertEquals([silent(), atA.heard.length], [1, MESH_LIMITS.handshakeMsMax / PAUSE_MS]);
  await net.timers.advance(2 * PAUSE_MS);
  assertEquals(silent(), 2);
  await closeAll(net, a, b);
});

Deno.test("a link switches from an unresponsive URL to the one at which the peer answered an introduction", async () => {
  const net = new VirtualNet();
  net.blackHoles.add(B);
  const [a, b] = [net.start(A), net.start(B, {}, "ws://b-moved.test/peer/v1")];
  b.mesh.setPeers([memberOf(A)]);
  a.mesh.setPeers([memberOf(B)]);
  introduce(a, new Rounds(A, ["http://b-moved.test"]));
  introduce(b, new Rounds(B));
  await net.timers.advance(PAUSE_MS + MESH_LIMITS.delayMsMax);
  assertEquals([a.mesh.isUp(B), b.mesh.isUp(A)], [true, true]);
  await closeAll(net, a, b);
});
