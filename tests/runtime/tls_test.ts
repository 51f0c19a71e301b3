// Faults of Deno's TLS and of its `node:crypto`.

import { Buffer } from "node:buffer";
import { createPublicKey, verify, X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { duplexPair } from "node:stream";
import { setImmediate } from "node:timers/promises";
import {
  connect,
  type ConnectionOptions,
  createSecureContext,
  createServer,
  type TlsOptions,
  TLSSocket,
} from "node:tls";
import { assert, assertEquals } from "@std/assert";
import { p521 } from "@noble/curves/nist.js";
import { sha256, sha512 } from "@noble/hashes/sha2.js";
import { encodeTagged, utf8BytesOf } from "../../transport/issue/der.ts";
import { createAuthority, issue } from "../../transport/issue/x509.ts";
import { rawConnect } from "../support/harness/protocols/raw_http.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { peerChainOf } from "../../transport/tls/peer_chain.ts";
import { type ChainSpec, OpenSsl } from "../server/auth/matrix/openssl.ts";
import { needs } from "../support/needs.ts";
import { crossCertificate, withCommonName } from "./certificates.ts";
import { assertFault, LOOPBACK, notingNames, resultOfScript, runScript, throws } from "./fault.ts";

const AUTHORITY = createAuthority();
const SERVER = issue(AUTHORITY.key, { name: "n1", hosts: ["127.0.0.1"], days: 1 });

const OWN_STREAM = { "server/listener/tls_stream.ts": "one reason less for TlsStream" };
const OWN_CHECK = { "transport/tls/trust.ts": "one reason less for our own check of certificates" };

/** A server of `node:tls` that asks for a certificate, and serves its clients whatever they show. */
class Server implements AsyncDisposable {
  readonly #server;
  readonly #sockets: TLSSocket[] = [];

  constructor(options: TlsOptions = {}) {
    const asking = { requestCert: true, rejectUnauthorized: false };
    this.#server = createServer({ ...SERVER, ca: AUTHORITY.cert, ...asking, ...options });
  }

  async port(): Promise<number> {
    if (!this.#server.listening) await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return (this.#server.address() as AddressInfo).port;
  }

  /** Answers one request of HTTP on each connection. */
  answerWith(bodyOf: (socket: TLSSocket) => boolean): void {
    this.#server.on("secureConnection", (socket) => {
      this.#sockets.push(socket);
      const body = `${bodyOf(socket)}`;
      const head = `HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: ${body.length}\r\n\r\n`;
      socket.on("error", () => {}).once("data", () => socket.end(head + body));
    });
  }

  /** Returns both ends of a new connection. */
  async connect(
    options: ConnectionOptions = {},
  ): Promise<{ client: TLSSocket; accepted: TLSSocket }> {
    const port = await this.port();
    const client = connect({ host: "127.0.0.1", port, ca: AUTHORITY.cert, ...options });
    this.#sockets.push(client);
    const [[accepted]] = await Promise.all([
      once(this.#server, "secureConnection"),
      once(client, "secureConnect"),
    ]);
    this.#sockets.push(accepted);
    for (const socket of [client, accepted]) socket.on("error", () => {});
    return { client, accepted };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#server.close(), "close");
  }
}

/** Whether a client of `node:tls` authorizes a server with this chain. */
async function authorizes(spec: ChainSpec): Promise<boolean> {
  using openssl = new OpenSsl();
  const { ca, cert, key } = await openssl.make(spec);
  await using server = new Server({ cert, key });
  const { client } = await server.connect({
    ca,
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
  return client.authorized;
}

Deno.test("Deno.listenTls supports neither TCP_NODELAY nor client certificates", async () => {
  const names: string[] = [];
  using listener = Deno.listenTls(notingNames({ ...LOOPBACK, ...SERVER }, names));
  using _client = await rawConnect(listener.addr.port);
  using accepted = await listener.accept();
  assert(names.includes("alpnProtocols"), "the test sees the options that are not given");
  assertFault(!("setNoDelay" in accepted) && !names.some((name) => /delay/i.test(name)), {
    ...OWN_STREAM,
    "transport/tls/connect.ts": "connectWithRuntimeCas needs no Deno.startTls",
  });
  assertFault(!names.some((name) => /^ca|client|request|verify/i.test(name)), OWN_STREAM);
});

Deno.test("a paused node:tls socket keeps buffering incoming data without backpressure", async () => {
  await using server = new Server();
  const { client, accepted } = await server.connect();
  accepted.pause();
  const sizeBytes = 64 * accepted.readableHighWaterMark;
  client.write(new Uint8Array(sizeBytes));
  const isRead = await until("the bytes", () => accepted.bytesRead >= sizeBytes).catch(() => false);
  assertFault(isRead, OWN_STREAM);
});

Deno.test("a standalone TLSSocket reports a corrupt TLS record only through the _tlsError event", async () => {
  const [clientWire, serverWire] = duplexPair();
  const secureContext = createSecureContext(SERVER);
  const accepted = new TLSSocket(serverWire, { isServer: true, secureContext }).resume();
  const client = connect({ socket: clientWire, host: "127.0.0.1", ca: AUTHORITY.cert });
  using sockets = new DisposableStack();
  for (const socket of [client, accepted]) sockets.defer(() => void socket.destroy());
  client.on("error", () => {});
  await once(accepted, "secure");
  const events: string[] = [];
  for (const name of ["_tlsError", "error", "close"]) accepted.on(name, () => events.push(name));
  // A record of application data, of 32 bytes that are not encrypted.
  clientWire.write(Uint8Array.of(23, 3, 3, 0, 32, ...new Uint8Array(32)));
  await until("an event", () => events.length > 0);
  await setImmediate();
  assertFault(events.every((name) => name === "_tlsError"), {
    "server/listener/tls_stream.ts": "the listener of _tlsError can go",
  });
});

Deno.test("a malformed ClientHello that arrives while a TLSSocket initializes crashes the process", async () => {
  const { stderr } = await runScript(`
    import { Duplex } from "node:stream";
    import { createSecureContext, TLSSocket } from "node:tls";
    const wire = new Duplex({ read() {}, write: (_bytes, _encoding, onDone) => onDone() });
    const secureContext = createSecureContext(${JSON.stringify(SERVER)});
    new TLSSocket(wire, { secureContext, isServer: true }).on("error", () => {});
    wire.push(Uint8Array.of(22, 3, 1, 0, 4, 1, 0, 0, 0));`);
  assertFault(stderr.includes("_flushEncOut"), {
    "server/listener/tls_stream.ts": "no bytes need to be held until the next tick",
  });
});

Deno.test("a TLSSocket that is destroyed right after construction is never garbage collected", async () => {
  const script = `
    import { PassThrough } from "node:stream";
    import { setImmediate } from "node:timers/promises";
    import { createSecureContext, TLSSocket } from "node:tls";
    const options = { secureContext: createSecureContext(${
    JSON.stringify(SERVER)
  }), isServer: true };
    const open = () => new WeakRef(new TLSSocket(new PassThrough(), options).destroy());
    const sockets = Array.from({ length: 10 }, open);
    for (let round = 0; round < 10; round++) await setImmediate().then(() => gc());
    console.log(sockets.every((socket) => socket.deref() !== undefined));`;
  const isKept = await resultOfScript(script, { flags: ["--v8-flags=--expose-gc"] });
  assertFault(isKept === true, {
    "server/listener/tls_stream.ts": "close can destroy the socket at once",
  });
});

Deno.test("a node:tls server appends its trusted client CAs to the certificate chain that it sends", async () => {
  await using server = new Server({ ca: createAuthority().cert });
  const { client } = await server.connect({ rejectUnauthorized: false });
  assertFault(peerChainOf(client).length > 1, {
    "server/config/credential_files.ts": "HANDSHAKE_PEM_CHARACTERS_MAX need not count the CAs",
    "server/config/certificate_check.ts": "#sent must not have the CAs",
  });
});

Deno.test("node:tls marks a client with an untrusted certificate as authorized when it resumes its session", async () => {
  const stranger = issue(createAuthority().key, { name: "stranger", hosts: [], days: 1 });
  await using server = new Server();
  const url = `https://127.0.0.1:${await server.port()}`;
  server.answerWith(({ authorized }) => authorized);
  // This client resumes its session on each further connection.
  using client = Deno.createHttpClient({ ...stranger, caCerts: [AUTHORITY.cert] });
  const isAuthorized = async () => await (await fetch(url, { client })).json();
  assert(!await isAuthorized());
  assertFault(await isAuthorized(), OWN_CHECK);
});

Deno.test(
  "[system] node:tls authorizes a server whose CA has expired",
  needs("openssl"),
  async () => {
    assert(await authorizes({ chain: [{}, {}] }));
    assertFault(await authorizes({ chain: [{ dates: "expired" }, {}] }), OWN_CHECK);
  },
);

Deno.test("getPeerCertificate never returns if two CAs certify each other", async () => {
  const other = createAuthority();
  const ca = crossCertificate(AUTHORITY, other) + crossCertificate(other, AUTHORITY);
  const outcome = await resultOfScript(
    `import { X509Certificate } from "node:crypto";
    import { once } from "node:events";
    import { connect, createServer } from "node:tls";
    const end = (outcome) => (console.log(JSON.stringify(outcome)), Deno.exit());
    // Each step of the loop reads a parsed CA, so the test counts instead of waiting.
    let reads = 0;
    const get = (parsed, name) => ++reads > 10_000 ? end("loops") : parsed[name];
    const { toLegacyObject } = X509Certificate.prototype;
    X509Certificate.prototype.toLegacyObject = function () {
      return new Proxy(toLegacyObject.call(this), { get });
    };
    const server = createServer(${JSON.stringify(SERVER)});
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address();
    const client = connect({ host: "127.0.0.1", port, ca: ${JSON.stringify(ca)} });
    await once(client, "secureConnect");
    client.getPeerCertificate(true);
    end("returns");`,
    { flags: ["--allow-net=127.0.0.1", "--allow-env"], limits: "ulimit -c 0; ulimit -t 60" },
  );
  assertFault(outcome === "loops", {
    "transport/tls/peer_chain.ts": "one reason less for the private handle",
  });
});

Deno.test("getPeerCertificate throws if the peer sends a malformed extra certificate", async () => {
  const { cert, key } = issue(AUTHORITY.key, { name: "client", hosts: [], days: 1 });
  const extra = "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n";
  await using server = new Server();
  const { accepted } = await server.connect({ cert: `${cert}\n${extra}`, key });
  assertFault(throws(() => accepted.getPeerCertificate(true)), {
    "transport/tls/peer_chain.ts": "one reason less for the private handle",
    "transport/tls/connect.ts": "getPeerCertificate need not be replaced during the handshake",
  });
});

Deno.test("tls.getCACertificates omits the CAs from DENO_CERT", async () => {
  using files = new TemporaryDirectory();
  const listed = await resultOfScript(
    `import tls from "node:tls";
    console.log(JSON.stringify(tls.getCACertificates("default")));`,
    {
      flags: ["--allow-env", "--allow-sys"],
      env: { DENO_CERT: files.write("ca.crt", AUTHORITY.cert) },
    },
  ) as string[];
  const isOurs = (pem: string) =>
    pem.replaceAll(/\s/g, "") === AUTHORITY.cert.replaceAll(/\s/g, "");
  assertFault(!listed.some(isOurs), {
    "transport/tls/connect.ts": "one reason less for connectWithRuntimeCas",
  });
});

Deno.test("X509Certificate decodes a non-ASCII subject in UTF8String but not in all other ASN.1 string types", () => {
  const reads = (name: Uint8Array) => {
    const certificate = new X509Certificate(withCommonName(SERVER.cert, name, AUTHORITY));
    return !throws(() => assertEquals(certificate.subject, "CN=né"));
  };
  assert(reads(encodeTagged(0x0c, utf8BytesOf("né"))));
  const bmpString = encodeTagged(0x1e, [0, 0x6e, 0, 0xe9]);
  const teletexString = encodeTagged(0x14, [0x6e, 0xe9]);
  assertFault(!reads(bmpString) || !reads(teletexString), {
    "transport/tls/distinguished_name.ts": "X509Certificate can take the place of decodeAsn1String",
  });
});

Deno.test("node:crypto cannot verify a signature of P-521 with SHA-256", () => {
  const secret = p521.utils.randomSecretKey();
  const point = Buffer.from(p521.getPublicKey(secret, false));
  const [x, y] = [point.subarray(1, 67), point.subarray(67)].map((each) =>
    each.toString("base64url")
  );
  const key = createPublicKey({ format: "jwk", key: { kty: "EC", crv: "P-521", x: x!, y: y! } });
  const signed = Uint8Array.of(1);
  const verifies = (name: string, digest: Uint8Array) => {
    const signature = p521.sign(digest, secret, { prehash: false, format: "der" });
    return !throws(() => assert(verify(name, signed, key, signature)));
  };
  assert(verifies("sha512", sha512(signed)));
  assertFault(!verifies("sha256", sha256(signed)), {
    "transport/tls/rare_signatures.ts": "verifyP521 and the package @noble/curves can go",
  });
});

Deno.test("node:crypto cannot read an RSA key of more than 4,096 bits", () => {
  const reads = (bits: number) => {
    const der = (
      tag: number,
      ...content: number[]
    ) => [tag, 0x82, content.length >> 8, content.length & 255, ...content];
    const modulus = der(0x02, 0, ...new Uint8Array(bits / 8).fill(255));
    const numbers = der(0x30, ...modulus, ...Uint8Array.fromHex("0203010001"));
    const algorithm = Uint8Array.fromHex("300d06092a864886f70d0101010500");
    const key = Buffer.from(der(0x30, ...algorithm, ...der(0x03, 0, ...numbers)));
    return !throws(() => createPublicKey({ key, format: "der", type: "spki" }));
  };
  assert(reads(4_096));
  assertFault(!reads(8_192), {
    "transport/tls/rare_signatures.ts": "verifyRsa and the package micro-rsa-dsa-dh can go",
  });
});

Deno.test("a paused TLSSocket never emits end if EOF arrives after data that exceeds its highWaterMark", async () => {
  const settle = async () => {
    for (let round = 0; round < 100; round++) await setImmediate();
  };
  const endsWith = async (highWaterMark: number) => {
    const [clientWire, serverWire] = duplexPair();
    const options = { isServer: true, secureContext: createSecureContext(SERVER), highWaterMark };
    const accepted = new TLSSocket(serverWire, options).resume();
    const client = connect({ socket: clientWire, host: "127.0.0.1", ca: AUTHORITY.cert });
    using sockets = new DisposableStack();
    for (const socket of [client, accepted]) sockets.defer(() => void socket.destroy());
    await once(accepted, "secure");
    await settle();
    accepted.pause();
    client.end(new Uint8Array(1_000));
    await settle();
    accepted.resume();
    await settle();
    return accepted.readableEnded;
  };
  assert(await endsWith(2_000));
  assertFault(!await endsWith(500), { "server/listener/tls_stream.ts": "BUFFER_BYTES" });
});
