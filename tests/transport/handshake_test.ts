import { assertEquals } from "@std/assert";
import type { Handshake, HandshakeResult } from "../../transport/handshake_session.ts";
import {
  acceptHandshake,
  type AuthorizePeer,
  dialHandshake,
  type ExpectedPeer,
  type Identity,
  type VersionRange,
} from "../../transport/handshake.ts";
import { encodeHandshake, parseHandshake, type Refusal } from "../../transport/handshake_frame.ts";
import { peerAuthenticatorOf } from "../../transport/proof.ts";

type Bytes = Uint8Array<ArrayBuffer>;

/** One side of a handshake with what it sent and how it ended. */
interface Side {
  readonly sent: Bytes[];
  readonly ended: Promise<HandshakeResult>;
  readonly handshake: Handshake;
}

interface SelfOptions {
  readonly clusterId?: string;
  readonly secret?: string;
  readonly incarnation?: string;
  readonly versions?: VersionRange;
}

function identity(nodeId: string, options: SelfOptions = {}): Identity {
  const { clusterId = "prod", secret, incarnation = null, versions = { min: 1, max: 1 } } = options;
  const run = "c0".repeat(16);
  return { clusterId, nodeId, incarnation, run, versions, prover: peerAuthenticatorOf(secret) };
}

function side(
  begin: (host: Parameters<typeof dialHandshake>[2]) => Handshake,
  pass: (bytes: Bytes) => void,
): Side {
  const sent: Bytes[] = [];
  const { promise, resolve } = Promise.withResolvers<HandshakeResult>();
  const handshake = begin({
    send: (bytes) => {
      sent.push(bytes);
      queueMicrotask(() => pass(bytes));
    },
    onEnd: resolve,
  });
  return { sent, ended: promise, handshake };
}

const B_IN_ANY_LIFE: ExpectedPeer = { id: "b", incarnation: null };

interface Conversation {
  readonly dialer?: Identity;
  readonly acceptor?: Identity;
  readonly peer?: ExpectedPeer;
  readonly judge?: AuthorizePeer;
}

/** Lets two sides talk to the end. */
function converse(options: Conversation): { dialer: Side; acceptor: Side } {
  const { dialer: a = identity("a"), acceptor: b = identity("b"), judge = () => null } = options;
  const { peer = B_IN_ANY_LIFE } = options;
  const acceptor = side(
    (host) => acceptHandshake(b, judge, host),
    (bytes) => dialer.handshake.onFrame(bytes),
  );
  const dialer: Side = side(
    (host) => dialHandshake(a, peer, host),
    (bytes) => acceptor.handshake.onFrame(bytes),
  );
  return { dialer, acceptor };
}

async function outcomes(options: Conversation): Promise<[HandshakeResult, HandshakeResult]> {
  const { dialer, acceptor } = converse(options);
  return await Promise.all([dialer.ended, acceptor.ended]);
}

const refusedByAcceptor = (
  refusal: Refusal,
  isProven = false,
): [HandshakeResult, HandshakeResult] => [
  { kind: "refused_by_peer", refusal, isProven },
  { kind: "refused_peer", refusal, peer: "a" },
];
const refusedByDialer = (refusal: Refusal): [HandshakeResult, HandshakeResult] => [
  { kind: "refused_peer", refusal, peer: "b" },
  { kind: "refused_by_peer", refusal, isProven: false },
];
const DONE: [HandshakeResult, HandshakeResult] = [
  { kind: "done", peer: "b", incarnation: null, version: 1 },
  { kind: "done", peer: "a", incarnation: null, version: 1 },
];

const secret = "correct horse";

Deno.test("two members of one cluster connect, with a secret and without", async () => {
  assertEquals(await outcomes({}), DONE);
  assertEquals(
    await outcomes({ dialer: identity("a", { secret }), acceptor: identity("b", { secret }) }),
    DONE,
  );
});

Deno.test("a node of another cluster rejects the handshake with wrong_cluster", async () => {
  const acceptor = identity("b", { clusterId: "staging" });
  assertEquals(await outcomes({ acceptor }), refusedByAcceptor("wrong_cluster"));
});

Deno.test("a node other than the one that was dialed rejects the handshake with wrong_node", async () => {
  const acceptor = identity("c");
  assertEquals(await outcomes({ acceptor }), refusedByAcceptor("wrong_node"));
});

Deno.test("the dialer receives the reason for which the acceptor's authorization callback rejected it", async () => {
  for (const refusal of ["not_a_member", "wrong_direction", "superseded"] as const) {
    assertEquals(await outcomes({ judge: () => refusal }), refusedByAcceptor(refusal));
  }
});

Deno.test("a dialer removed from the cluster mid-handshake is rejected with not_a_member at the last step", async () => {
  let asked = 0;
  const judge = () => asked++ === 0 ? null : "not_a_member";
  assertEquals(await outcomes({ judge }), refusedByAcceptor("not_a_member", true));
});

Deno.test("the handshake fails with bad_proof if the secrets differ or only one side has a secret", async () => {
  const cases = [[secret, "other"], [secret, undefined], [undefined, secret]];
  for (const [a, b] of cases) {
    const dialer = identity("a", a === undefined ? {} : { secret: a });
    const acceptor = identity("b", b === undefined ? {} : { secret: b });
    assertEquals(await outcomes({ dialer, acceptor }), refusedByDialer("bad_proof"));
  }
});

Deno.test("an empty cluster secret throws RangeError instead of disabling authentication", () => {
  let message = "";
  try {
    peerAuthenticatorOf("");
  } catch (error) {
    message = String(error);
  }
  assertEquals(message, "RangeError: Cannot use the cluster secret: It is empty");
});

Deno.test("each side of the handshake learns the other's incarnation (data directory id)", async () => {
  const [first, second] = ["1a".repeat(16), "2b".repeat(16)];
  const ids = {
    dialer: identity("a", { secret, incarnation: first }),
    acceptor: identity("b", { secret, incarnation: second }),
  };
  const claims: unknown[] = [];
  const judge: AuthorizePeer = (_from, incarnation, { run, isProven }) => {
    claims.push([incarnation, run, isProven]);
    return null;
  };
  assertEquals(await outcomes({ ...ids, judge, peer: { id: "b", incarnation: second } }), [
    { kind: "done", peer: "b", incarnation: second, version: 1 },
    { kind: "done", peer: "a", incarnation: first, version: 1 },
  ]);
  const run = "c0".repeat(16);
  assertEquals(claims, [[first, run, false], [first, run, true]]);
});

Deno.test("a peer with a different or missing incarnation id is rejected with other_incarnation", async () => {
  const peer = { id: "b", incarnation: "1a".repeat(16) };
  for (const own of [{ incarnation: "2b".repeat(16) }, {}]) {
    const acceptor = identity("b", own);
    assertEquals(await outcomes({ acceptor, peer }), refusedByDialer("other_incarnation"));
  }
});

Deno.test("the handshake picks the highest common protocol version, and fails if there is none", async () => {
  const ranges: VersionRange[] = [];
  for (let min = 1; min <= 4; min++) {
    for (let max = min; max <= 4; max++) ranges.push({ min, max });
  }
  for (const a of ranges) {
    for (const b of ranges) {
      const overlap = a.min <= b.max && b.min <= a.max;
      const dialer = identity("a", { versions: a });
      const acceptor = identity("b", { versions: b });
      assertEquals(
        await outcomes({ dialer, acceptor }),
        overlap
          ? DONE.map((done) => ({ ...done, version: Math.min(a.max, b.max) }))
          : refusedByAcceptor("protocol_unsupported"),
      );
    }
  }
});

Deno.test("a replayed handshake is rejected with bad_proof when a secret is set", async () => {
  const ids = { dialer: identity("a", { secret }), acceptor: identity("b", { secret }) };
  const recorded = converse(ids);
  await recorded.acceptor.ended;
  const [hello, confirm] = recorded.dialer.sent;
  if (hello === undefined || confirm === undefined) throw new Error("Two frames were expected");

  const replay = side((host) => acceptHandshake(ids.acceptor, () => null, host), (bytes) => {
    const parsed = parseHandshake(bytes);
    if (parsed.ok && parsed.frame.kind === "welcome") replay.handshake.onFrame(confirm);
  });
  replay.handshake.onFrame(hello);
  assertEquals(await replay.ended, { kind: "refused_peer", refusal: "bad_proof", peer: "a" });
});

Deno.test("an acceptor's own proof reflected back to it is rejected with bad_proof", async () => {
  const acceptor = side(
    (host) => acceptHandshake(identity("b", { secret }), () => null, host),
    (bytes) => {
      const parsed = parseHandshake(bytes);
      if (!parsed.ok || parsed.frame.kind !== "welcome") return;
      const { proof } = parsed.frame;
      acceptor.handshake.onFrame(
        encodeHandshake({ ...parsed.frame, kind: "confirm", from: "a", to: "b", proof }),
      );
    },
  );
  const { dialer } = converse({
    dialer: identity("a", { secret }),
    acceptor: identity("b", { secret }),
  });
  acceptor.handshake.onFrame(dialer.sent[0] ?? new Uint8Array());
  assertEquals(await acceptor.ended, { kind: "refused_peer", refusal: "bad_proof", peer: "a" });
});

Deno.test("tampering with the versions, nonce, proof or incarnation in transit fails the handshake", async () => {
  const signed = [
    ["hello", 5], // Oldest version, and below the newest: a downgrade.
    ["hello", 6],
    ["hello", 203], // The nonce.
    ["welcome", 203],
    ["welcome", 235], // The proof.
    ["confirm", 235],
    ["hello", 267], // The incarnation.
    ["welcome", 267],
  ] as const;
  const wide = { secret, versions: { min: 1, max: 3 } };
  for (const [kind, at] of signed) {
    const tamper = (bytes: Bytes): Bytes => {
      const parsed = parseHandshake(bytes);
      if (!parsed.ok || parsed.frame.kind !== kind) return bytes;
      const damaged = bytes.slice();
      damaged[at] = at === 6 ? 2 : (damaged[at] ?? 0) ^ 1;
      return damaged;
    };
    const acceptor = side(
      (host) => acceptHandshake(identity("b", wide), () => null, host),
      (bytes) => dialer.handshake.onFrame(tamper(bytes)),
    );
    const dialer: Side = side(
      (host) => dialHandshake(identity("a", wide), B_IN_ANY_LIFE, host),
      (bytes) => acceptor.handshake.onFrame(tamper(bytes)),
    );
    const [a, b] = await Promise.all([dialer.ended, acceptor.ended]);
    assertEquals(a.kind === "done" || b.kind === "done", false, `${kind} byte ${at}`);
  }
});

Deno.test("a malformed or out-of-order frame ends the handshake without a reply", async () => {
  const { dialer } = converse({});
  const hello = dialer.sent[0] ?? new Uint8Array();
  const frames: readonly (readonly [Uint8Array, string])[] = [
    [hello.subarray(0, 282), "Frame has 282 bytes, not 283"],
    [new Uint8Array(283), "Magic bytes are missing"],
    [encodeHandshake({ ...frameOf(hello), kind: "confirm" }), 'Step "confirm" is out of turn'],
  ];
  for (const [bytes, reason] of frames) {
    const acceptor = side((host) => acceptHandshake(identity("b"), () => null, host), () => {});
    acceptor.handshake.onFrame(bytes);
    assertEquals(await acceptor.ended, { kind: "violated", reason });
    assertEquals(acceptor.sent, []);
  }
});

Deno.test("a duplicate hello is a protocol violation, even while the acceptor is still computing its proof", async () => {
  const { dialer } = converse({});
  const hello = dialer.sent[0] ?? new Uint8Array();
  const acceptor = side((host) => acceptHandshake(identity("b"), () => null, host), () => {});
  acceptor.handshake.onFrame(hello);
  acceptor.handshake.onFrame(hello);
  assertEquals(await acceptor.ended, { kind: "violated", reason: 'Step "hello" is out of turn' });
});

Deno.test("an abandoned handshake sends and reports nothing more", async () => {
  let reported = false;
  const sent: Bytes[] = [];
  const handshake = acceptHandshake(identity("b"), () => null, {
    send: (bytes) => void sent.push(bytes),
    onEnd: () => void (reported = true),
  });
  const { dialer, acceptor } = converse({});
  handshake.onFrame(dialer.sent[0] ?? new Uint8Array());
  handshake.abandon();
  await acceptor.ended;
  assertEquals([sent, reported], [[], false]);
});

function frameOf(bytes: Uint8Array) {
  const parsed = parseHandshake(bytes);
  if (!parsed.ok) throw new Error(parsed.reason);
  return parsed.frame;
}
