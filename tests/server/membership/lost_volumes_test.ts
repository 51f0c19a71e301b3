// Members that come back with empty directories and unchanged settings, with TLS and tokens.

import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { NotAMemberError } from "@raftkv/server";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { Hosts, IDS, RECOVER } from "./hosts.ts";
import { heavy } from "../../support/heavy.ts";

heavy.test("empty nodes found no store while a member with data answers, nor after it has stopped", async () => {
  await using hosts = new Hosts();
  await hosts.found("old", IDS);
  await hosts.stop(...IDS);
  await hosts.wipe("n2", "n3");
  hosts.site.events.length = 0;
  await hosts.start("n1");
  // An empty node waits for the other members for one election timeout.
  const patient = { "election-timeout-ms-min": "20000", "election-timeout-ms-max": "25000" };
  for (const id of ["n2", "n3"]) await hosts.startWith(id, { id, cluster: hosts.list, ...patient });
  for (const id of ["n2", "n3"]) await hosts.ended(id, RECOVER);
  assertEquals(hosts.site.events.filter(({ kind }) => kind === "leader_elected"), []);
  await hosts.stop("n1");
  await assertRejects(() => hosts.start("n2"), NotAMemberError, RECOVER);
  const { stdout } = await raftkv(["wal", "verify", hosts.site.path("n2")]);
  assertStringIncludes(stdout, "A node would refuse to start");

  await hosts.recover("n1");
  await hosts.wipe("n2", "n3");
  await hosts.start("n2", "n3");
  for (const id of ["n2", "n3"]) await hosts.ended(id, "--join in place of --cluster");
  assertEquals(await hosts.keysAt("n1"), ["old"]);
});

// n2 dials n3 and is dialed by n1, so that both sides of the handshake learn of the loss.
for (const [chosen, key] of [["n2", "old"], ["n3", "new"]] as const) {
  heavy.test(`a second store ends when the data return, and the operator keeps the ${key} one`, async () => {
    await using hosts = new Hosts();
    await hosts.found("old", IDS);
    await hosts.stop(...IDS);
    await hosts.wipe("n1", "n3");
    await hosts.found("new", ["n1", "n3"]);
    await hosts.start("n2");
    for (const id of ["n1", "n3"]) await hosts.ended(id, "n2 has the cluster's data");
    await hosts.refusal(RECOVER);
    await hosts.stop("n2");
    for (const id of ["n1", "n3"]) {
      await assertRejects(() => hosts.start(id), NotAMemberError, RECOVER);
    }

    await hosts.recover(chosen);
    if (chosen !== "n2") {
      await hosts.start("n2");
      await hosts.refusal("wrong_cluster");
    }
    const others = IDS.filter((id) => id !== chosen);
    await hosts.wipe(...others);
    for (const id of others) {
      await hosts.startWith(id, { join: hosts.url(chosen), advertise: hosts.url(id) });
    }
    await hosts.untilVoters(chosen, 3);
    for (const id of IDS) assertEquals(await hosts.keysAt(id), [key]);
  });
}

heavy.test("a restored cluster serves on beside an old member, and is protected in its turn", async () => {
  await using hosts = new Hosts();
  await hosts.found("old", IDS);
  await hosts.backup();
  await hosts.stop(...IDS);
  await hosts.restore("n1", "n3");
  await hosts.found("new", ["n1", "n3"]);
  await hosts.start("n2");
  await hosts.refusal("wrong_cluster");
  for (const id of ["n1", "n3"]) assertEquals(await hosts.keysAt(id), ["old", "new"]);

  await hosts.restore("n2");
  await hosts.start("n2");
  await hosts.untilVoters("n2", 3);
  await hosts.stop(...IDS);
  await hosts.wipe("n1", "n3");
  await hosts.found("new", ["n1", "n3"]);
  await hosts.start("n2");
  for (const id of ["n1", "n3"]) await hosts.ended(id, "n2 has the cluster's data");
});

heavy.test("neither a node without the secret nor a removed member stops a store", async () => {
  await using hosts = new Hosts();
  await hosts.found("old", IDS);
  await hosts.stop(...IDS);
  await hosts.wipe("n1", "n3");
  await hosts.found("new", ["n1", "n3"]);
  await using other = new InProcessCluster();
  await hosts.startWith("n2", {
    id: "n2",
    cluster: hosts.list,
    "secret-file": other.path("secret"),
  });
  await hosts.refusal("bad_proof");
  await hosts.refusal("other_incarnation");
  await hosts.stop("n2");
  await hosts.client("n1").changeMembers({ remove: ["n2"] });
  await hosts.keysAt("n3");
  await hosts.start("n2");
  await hosts.refusal("Keep this directory");
  for (const id of ["n1", "n3"]) assertEquals(await hosts.keysAt(id), ["new"]);
});

heavy.test("two nodes found a cluster while the port of the third is silent, and it comes late", async () => {
  await using hosts = new Hosts();
  {
    using _silent = Deno.listen({ hostname: "127.0.0.1", port: hosts.port("n1") });
    await hosts.found("old", ["n2", "n3"]);
  }
  await hosts.start("n1");
  assertEquals(await hosts.keysAt("n1"), ["old"]);
});
