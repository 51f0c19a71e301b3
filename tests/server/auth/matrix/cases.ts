// The matrix of certificates, with every difference from `openssl verify`.

import { AUTHORITY, type ChainSpec, HOSTS, type Spec } from "./openssl.ts";

/** The roles in which a certificate is accepted. */
export type Accepted = "both" | "client" | "server" | "neither";

/** One row. */
export interface Case extends ChainSpec {
  /** The verdict of the check. */
  readonly accepted: Accepted;
  /** Its reason for a refusal. */
  readonly reason?: RegExp;
  /** The verdict of `openssl verify`, where it differs. */
  readonly openssl?: Accepted;
  /** Whether `fetch` accepts such a server, where that differs from the check. */
  readonly fetch?: boolean;
  /** The host that is dialled; `localhost` if not given. */
  readonly host?: string;
  /** The common name of an accepted client; `peer` if not given. */
  readonly commonName?: string | null;
}

type Rest = Omit<Case, "chain" | "accepted">;

const ok = (chain: Spec[], rest: Rest = {}): Case => ({ chain, accepted: "both", ...rest });
const no = (chain: Spec[], reason: RegExp, rest: Partial<Case> = {}): Case => ({
  chain,
  accepted: "neither",
  reason,
  ...rest,
});
const ca = (...lines: string[]): Spec => ({ extensions: [AUTHORITY, ...lines].join("\n") });
const peer = (...lines: string[]): Spec => ({ extensions: [HOSTS, ...lines].join("\n") });
const named = (names: string): Spec => ({ extensions: `subjectAltName=${names}` });
const limited = (names: string) => ca(`nameConstraints=critical,${names}`);
const pathLength = (count: number): Spec => ({ extensions: `${AUTHORITY},pathlen:${count}` });

const V1: Spec = { extensions: null, subject: "/CN=localhost" };
const LEAF = "basicConstraints=CA:FALSE";
const EXPIRED: Spec = { dates: "expired" };
const UNKNOWN = "1.2.3.4=critical,ASN1:NULL";
const POLICY = "certificatePolicies=critical,1.2.3.4";
const CLIENT = { accepted: "client" } as const;
const STRICTER = { openssl: "both" } as const;
const LENIENT_FETCH = { fetch: true };

const SIGNATURES: Record<string, Case> = {
  "P-256": ok([{}, {}]),
  "P-384 with SHA-384": ok([{ key: "p384" }, { key: "p384", digest: "sha384" }]),
  "P-256 with SHA-512": ok([{}, { digest: "sha512" }]),
  "P-521 with SHA-256": ok([{ key: "p521" }, { key: "p521" }]),
  "P-521 with SHA-512": ok([{ key: "p521" }, { digest: "sha512" }]),
  "Ed25519": ok([{ key: "ed25519" }, { key: "ed25519" }]),
  "RSA": ok([{ key: "rsa" }, { key: "rsa" }]),
  "RSA-PSS": ok([{ key: "rsa" }, { isPss: true, digest: "sha384" }]),
  "RSA of 8,192 bits": ok([{ key: "rsa8192" }, {}]),
  "RSA-PSS of 8,192 bits": ok([{ key: "rsa8192" }, { isPss: true }]),
  "a root that signed itself with SHA-1": ok([{ key: "rsa", digest: "sha1" }, {}]),
  "SHA-1": no([{ key: "rsa" }, { digest: "sha1" }], /weak/),
  "RSA of 1,024 bits": no([{ key: "rsa1024" }, {}], /weak/),
  "Ed448": no([{ key: "ed448" }, {}], /unknown signature/, STRICTER),
  "secp256k1": no([{ key: "secp256k1" }, {}], /unknown signature/, STRICTER),
  ...Object.fromEntries(
    (["p256", "p521", "ed25519", "rsa", "rsa8192"] as const).map((key) => [
      `another CA of the same name on ${key}`,
      no([{ key }, {}], /signature does not match/, { isTwinTrusted: true }),
    ]),
  ),
  "an intermediate CA of another root": no([{}, {}, {}], /not match/, { isTwinTrusted: true }),
};

const PATHS: Record<string, Case> = {
  "two intermediate CAs": ok([{}, {}, {}, {}]),
  "intermediate CAs out of order, and the root": ok([{}, {}, {}, {}], { sent: [0, 1, 2] }),
  "six intermediate CAs": ok(Array(8).fill({})),
  "seven intermediate CAs": no(Array(9).fill({}), /too long/, STRICTER),
  "a missing intermediate CA": no([{}, {}, {}], /"CN=ca1" is neither/, { sent: [] }),
  "only the intermediate CA in the file": ok([{}, {}, {}], { trusted: [1], sent: [] }),
  "a self-signed peer in the file": ok([peer(LEAF)]),
  "a self-signed CA as the peer": ok([peer(AUTHORITY)], { fetch: false }),
  "another self-signed peer": no([peer(LEAF)], /not match/, { isTwinTrusted: true }),
  "an issued CA as the peer": no([{}, peer(AUTHORITY)], /is a CA certificate/, STRICTER),
  "issued by a peer": no([{}, { extensions: LEAF }, {}], /"CN=ca1" is not a CA/),
  "issued by a peer in the file": no([{ extensions: LEAF }, {}], /not a CA/, LENIENT_FETCH),
  "an intermediate CA with only a key usage": no(
    [{}, { extensions: "keyUsage=keyCertSign" }, {}],
    /not a CA/,
  ),
  "a root with only a key usage": ok([{ extensions: "keyUsage=keyCertSign" }, {}]),
  "a root of version 3 that claims nothing": no(
    [{ extensions: "subjectKeyIdentifier=hash" }, {}],
    /not a CA/,
    LENIENT_FETCH,
  ),
  "a path length that suffices": ok([pathLength(1), pathLength(0), {}]),
  "a chain longer than the root's path length limit": no(
    [pathLength(0), {}, {}],
    /pathlen/,
    LENIENT_FETCH,
  ),
  "a chain longer than an intermediate CA's path length limit": no(
    [{}, pathLength(0), {}, {}],
    /"CN=ca1" allows fewer/,
  ),
  "a root of version 1": ok([{ extensions: null }, {}]),
  "an intermediate CA of version 1": no([{}, { extensions: null }, {}], /not a CA/),
  "a peer of version 1": no([{}, V1], /version 1/, STRICTER),
  "a peer of version 1 in the file": no([V1], /version 1/, STRICTER),
  "version 1 from another CA": no([{}, V1], /version 1/, { isTwinTrusted: true }),
};

const DATES: Record<string, Case> = {
  "expired": no([{}, EXPIRED], /^The certificate expired at 2021/),
  "not yet valid": no([{}, { dates: "early" }], /not valid before 2098/),
  "an expired intermediate CA": no([{}, EXPIRED, {}], /^Its CA "CN=ca1" expired at 2021/),
  "an expired root": no([EXPIRED, {}], /^Its CA "CN=ca0" expired/, LENIENT_FETCH),
  "a root that is not yet valid": no([{ dates: "early" }, {}], /not valid before/, LENIENT_FETCH),
  "an expired peer in the file": no([{ ...peer(LEAF), ...EXPIRED }], /certificate expired/),
};

const USAGES: Record<string, Case> = {
  "both usages": ok([
    ca("keyUsage=critical,keyCertSign"),
    peer("extendedKeyUsage=serverAuth,clientAuth", "keyUsage=critical,digitalSignature"),
  ]),
  "only for servers": no([{}, peer("extendedKeyUsage=serverAuth")], /clientAuth/, {
    accepted: "server",
  }),
  "only for clients": no([{}, peer("extendedKeyUsage=clientAuth")], /serverAuth/, CLIENT),
  "for any usage": no([{}, peer("extendedKeyUsage=anyExtendedKeyUsage")], /extended key usage/),
  "an intermediate CA for clients": no([{}, ca("extendedKeyUsage=clientAuth"), {}], /ca1/, CLIENT),
  "a root for mail": no([ca("extendedKeyUsage=emailProtection"), {}], /ca0/, LENIENT_FETCH),
  "a key that may not sign": no(
    [{}, peer("keyUsage=nonRepudiation")],
    /digitalSignature/,
    LENIENT_FETCH,
  ),
  "a root that may not issue": no([ca("keyUsage=cRLSign"), {}], /keyCertSign/, LENIENT_FETCH),
  "an intermediate CA that may not issue": no(
    [{}, ca("keyUsage=cRLSign"), {}],
    /keyCertSign/,
    LENIENT_FETCH,
  ),
  "Netscape's type for servers": ok([{}, peer("nsCertType=server")], { openssl: "server" }),
  "an unknown extension": ok([{}, peer("1.2.3.4=ASN1:NULL")]),
  "an unknown critical extension": no([{}, peer(UNKNOWN)], /^It has a critical/),
  "an unknown critical extension in an intermediate CA": no(
    [{}, ca(UNKNOWN), {}],
    /"CN=ca1" has a critical/,
  ),
  "an unknown critical extension in the root": no(
    [ca(UNKNOWN), {}],
    /"CN=ca0" has a critical/,
    LENIENT_FETCH,
  ),
  "critical policies": no([{}, peer(POLICY)], /critical/, STRICTER),
  "critical policies in an intermediate CA": no([{}, ca(POLICY), {}], /critical/, STRICTER),
  "critical policies in the root": ok([ca(POLICY), {}]),
};

const CONSTRAINED = /name constraints/;
const NETWORK = "IP:127.0.0.0/255.0.0.0";

const CONSTRAINTS: Record<string, Case> = {
  "permitted names": ok([limited(`permitted;DNS:localhost,permitted;${NETWORK}`), {}, {}]),
  "a permitted subdomain": ok([limited("permitted;DNS:kv.test"), named("DNS:a.KV.test")], {
    host: "a.kv.test",
  }),
  "a name that only ends like the domain": no([limited("permitted;DNS:host"), {}], CONSTRAINED),
  "an address that is not permitted": no(
    [{}, limited("permitted;IP:10.0.0.0/255.0.0.0"), {}],
    CONSTRAINED,
  ),
  "an excluded name": no([limited("excluded;DNS:localhost"), {}, {}], CONSTRAINED),
  "an excluded address": no([limited(`excluded;${NETWORK}`), {}], CONSTRAINED),
  "a wildcard around an excluded name": no(
    [limited("excluded;DNS:b.kv.test"), named("DNS:*.kv.test")],
    CONSTRAINED,
    { ...STRICTER, host: "b.kv.test" },
  ),
  "a constraint on mail, and no such name": ok([limited("permitted;email:kv.test"), {}]),
  "a constraint on mail, and such a name": no(
    [limited("permitted;email:kv.test"), named("DNS:localhost,email:a@kv.test")],
    CONSTRAINED,
    STRICTER,
  ),
  "a constraint on subjects": no(
    [limited("permitted;dirName:company"), { subject: "/O=Shop/CN=peer" }],
    CONSTRAINED,
    STRICTER,
  ),
  "a common name outside the permitted domain": no(
    [limited("permitted;DNS:kv.test"), { extensions: LEAF, subject: "/CN=a.other.test" }],
    /no host/,
    { ...CLIENT, openssl: "neither", commonName: "a.other.test" },
  ),
};

const WRONG_HOST = /but the URL has/;
const wildcard = (name: string, host: string, rest: Partial<Case> = {}) =>
  no([{}, named(`DNS:${name}`)], WRONG_HOST, { ...CLIENT, host, ...rest });

const NAMES: Record<string, Case> = {
  "an IPv4 address that matches the host": ok([{}, {}], { host: "127.0.0.1" }),
  "an IPv6 address that matches the host": ok([{}, named("IP:fd00:0::1")], { host: "fd00::1" }),
  "a name in capitals": ok([{}, named("DNS:LOCALHOST")]),
  "a DNS name that does not match the host": no(
    [{}, named("DNS:kv.test,IP:127.0.0.1")],
    WRONG_HOST,
    CLIENT,
  ),
  "another address": no([{}, named("IP:127.0.0.2")], WRONG_HOST, { ...CLIENT, host: "127.0.0.1" }),
  "an IP address listed as a DNS name": wildcard("127.0.0.1", "127.0.0.1"),
  "a wildcard": ok([{}, named("DNS:*.kv.test")], { host: "a.kv.test" }),
  "a wildcard for two labels": wildcard("*.kv.test", "a.b.kv.test"),
  "a wildcard for no label": wildcard("*.kv.test", "kv.test"),
  "a wildcard for a whole top-level domain": wildcard("*.test", "kv.test"),
  "a wildcard for part of a label": wildcard("n*.kv.test", "n1.kv.test", STRICTER),
  "the host only as the common name": no(
    [{}, { extensions: LEAF, subject: "/CN=localhost" }],
    /no host/,
    { ...CLIENT, ...STRICTER, commonName: "localhost" },
  ),
  "two common names": ok([{}, { subject: "/CN=a/CN=b" }], { commonName: null }),
  ...Object.fromEntries(
    Object.entries({ UTF8String: 0x2000, BMPString: 0x800, TeletexString: 4 }).map((
      [type, strings],
    ) => [
      `names as ${type}`,
      ok([{ strings, subject: "/CN=Behörde" }, { strings, subject: "/O=Café/CN=Jürgen" }], {
        commonName: "Jürgen",
      }),
    ]),
  ),
};

export const CASES = { ...SIGNATURES, ...PATHS, ...DATES, ...USAGES, ...CONSTRAINTS, ...NAMES };
