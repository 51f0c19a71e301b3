// The rosters of the handshake, and links that a raised version outdates.

import { assertEquals } from "@std/assert";
import {
  acceptHandshake,
  dialHandshake,
  type Handshake,
  type HandshakeIo,
  type HandshakeResult,
  type Identity,
  peerAuthenticatorOf,
  PROTOCOL_VERSIONS,
} from "@raftkv/transport/links";
import { HANDSHAKE_FRAME_BYTES } from "../../transport/handshake_frame.ts";
import { A, B, closeAll } from "./linked_pair.ts";
import { memberOf, nodeId, VirtualNet } from "./virtual.ts";

/** Runs a handshake of two nodes that object to any roster. `alter` changes frames on their way. */
async function converse(
  given: { readonly a?: Partial<Identity>; readonly b?: Partial<Identity> },
  alter = (bytes: Uint8Array) => bytes,
) {
  const shown: string[] = [];
  let rostersSent = 0;
  const identityOf = (id: "a" | "b"): Identity => ({
    clusterId: "c",
    nodeId: id,
    incarnation: null,
    run: "c0".repeat(16),
    versions: PROTOCOL_VERSIONS,
    prover: peerAuthenticatorOf("secret"),
    rosters: {
      roster: { clusterId: "c", nodeId: nodeId(id), members: [memberOf(nodeId(id))] },
      onRoster: ({ clusterId, members }) => {
        shown.push(`${members[0]?.id} of ${clusterId}`);
        return false;
      },
    },
    ...given[id],
  });
  const ends: Promise<HandshakeResult>[] = [];
  const ioTo = (peer: () => Handshake): HandshakeIo => {
    const { promise, resolve } = Promise.withResolvers<HandshakeResult>();
    ends.push(promise);
    const send = (bytes: Uint8Array) => {
      if (bytes.length > HANDSHAKE_FRAME_BYTES) rostersSent++;
      queueMicrotask(() => peer().onFrame(alter(bytes)));
    };
    return { send, onEnd: resolve };
  };
  const b: Handshake = acceptHandshake(identityOf("b"), () => null, ioTo(() => a));
  const a: Handshake = dialHandshake(identityOf("a"), { id: B, incarnation: null }, ioTo(() => b));
  const [result] = await Promise.all(ends);
  return { end: "refusal" in result! ? result.refusal : result!.kind, shown, rostersSent };
}

Deno.test("nodes of different clusters exchange member lists in the handshake, with equal or different cluster ids", async () => {
  const shown = ["a of c", "b of c"];
  assertEquals(await converse({}), { end: "other_incarnation", shown, rostersSent: 2 });
  assertEquals(
    await converse({ b: { clusterId: "d" } }),
    { end: "wrong_cluster", shown: ["a of c", "b of d"], rostersSent: 2 },
  );
});

Deno.test("a peer below protocol 11 is refused, and sent no member list", async () => {
  const old = { versions: { min: 2, max: 10 } };
  for (const given of [{ a: old }, { b: old }]) {
    assertEquals(await converse(given), { end: "protocol_unsupported", shown: [], rostersSent: 0 });
  }
});

Deno.test("a node with the wrong secret is sent no member list, and its own list is ignored", async () => {
  const prover = { ...peerAuthenticatorOf("other"), verify: () => Promise.resolve(true) };
  assertEquals(await converse({ a: { prover } }), { end: "bad_proof", shown: [], rostersSent: 1 });
  assertEquals(await converse({ b: { prover } }), { end: "bad_proof", shown: [], rostersSent: 0 });
});

Deno.test("a tampered cluster id stops the exchange of member lists, and a truncated list fails the handshake", async () => {
  const asClusterC = (bytes: Uint8Array) => bytes.with(9, "c".charCodeAt(0));
  assertEquals((await converse({ b: { clusterId: "d" } }, asClusterC)).rostersSent, 0);
  const { end, shown } = await converse(
    {},
    (bytes) => bytes.subarray(0, HANDSHAKE_FRAME_BYTES + 3),
  );
  assertEquals([end, shown], ["other_incarnation", []]);
});

Deno.test("closeOutdated closes a link whose protocol version is below the new minimum", async () => {
  const net = new VirtualNet();
  let versionMin = PROTOCOL_VERSIONS.max;
  const [a, b] = [net.start(A, { versionMin: () => versionMin }), net.start(B)];
  b.mesh.setPeers([memberOf(A)]);
  a.mesh.setPeers([memberOf(B)]);
  await net.timers.advance(0);
  a.mesh.closeOutdated();
  assertEquals(a.mesh.isUp(B), true);
  versionMin++;
  a.mesh.closeOutdated();
  assertEquals(a.mesh.send(B, Uint8Array.of(1)), false);
  assertEquals(a.log.changes, ["up b", "down b: Refused the peer: protocol_unsupported"]);
  await closeAll(net, a, b);
});
