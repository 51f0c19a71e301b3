// Faults of Deno's TLS and of its `node:crypto`.

import { Buffer } from "node:buffer";
import { createPublicKey, verify } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import {
  connect,
  type ConnectionOptions,
  createServer,
  type TlsOptions,
  type TLSSocket,
} from "node:tls";
import { assert } from "@std/assert";
import { p521 } from "@noble/curves/nist.js";
import { sha256, sha512 } from "@noble/hashes/sha2.js";
import { createAuthority, issue } from "../../cli/commands/certs/x509.ts";
import { rawConnect } from "../../tools/harness/raw_http.ts";
import { TemporaryDirectory } from "../../tools/harness/temporary_directory.ts";
import { until } from "../../tools/harness/until.ts";
import { type ChainSpec, OpenSsl } from "../server/auth/matrix/openssl.ts";
import { needs } from "../support/needs.ts";
import { assertFault, LOOPBACK, notingNames, resultOfScript, throws } from "./fault.ts";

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

Deno.test("Deno.listenTls has no TCP_NODELAY, and asks for no certificate of a client", async () => {
  const names: string[] = [];
  using listener = Deno.listenTls(notingNames({ ...LOOPBACK, ...SERVER }, names));
  using _client = await rawConnect(listener.addr.port);
  using accepted = await listener.accept();
  assert(names.includes("alpnProtocols"), "the test sees the options that are not given");
  assertFault(!("setNoDelay" in accepted) && !names.some((name) => /delay/i.test(name)), {
    ...OWN_STREAM,
    "transport/tls/connect.ts": "connectByRuntime needs no Deno.startTls",
  });
  assertFault(!names.some((name) => /^ca|client|request|verify/i.test(name)), OWN_STREAM);
});

Deno.test("a paused socket of node:tls goes on reading into memory", async () => {
  await using server = new Server();
  const { client, accepted } = await server.connect();
  accepted.pause();
  const sizeBytes = 64 * accepted.readableHighWaterMark;
  client.write(new Uint8Array(sizeBytes));
  const isRead = await until("the bytes", () => accepted.bytesRead >= sizeBytes).catch(() => false);
  assertFault(isRead, OWN_STREAM);
});

Deno.test("node:tls authorizes the resumed session of a client that it has not authorized", async () => {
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

needs("openssl").test("node:tls authorizes a server whose CA has expired", async () => {
  assert(await authorizes({ chain: [{}, {}] }));
  assertFault(await authorizes({ chain: [{ dates: "expired" }, {}] }), OWN_CHECK);
});

needs("openssl").test(
  "node:tls checks only the issuer's name for a server of version 1",
  async () => {
    assert(!await authorizes({ chain: [{}, {}], isTwinTrusted: true }));
    assertFault(await authorizes({ chain: [{}, { extensions: null }], isTwinTrusted: true }), {
      ...OWN_CHECK,
      "transport/tls/path_rules.ts": "faultOfForm may accept version 1",
    });
  },
);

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

Deno.test("node:tls does not list the CAs of DENO_CERT", async () => {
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
    "transport/tls/connect.ts": "one reason less for connectByRuntime",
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
