// The app of a member that has a certificate.

import { assertEquals } from "@std/assert";
import {
  parseSubjects,
  writeMissingOrRenewedCredentials,
} from "../../../../cli/commands/certs/directory.ts";
import { heavy } from "../../../support/heavy.ts";
import { CREDENTIALS, Members } from "./members.ts";

/** Writes a certificate that names only `localhost`, and returns the options that use it. */
function certify({ files: { path } }: Members) {
  const subjects = parseSubjects({ nodes: ["node=localhost"], clients: [], days: 1 });
  writeMissingOrRenewedCredentials(path, { subjects, renews: false });
  return { tlsCert: `${path}/node.crt`, tlsKey: `${path}/node.key`, tlsCa: `${path}/ca.crt` };
}

Deno.test("with mutual TLS, the app needs no certificate", heavy, async () => {
  await using members = new Members();
  const member = await members.start(0, { ...certify(members), tlsMode: "mutual" });
  assertEquals([(await member.kv.put("a", 1)).version, await member.isReady()], [1, true]);
  assertEquals((await (await member.openKv()).set(["a"], 1)).ok, true);
});

Deno.test(
  "the app reaches its own member, although it advertises another store",
  heavy,
  async () => {
    await using members = new Members();
    const advertise = `https://localhost:${members.ports[0]}`;
    const options = { ...certify(members), ...CREDENTIALS, advertise };
    const [other, copied] = [await members.start(0, options), await members.start(1, options)];
    await copied.kv.put("a", 1);
    await (await copied.openKv()).set(["a"], 1);
    assertEquals([await copied.kv.count({ prefix: "" }), await other.kv.count({ prefix: "" })], [
      2,
      0,
    ]);
  },
);
