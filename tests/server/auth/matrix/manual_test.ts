// The manual's test of certificates, and a whole node with a rare signature.

import { assertEquals, assertRejects } from "@std/assert";
import { readBlocks } from "../../../support/harness/checkout.ts";
import { InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { raftkv } from "../../../cli/fake_surroundings.ts";
import { shell } from "../../../deploy/namespaces.ts";
import { needs } from "../../../support/needs.ts";
import { CASES } from "./cases.ts";
import { OpenSsl } from "./openssl.ts";

Deno.test(
  "[system] the certificate check script in docs/security.md accepts valid certificates and rejects invalid ones",
  needs("openssl"),
  async () => {
    const script = readBlocks("docs/security.md").find((block) => block.includes("verify()"))!;
    await using site = new InProcessCluster();
    await raftkv(["certs", site.path("own"), "n1=10.0.0.1", "--client", "shop"]);
    assertEquals((await shell(script, site.files.path)).match(/: OK$/gm)?.length, 3);
    using openssl = new OpenSsl();
    const firstCheck = script.slice(0, script.indexOf("verify own/n1.crt"));
    const run = async (name: string) => {
      const { ca, cert } = await openssl.make(CASES[name]!);
      site.files.write("own/ca.crt", ca);
      site.files.write("own/shop.crt", cert);
      await shell(firstCheck, site.files.path);
    };
    await run("two intermediate CAs");
    for (const name of ["a peer of version 1", "an expired root", "issued by a peer in the file"]) {
      await assertRejects(() => run(name), Error, "", name);
    }
  },
);

Deno.test(
  "[system] a node serves mutual TLS with certificates signed by P-521 with SHA-256",
  needs("openssl"),
  async () => {
    using openssl = new OpenSsl();
    const { directory, ca, cert, key } = await openssl.make(CASES["P-521 with SHA-256"]!);
    await using site = new InProcessCluster();
    const node = await site.start({
      "tls-cert": `${directory}/peer.crt`,
      "tls-key": `${directory}/peer.key`,
      "tls-ca": `${directory}/ca.crt`,
      "tls-mode": "mutual",
    });
    await site.connect(node, { tls: { ca, cert, key } }).put("a", 1);
    assertEquals(site.events.filter(({ kind }) => kind === "faulty_credentials"), []);
  },
);
