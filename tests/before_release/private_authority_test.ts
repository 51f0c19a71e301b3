// A proxy that inspects TLS shows a certificate of its own authority, as the server here does.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { CHECKOUT, read } from "../support/harness/checkout.ts";
import { LocalJsr } from "../support/harness/install/local_jsr.ts";
import { Shell } from "../support/harness/install/shell.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";

Deno.test("DENO_CERT, as docs/installation.md advises, lets Deno fetch packages through a TLS-inspecting proxy", async () => {
  using directory = new TemporaryDirectory();
  const { path } = directory;
  await new Shell(CHECKOUT).run(`deno task raftkv certs '${path}/pki'`);
  await using jsr = new LocalJsr();
  jsr.addLinks();
  await using proxy = Deno.serve({
    hostname: "127.0.0.1",
    port: 0,
    cert: Deno.readTextFileSync(`${path}/pki/n1.crt`),
    key: Deno.readTextFileSync(`${path}/pki/n1.key`),
    onListen: () => {},
  }, ({ url }) => fetch(new URL(new URL(url).pathname, jsr.url)));
  const url = `https://localhost:${proxy.addr.port}/`;
  const shell = new Shell(path, { JSR_URL: url, DENO_DIR: `${path}/cache` });
  const symptoms = {
    "jsr:@std/fs/exists": "failed to load",
    [`${url}@std/fs/meta.json`]: "UnknownIssuer",
  };
  for (const [specifier, symptom] of Object.entries(symptoms)) {
    const line = `deno cache --quiet --reload --allow-import=localhost ${specifier}`;
    assertStringIncludes((await shell.run(line))[1], symptom);
    assertEquals(await shell.run(`env DENO_CERT=pki/ca.crt ${line}`), [0, ""]);
    for (const word of [symptom, "DENO_CERT"]) {
      assertStringIncludes(read("docs/installation.md"), word);
    }
  }
});
