// TLS on the port of a real node.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { ConfigError } from "@raftkv/server";
import { type DialCertificates, dialWs, PEER_PATH } from "@raftkv/transport";
import { issue } from "../../../transport/issue/x509.ts";
import { Credentials } from "../../../server/auth/credentials.ts";
import { listen } from "../../../server/listener/listener.ts";
import { LISTENER_LIMITS } from "../../../server/listener/options.ts";
import { Program } from "../../support/harness/program.ts";
import { until } from "../../support/harness/until.ts";
import { ok, rawConnect, readAnswer } from "../../support/harness/protocols/raw_http.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { needs } from "../../support/needs.ts";
import { systemHost } from "../../../server/host/system_host.ts";

async function statusOf(url: string, { ca = "", ...own }: DialCertificates): Promise<number> {
  using client = Deno.createHttpClient({ caCerts: [ca], ...own });
  const response = await fetch(url, { client });
  await response.text();
  return response.status;
}

function opensLink(url: string, certificates: DialCertificates): Promise<boolean> {
  const socket = dialWs(url.replace("http", "ws") + PEER_PATH, certificates);
  let isOpened = false;
  const onOpen = () => {
    isOpened = true;
    socket.terminate();
  };
  return new Promise((resolve) =>
    socket.listen({ onOpen, onMessage: () => {}, onClose: () => resolve(isOpened) })
  );
}

const MODES = {
  optional: { clients: [200, 200, 200, 200, 200, 200], peers: [0, 1, 2, 3, 4, 5] },
  required: { clients: [400, 200, 200, 200, 200, 200], peers: [5] },
  mutual: { clients: [400, 401, 401, 401, 200, 200], peers: [5] },
};

for (const [mode, { clients, peers }] of Object.entries(MODES)) {
  Deno.test(`--tls-mode ${mode} accepts only the documented kinds of clients and peers`, async () => {
    await using site = new InProcessCluster();
    await using other = new InProcessCluster();
    const { host } = new URL((await site.start({ ...site.tls, "tls-mode": mode })).url);
    const expired = issue(site.read("ca.key"), { name: "n2", hosts: ["localhost"], days: -0.5 });
    // The first is without TLS.
    const callers = [
      {},
      {},
      other.certificates("n1"),
      expired,
      site.certificates("client"),
      site.certificates("n1"),
    ];
    for (const [at, own] of callers.entries()) {
      const url = `${at === 0 ? "http" : "https"}://${host}`;
      const certificates = { ...own, ca: site.read("ca.crt") };
      assertEquals(await statusOf(`${url}/kv`, certificates), clients[at], `client ${at}`);
      assertEquals(await statusOf(`${url}/livez`, certificates), 200);
      assertEquals(await opensLink(url, certificates), peers.includes(at), `peer ${at}`);
    }
    // A further attempt may resume the session of the first.
    const distrustful = { ...site.certificates("n1"), ca: other.read("ca.crt") };
    for (const attempt of [1, 2, 3]) {
      assert(!await opensLink(`https://${host}`, distrustful), `${attempt}`);
    }
  });
}

Deno.test("HTTP/1.1, WebSockets and HTTP/2 carry large values over TLS", async () => {
  await using site = new InProcessCluster();
  const node = await site.start(site.tls);
  const tls = { ca: site.read("ca.crt") };
  const value = Array.from({ length: 70_000 }, (_, at) => at).join();
  for (const kv of [site.connect(node, { tls }), site.connect(node, { tls, webSocket: false })]) {
    await kv.put("a", value);
    assert((await kv.get("a"))?.value === value);
  }
  const session = connectHttp2(node.url, tls);
  const parts = await session.request({ ":path": "/kv/a" }).setEncoding("utf8").toArray();
  assert(JSON.parse(parts.join("")).value === value);
  session.close();
  await once(session, "close");
});

Deno.test("a node reloads changed certificate files, and keeps the old pair while certificate and key do not match", async () => {
  await using site = new InProcessCluster();
  await using next = new InProcessCluster();
  const { url } = await site.start(site.tls);
  site.files.write("n1.crt", next.read("n1.crt"));
  await until("the report", () => site.events.some(({ kind }) => kind === "not_reloaded"));
  assertEquals(await statusOf(`${url}/kv`, { ca: site.read("ca.crt") }), 200);
  site.files.write("n1.key", `\ufeff${next.read("n1.key").replaceAll("\n", " \r\n")}`);
  await until("the report", () => site.events.some(({ kind }) => kind === "reloaded"));
  assertEquals(await statusOf(`${url}/kv`, { ca: next.read("ca.crt") }), 200);
});

Deno.test("invalid TLS settings fail startup with a ConfigError that names the flag", async () => {
  await using site = new InProcessCluster();
  const wrong: readonly (readonly [Record<string, string>, string])[] = [
    [{ "tls-mode": "mutual" }, "--tls-mode: To check the certificates of peers or clients"],
    [
      { ...site.tls, "tls-key": site.path("client.key") },
      "--tls-key: Expected the key of the certificate",
    ],
    [{ ...site.tls, "tls-key": site.path("n1.crt") }, "--tls-key: Expected a private key"],
    [{ ...site.tls, "tls-ca": site.path("secret") }, "--tls-ca: Expected certificates in PEM"],
    [{ ...site.tls, "tls-cert": site.path("none") }, "--tls-cert: Cannot read"],
    [{ ...site.tls, advertise: "http://localhost:1" }, "must begin with https"],
    [{ "root-token-file": site.files.write("short", "short") }, "--root-token-file: Expected 16"],
  ];
  for (const [flags, message] of wrong) {
    await assertRejects(() => site.start(flags), ConfigError, message);
  }
});

Deno.test("the listener closes connections with a stalled TLS handshake or a client that never reads the response", async () => {
  await using site = new InProcessCluster();
  const file = (name: string) => ({ path: site.path(name), source: name });
  using credentials = new Credentials({
    secret: null,
    tls: { cert: file("n1.crt"), key: file("n1.key"), ca: null, mode: "required" },
  }, { clock: systemHost.clock });
  let sentMebibytes = 0;
  const cancelled = Promise.withResolvers<void>();
  const body = new ReadableStream<Uint8Array>({
    pull: (controller) =>
      ++sentMebibytes < 64 ? controller.enqueue(new Uint8Array(2 ** 20)) : cancelled.resolve(),
    cancel: () => cancelled.resolve(),
  });
  const open = (limits: object) =>
    listen({
      host: systemHost,
      address: { host: "127.0.0.1", port: 0 },
      credentials,
      limits: { ...LISTENER_LIMITS, ...limits },
      handle: () => ok(body),
      onPeerSocket() {},
      onClientSocket() {},
    });
  const [hasty, patient] = [
    open({ headersMsMax: 50 }),
    open({ answerMsMax: 100, headersMsMax: 3_600_000 }),
  ];
  using stalled = await rawConnect(hasty.port);
  await stalled.write(Uint8Array.of(22, 3, 1));
  assertEquals((await readAnswer(stalled)).status, 0);
  using leaving = await rawConnect(patient.port);
  await leaving.write(Uint8Array.of(22, 3, 1));
  await leaving.closeWrite();
  using deaf = await Deno.connectTls({
    hostname: "127.0.0.1",
    port: patient.port,
    caCerts: [site.read("ca.crt")],
  });
  await deaf.write(new TextEncoder().encode("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  await cancelled.promise;
  assert(sentMebibytes < 64, "the stream is read no faster than the client takes it");
  await until("both to be gone", () => hasty.connections + patient.connections === 0);
  await Promise.all([hasty.close(), patient.close()]);
});

Deno.test(
  "[system] the client library connects from Node.js with mutual TLS and a token",
  needs("node"),
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ ...site.tls, ...site.closed, "tls-mode": "mutual" });
    await using bundler = new Program(Deno.execPath(), [
      "bundle",
      "--quiet",
      "--platform=browser",
      "-o",
      site.path("client.mjs"),
      import.meta.resolve("@raftkv/client"),
    ]);
    await bundler.ended;
    const options = { endpoints: [url], token: site.root, tls: site.certificates("client") };
    const script = site.files.write(
      "main.mjs",
      `import { connect } from "./client.mjs";
      const kv = connect(${JSON.stringify(options)});
      const { revision } = await kv.put("a", "é");
      for await (const { entry } of kv.watch({ key: "a", revision })) {
        console.log(entry.value);
        await kv.close();
      }`,
    );
    await using program = new Program("node", [script]);
    await program.ended;
    assertMatch(program.stdout + program.stderr, /^é\n$/);
  },
);
