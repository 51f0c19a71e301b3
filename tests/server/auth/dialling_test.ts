// What a node and the client of etcd send to a server that they dial.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { EtcdClient } from "@raftkv/server/etcd-client";
import { dialWs } from "@raftkv/transport";
import { Program } from "../../support/harness/program.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { needs } from "../../support/needs.ts";
import { OpenSsl } from "./matrix/openssl.ts";
import { MockServer } from "./mock_server.ts";

function dial(url: string, ca: string): Promise<string> {
  return new Promise((onClose) =>
    dialWs(url.replace("http", "ws"), { ca }).listen({ onOpen() {}, onMessage() {}, onClose })
  );
}

Deno.test("dialWs does not crash when the server sends a malformed extra certificate in its chain", async () => {
  await using site = new InProcessCluster();
  const { ca, cert, key } = site.certificates("n1");
  const junk = "-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----\n";
  await using server = await MockServer.start({ cert: `${cert}\n${junk}`, key });
  assert(await server.hears(() => dial(server.urlAt("localhost"), ca)));
});

Deno.test("raftkv import sends nothing to an etcd server with an untrusted CA, and suggests --etcd-cacert", async () => {
  await using site = new InProcessCluster();
  await using other = new InProcessCluster();
  const { url } = await site.start();
  await using server = await MockServer.start(other.certificates("n1"));
  const heard = await server.hears(async () => {
    const flags = ["--etcd-cacert", site.path("ca.crt"), "--user", "root:word", "--node", url];
    site.files.write(
      "stderr",
      (await raftkv(["import", server.urlAt("localhost"), ...flags])).stderr,
    );
  });
  assertEquals(heard, false);
  assertMatch(site.read("stderr"), /Refused the server's certificate: Its CA .* --etcd-cacert/);
});

Deno.test("EtcdClient's timeout also covers a stalled TLS handshake", async () => {
  await using site = new InProcessCluster();
  using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  for (const tls of [{ ca: site.read("ca.crt") }, {}]) {
    const options = { tls, timeoutMs: 50, signal: new AbortController().signal };
    using client = new EtcdClient(`https://127.0.0.1:${silent.addr.port}`, options);
    await assertRejects(() => client.page({ limit: 1 }), Error, "No response within 50 ms");
  }
});

/** Runs a link and a call of etcd without a CA file, in a process that trusts one more CA by default. */
async function dialByDefault(
  site: InProcessCluster,
  url: string,
  { ca = "", ...own },
): Promise<string> {
  const script = `
    import { dialWs } from "${import.meta.resolve("@raftkv/transport")}";
    import { EtcdClient } from "${import.meta.resolve("@raftkv/server/etcd-client")}";
    const tls = ${JSON.stringify(own)};
    const socket = dialWs("${url.replace("http", "ws")}/peer/v1", tls);
    await new Promise((onClose) => socket.listen({ onClose, onOpen() {
      console.log("link");
      socket.close();
    } }));
    const signal = new AbortController().signal;
    using client = new EtcdClient("${url}", { tls, timeoutMs: 60_000, signal });
    console.log(await client.page({ limit: 1 }).then(({ count }) => count, (error) => error.message));`;
  const flags = ["--cert", site.files.write("default.crt", ca)];
  await using program = new Program(Deno.execPath(), ["eval", "--no-check", ...flags, script]);
  await program.ended;
  return program.stdout + program.stderr;
}

Deno.test(
  "[system] without a CA file, dialWs and EtcdClient trust the runtime's CAs and reject a forged certificate",
  needs("openssl"),
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ ...site.tls, "tls-mode": "optional" });
    for (const own of [{ ca: site.read("ca.crt") }, site.certificates("n1")]) {
      assertMatch(await dialByDefault(site, url, own), /^link\n.*0.*\n$/);
    }
    using openssl = new OpenSsl();
    const old = { extensions: null, subject: "/CN=localhost" };
    const forged = await openssl.make({ chain: [{}, old], isTwinTrusted: true });
    await using server = await MockServer.start(forged);
    let output = "";
    const client = async () =>
      output = await dialByDefault(site, server.urlAt("localhost"), { ca: forged.ca });
    assertEquals(await server.hears(client), false);
    assertMatch(output, /UnsupportedCertVersion/);
  },
);
