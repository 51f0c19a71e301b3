import { assertEquals, assertStrictEquals, assertThrows } from "@std/assert";
import { readServerCertificates, type TlsFiles } from "@raftkv/server/credentials";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";

function filesOf(site: InProcessCluster): TlsFiles {
  const file = (name: string) => ({ path: site.path(name), source: name });
  return { cert: file("client.crt"), key: file("client.key"), ca: file("ca.crt") };
}

Deno.test("certificates are not parsed again while their files are unchanged", async () => {
  await using site = new InProcessCluster();
  const files = filesOf(site);
  assertStrictEquals(readServerCertificates(files), readServerCertificates(files));
});

for (const name of ["client.crt", "client.key", "ca.crt"]) {
  Deno.test(`readServerCertificates throws on every call while ${name} is corrupt, despite its cache`, async () => {
    await using site = new InProcessCluster();
    const files = filesOf(site);
    const valid = readServerCertificates(files);
    const text = site.read(name);
    site.files.write(name, text.replace(/\n.{4}/, "\nAAAA"));
    assertThrows(() => readServerCertificates(files), Error, name);
    assertThrows(() => readServerCertificates(files), Error, name);
    site.files.write(name, text);
    assertEquals(readServerCertificates(files), valid);
  });
}
