// The connection of an app to a member that has a certificate.

import { assertEquals, assertMatch } from "@std/assert";
import {
  parseSubjects,
  writeMissingOrRenewedCredentials,
} from "../../../../cli/commands/certs/directory.ts";
import { heavy } from "../../../support/heavy.ts";
import { slow } from "../../../support/needs.ts";
import { Members } from "./members.ts";

/** Writes a certificate that names only `localhost`, and returns the options that use it. */
function certify({ files: { path }, ports }: Members) {
  const subjects = parseSubjects({ nodes: ["node=localhost"], clients: ["app"], days: 1 });
  writeMissingOrRenewedCredentials(path, { subjects, renews: false });
  const [cert, key] = ["crt", "key"].map((type) => Deno.readTextFileSync(`${path}/app.${type}`));
  return {
    node: {
      advertise: `https://localhost:${ports[0]}`,
      tlsCert: `${path}/node.crt`,
      tlsKey: `${path}/node.key`,
    },
    tlsCa: `${path}/ca.crt`,
    clientTls: { cert: cert!, key: key! },
  };
}

Deno.test("with TLS, the app dials the advertised URL and trusts tlsCa", heavy, async () => {
  await using members = new Members();
  const { node, tlsCa } = certify(members);
  const member = await members.start(0, { ...node, tlsCa });
  assertEquals((await member.kv.put("a", 1)).version, 1);
  assertEquals((await (await member.openKv()).set(["a"], 1)).ok, true);
});

Deno.test("with mutual TLS, the app presents the certificate in clientTls", heavy, async () => {
  await using members = new Members();
  const { node, ...others } = certify(members);
  const member = await members.start(0, { ...node, ...others, tlsMode: "mutual" });
  assertEquals([(await member.kv.put("a", 1)).version, await member.isReady()], [1, true]);
});

Deno.test("[system] startMember rejects if the app does not trust its member", slow, async () => {
  await using members = new Members();
  const { node, tlsCa } = certify(members);
  assertMatch(
    await members.refusal(0, node, "Error"),
    /^The app cannot connect to its member at https:.*UnknownIssuer.*RAFTKV_TLS_CA/,
  );
  // The failed start has released the directory and the port.
  assertEquals(await (await members.start(0, { ...node, tlsCa })).isReady(), true);
});
