// The check of certificates on its own. tests/server/auth/matrix/ has those that OpenSSL makes.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { sign } from "node:crypto";
import { encodeSequence, encodeTagged, utf8BytesOf } from "../../../transport/issue/der.ts";
import { createAuthority, issue } from "../../../transport/issue/x509.ts";
import { decodePemCertificates, parseCertificate } from "../../../transport/tls/certificate.ts";
import { sequenceFieldReader } from "../../../transport/tls/der.ts";
import { SEARCH_LIMITS } from "../../../transport/tls/path_search.ts";
import { peerChainOf } from "../../../transport/tls/peer_chain.ts";
import { CACHED_DECISIONS_MAX, CertificateVerifier } from "../../../transport/tls/trust.ts";
import { heavy } from "../../support/heavy.ts";

const ca = createAuthority();
const { cert } = issue(ca.key, { name: "n1", hosts: ["kv.test"], days: 4_000 });
const [leaf, root] = decodePemCertificates(cert + ca.cert) as [Uint8Array, Uint8Array];

function reasonOf(
  trust: CertificateVerifier,
  chain: readonly Uint8Array[],
  nowMs = Date.now(),
): string {
  const verdict = trust.verify({ chain: () => chain, role: { kind: "client" } }, nowMs);
  return verdict.kind === "accepted" ? "accepted" : verdict.reason;
}

function partsOf(der: Uint8Array): Uint8Array[] {
  return sequenceFieldReader(der).rest().map(({ encoded }) => encoded);
}

/** Returns a certificate with other fields, signed with a key. */
function edited(der: Uint8Array, edit: (fields: Uint8Array[]) => Uint8Array[], key = ca.key) {
  const [signed, algorithm] = partsOf(der);
  const content = encodeSequence(...edit(partsOf(signed!)));
  return encodeSequence(content, algorithm!, encodeTagged(0x03, [0], sign("sha256", content, key)));
}

const [SERIAL, ISSUER, SUBJECT, EXTENSIONS] = [1, 3, 5, 7];

Deno.test("a cached certificate verdict skips signature checks and applies only within the chain's validity dates", () => {
  const trust = new CertificateVerifier(ca.cert);
  const { startsMs } = parseCertificate(leaf)!;
  const { expiresMs } = parseCertificate(root)!;
  for (const nowMs of [startsMs, expiresMs]) {
    assertEquals(reasonOf(trust, [leaf], nowMs), "accepted");
  }
  assertEquals(trust.counts.signatures, 1);
  assertMatch(reasonOf(trust, [leaf], expiresMs + 1), /^Its CA ".*" expired at/);
  assertEquals(reasonOf(trust, [leaf]), "accepted");
  assertMatch(reasonOf(trust, [leaf], startsMs - 1), /not valid before/);
});

Deno.test("a cached certificate verdict is not reused for another role or host name", () => {
  const trust = new CertificateVerifier(ca.cert);
  const kindAt = (host: string) =>
    trust.verify({ chain: () => [leaf], role: { kind: "server", host } }, Date.now()).kind;
  assertEquals(reasonOf(trust, [leaf]), "accepted");
  assertEquals(["kv.test", "other.test"].map(kindAt), ["accepted", "refused"]);
});

Deno.test(
  "the certificate verdict cache is bounded, and an untrusted certificate adds no entry",
  heavy,
  () => {
    const trust = new CertificateVerifier(cert);
    reasonOf(trust, [root]);
    assertEquals(trust.counts.decisions, 0);
    for (let at = 0; at <= CACHED_DECISIONS_MAX; at++) {
      reasonOf(trust, [leaf, utf8BytesOf(`${at}`)]);
    }
    assertEquals(trust.counts.decisions, CACHED_DECISIONS_MAX);
  },
);

Deno.test("Trust.judge rejects the peer if reading its certificate chain throws", () => {
  const chain = () => {
    throw new Error("gone");
  };
  assertEquals(
    new CertificateVerifier(ca.cert).verify({ chain, role: { kind: "client" } }, Date.now()),
    {
      kind: "refused",
      reason: "The certificate check threw an error: Error: gone",
    },
  );
});

Deno.test("a certificate with any changed byte is refused", () => {
  const trust = new CertificateVerifier(ca.cert);
  for (const [at, byte] of leaf.entries()) {
    assert(reasonOf(trust, [leaf.with(at, byte ^ 0x81)]) !== "accepted", `byte ${at}`);
  }
});

Deno.test("a validly signed certificate is rejected if its DER is non-canonical or it has unique identifiers", () => {
  const trust = new CertificateVerifier(ca.cert);
  const [signed, algorithm, signature] = partsOf(leaf) as [Uint8Array, Uint8Array, Uint8Array];
  const variants = {
    "a length with a leading zero": Uint8Array.of(0x30, 0x83, 0, ...leaf.subarray(2)),
    "a short length in the long form": encodeSequence(
      ...[signed, algorithm, [0x03, 0x81], signature.subarray(1)],
    ),
    "an open length": Uint8Array.of(0x30, 0x80, ...leaf.subarray(4), 0, 0),
    "a byte after the end": Uint8Array.of(...leaf, 0),
    "a further field": encodeSequence(signed, algorithm, signature, [5, 0]),
    "unused bits": encodeSequence(signed, algorithm, signature.with(2, 1)),
    "another form of the algorithm": encodeSequence(
      ...[signed, encodeSequence(algorithm.subarray(2), [5, 0]), signature],
    ),
    "a padded version": edited(
      leaf,
      (all) => all.with(0, encodeTagged(0xa0, encodeTagged(0x02, [0, 2]))),
    ),
  };
  assertEquals(reasonOf(trust, [edited(leaf, (all) => all)]), "accepted");
  for (const [name, der] of Object.entries(variants)) {
    assertEquals(reasonOf(trust, [der]), "It is not well-formed DER", name);
  }
  const withId = edited(leaf, (all) => all.toSpliced(EXTENSIONS, 0, encodeTagged(0x82, [0, 1])));
  assertMatch(reasonOf(trust, [withId]), /unique identifiers/);
});

Deno.test("a certificate chain with very many candidate paths is rejected after a bounded number of signature checks", () => {
  const stranger = createAuthority().key;
  const nameOf = (level: number) =>
    level === 0 ? partsOf(partsOf(root)[0]!)[SUBJECT]! : encodeSequence(
      encodeTagged(
        0x31,
        encodeSequence([6, 3, 0x55, 4, 3], encodeTagged(0x0c, utf8BytesOf(`${level}`))),
      ),
    );
  const forge = (serial: number, subject: number, issuer: number) =>
    edited(root, (all) =>
      all.with(SERIAL, encodeTagged(0x02, [serial]))
        .with(SUBJECT, nameOf(subject)).with(ISSUER, nameOf(issuer)), stranger);
  const many = (make: (at: number) => Uint8Array) =>
    Array.from({ length: 60 }, (_, at) => make(at));
  const chains = [
    [[forge(1, 9, 1), ...many((at) => forge(at, 1, 0))], SEARCH_LIMITS.signaturesMax],
    // They all certify each other, and lead nowhere.
    [[forge(1, 9, 1), ...many((at) => forge(at, 1, 1))], 0],
  ] as const;
  for (const [chain, signatures] of chains) {
    const trust = new CertificateVerifier(ca.cert);
    assertMatch(reasonOf(trust, chain), /too many certificates/);
    assertEquals(trust.counts.signatures, signatures);
  }
});

Deno.test("with an expired and a valid certificate for the same CA, the valid one is used, in either order", () => {
  const past = encodeSequence(
    ...["200101000000Z", "210101000000Z"].map((it) => encodeTagged(0x17, utf8BytesOf(it))),
  );
  const both = [edited(root, (all) => all.with(4, past)), root].map((der) =>
    parseCertificate(der)!
  );
  assertMatch(reasonOf(new CertificateVerifier(both.slice(0, 1)), [leaf]), /expired at 2021/);
  for (const list of [both, both.toReversed()]) {
    assertEquals(reasonOf(new CertificateVerifier(list), [leaf]), "accepted");
  }
});

Deno.test("peerChainOf falls back to getPeerCertificate when the socket has no private TLS handle", () => {
  const top: Record<string, unknown> = { raw: root };
  top.issuerCertificate = top;
  const chainOf = (first: object) => peerChainOf({ getPeerCertificate: () => first } as never);
  assertEquals(chainOf({ raw: leaf, issuerCertificate: top }), [leaf, root]);
  assertEquals(chainOf({}), []);
});
