// A node tries its certificates in a handshake with itself.

import { assertEquals, assertMatch } from "@std/assert";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { ask } from "../../deploy/ask.ts";
import { shell } from "../../deploy/namespaces.ts";
import { needs } from "../../support/needs.ts";

/** Writes certificates that all keep the rules. The runtime can use only the two good ones. */
const ISSUE = `
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=root -keyout ca.key -out ca.crt
  echo subjectAltName=IP:127.0.0.1,DNS:unreachable.invalid > names
  make() {
    openssl req -new -nodes -subj /CN=$1 -newkey $2 -keyout $1.pem -out request
    openssl x509 -req -in request -extfile names -CA ca.crt -CAkey ca.key \${3-} >> $1.pem
  }
  make good ed25519
  make also_good ed25519
  make short_key rsa:1024
  make rare_curve ed448
  make long_salt ed25519 '-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:max'`;

async function startWith(site: InProcessCluster, name: string, flags: Record<string, string> = {}) {
  await shell(ISSUE, site.files.path);
  const own = site.files.write("own.pem", site.read(`${name}.pem`));
  return await site.start({ ...site.tls, "tls-cert": own, "tls-key": own, ...flags });
}

/** Replaces the node's file, and returns its decision. */
async function renew(site: InProcessCluster, name: string): Promise<string> {
  site.events.length = 0;
  Deno.renameSync(site.path(`${name}.pem`), site.path("own.pem"));
  const event = await until(name, () => site.events.find(({ kind }) => kind.endsWith("reloaded")));
  return event.kind === "not_reloaded" ? event.reason : "taken";
}

Deno.test(
  "[system] a reload keeps the old certificate if the new one fails the node's TLS handshake with itself",
  needs("openssl"),
  async () => {
    await using site = new InProcessCluster();
    const { url } = await startWith(site, "good");
    for (const name of ["short_key", "long_salt", "rare_curve"]) {
      assertMatch(await renew(site, name), /^A handshake of the node with itself fails/);
      assertEquals((await ask(`${url}/livez`, { ca: site.read("ca.crt") })).status, 200);
    }
    assertEquals(await renew(site, "also_good"), "taken");
  },
);

Deno.test(
  "[system] a node that starts with a certificate that fails its self-handshake warns and accepts any replacement",
  needs("openssl"),
  async () => {
    await using site = new InProcessCluster();
    await startWith(site, "long_salt", { advertise: "https://unreachable.invalid" });
    const warnings = () => site.events.filter((event) => event.kind === "faulty_credentials");
    assertMatch((await until("a warning", () => warnings()[0])).reason, /handshake/);
    assertEquals([await renew(site, "short_key"), warnings().length], ["taken", 1]);
    assertEquals([await renew(site, "good"), warnings().length], ["taken", 0]);
  },
);

Deno.test("a single node without --tls-ca passes its self-handshake and reloads a new certificate", async () => {
  await using site = new InProcessCluster();
  await using next = new InProcessCluster();
  const pemOf = (owner: InProcessCluster) => `${owner.read("n1.crt")}\n${owner.read("n1.key")}`;
  const own = site.files.write("own.pem", pemOf(site));
  site.files.write("next.pem", pemOf(next));
  await site.start({ "tls-cert": own, "tls-key": own });
  assertEquals(await renew(site, "next"), "taken");
  assertEquals(site.events.filter(({ kind }) => kind === "faulty_credentials"), []);
});
