// The app of a member that has a certificate.

import { assertEquals } from "@std/assert";
import {
  parseSubjects,
  writeMissingOrRenewedCredentials,
} from "../../../../cli/commands/certs/directory.ts";
import { run } from "../../../../tools/run.ts";
import { CHECKOUT } from "../../../support/harness/checkout.ts";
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

Deno.test("a member joins over TLS although the environment has a proxy", heavy, async () => {
  await using members = new Members();
  const options = { ...certify(members), ...CREDENTIALS };
  const urlOf = (at: number) => `https://localhost:${members.ports[at]}`;
  const first = await members.start(0, { ...options, advertise: urlOf(0) });
  const place = { directory: members.directoryOf(1), listen: `127.0.0.1:${members.ports[1]}` };
  const joining = { ...options, ...place, advertise: urlOf(1), join: [urlOf(0)] };
  const program = `import { startMember } from "@raftkv/embed/member";
    const onEvent = ({ kind, message }) => kind === "join_stalled" && /proxy|tunnel|refused/i.test(message) && Deno.exit(1);
    await startMember({ ...${JSON.stringify(joining)}, onEvent });
    Deno.exit();`;
  // Nothing listens at the proxy's address.
  const env = { HTTPS_PROXY: members.urlOf(2), NO_PROXY: "", no_proxy: "" };
  const { code, stderr } = await run(Deno.execPath(), [
    "eval",
    "-q",
    "--config",
    `${CHECKOUT}deno.json`,
    program,
  ], { env });
  assertEquals([code, stderr], [0, ""]);
  assertEquals((await first.kv.members({ consistency: "stale" })).members.length, 2);
});
